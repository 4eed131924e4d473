package postgres

import (
	"encoding/json"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"tornpage/internal/pgtest"
)

var (
	trials  = flag.Int("trials", 0, "run each recipe so often on a real PostgreSQL server")
	rewrite = flag.Bool("rewrite", false, "store the results in measured.json")
)

// The levels under which a recipe runs; see Outcome.Level.
const (
	notWaiting = "async off local"
	waiting    = "remote_write on remote_apply" // a commit waits for the standby
	allLevels  = notWaiting + " " + waiting
)

// blocked is the time after which a client stops waiting for a commit that may never be acknowledged.
const blocked = 500 * time.Millisecond

// recipe is a sequence of faults and operations, with the guarantees that it tests.
type recipe struct {
	name, levels, guarantees string
	cause                    Cause
	run                      func(*pair)
}

var recipes = []recipe{
	{"no-faults", allLevels, "linearizable consistent-prefix monotonic-reads read-your-writes linearizable-replicas", NoCrash, noFaults},
	{"kill-primary", allLevels, "durable-crash linearizable", WriterCrash, killPrimary},
	{"cut-link", allLevels, "durable-failover linearizable", WriterCrash, cutLink},
	{"delete-primary", allLevels, "durable-failover durable-disk-loss linearizable", WriterCrash, deletePrimary},
	{"stop-replay", allLevels, "read-your-writes linearizable-replicas", NoCrash, stopReplay},
	{"hold-replies", waiting, "linearizable-replicas", NoCrash, holdReplies},
	{"kill-standby", allLevels, "monotonic-replicas read-your-writes", ReplicaRestart, restartStandby((*server).kill)},
	{"shut-down-standby", "remote_apply", "monotonic-replicas read-your-writes", ReplicaRestart, restartStandby(shutDown)},
	{"restart-primary", waiting, "linearizable", WriterCrash, restartPrimary},
	{"cancel-wait", waiting, "durable-failover durable-disk-loss linearizable read-your-writes", CancelledWait, cancelWait},
	{"stop-waiter", waiting, "consistent-prefix", NoCrash, stopWaiter},
	{"stop-at-random", notWaiting, "consistent-prefix", NoCrash, stopAtRandom},
	{"kill-unflushed", "remote_write", "durable-failover", WriterCrash, killUnflushed},
	{"replay-after-restart", "remote_write on", "durable-failover", ReplicaRestart, replayAfterRestart},
	{"fall-behind", "async", "durable-failover", WriterCrash, fallBehind},
	{"fill-standby-disk", "on", "monotonic-reads", NoCrash, fillStandbyDisk},
}

// TestRealServer fails if PostgreSQL violates a guarantee for a cause that the stored table lacks, or
// if a stored violation does not recur.
func TestRealServer(t *testing.T) {
	if *trials == 0 {
		t.Skip("needs -trials")
	}
	root := newTemplate(t)
	version := strings.Fields(mustRun(t, command(root, pgtest.Program(t, "postgres"), "--version")))[2]

	fresh := Table{Version: version}
	for _, r := range recipes {
		for _, level := range strings.Fields(r.levels) {
			fresh.Results = append(fresh.Results, r.measure(t, root, level)...)
		}
	}
	if *rewrite {
		require.False(t, t.Failed())
		store(t, fresh)
		return
	}

	for _, o := range fresh.Results {
		if _, causes := Measured().Cell(o.Level, o.Guarantee); o.Violations > 0 {
			assert.Contains(t, causes, o.Cause, "%+v is not in measured.json", o)
		}
	}

	// Some violations are races, so their recipes get more attempts.
	const attempts = 5
	for _, stored := range Measured().Results {
		recurs := func(o Outcome) bool {
			return o.Recipe == stored.Recipe && o.Level == stored.Level && o.Guarantee == stored.Guarantee && o.Violations > 0
		}
		i := slices.IndexFunc(recipes, func(r recipe) bool { return r.name == stored.Recipe })
		require.NotEqual(t, -1, i, "%+v has no recipe", stored)

		for n := 1; stored.Violations > 0 && !slices.ContainsFunc(fresh.Results, recurs); n++ {
			require.Less(t, n, attempts, "%+v does not recur", stored)
			fresh.Results = append(fresh.Results, recipes[i].measure(t, root, stored.Level)...)
		}
	}
}

func (r recipe) measure(t *testing.T, root, level string) (outcomes []Outcome) {
	for _, guarantee := range strings.Fields(r.guarantees) {
		outcomes = append(outcomes, Outcome{Level: level, Guarantee: guarantee, Recipe: r.name, Cause: r.cause})
	}

	for range *trials {
		t.Run(r.name+"/"+level, func(t *testing.T) {
			p := newPair(t, root, level)
			r.run(p)

			for i := range outcomes {
				o := &outcomes[i]
				o.Trials++
				if p.snapshot().violates(o.Guarantee) {
					o.Violations++
					t.Log("violated:", o.Guarantee)
				}
			}
		})
	}
	return outcomes
}

// store writes the table with one outcome on each line.
func store(t *testing.T, table Table) {
	var lines []string
	for _, o := range table.Results {
		require.Equal(t, *trials, o.Trials, "-rewrite needs all recipes")
		line, err := json.Marshal(o)
		require.NoError(t, err)
		lines = append(lines, string(line))
	}
	text := fmt.Sprintf("{\"version\":%q,\"results\":[\n%s\n]}\n", table.Version, strings.Join(lines, ",\n"))
	require.NoError(t, os.WriteFile("measured.json", []byte(text), 0o644))
}

func sleepBetween(least, most time.Duration) { time.Sleep(least + rand.N(most-least)) }

func noFaults(p *pair) {
	stop := p.startWorkload(p.primary, p.standby)
	time.Sleep(time.Second)
	stop()
}

func killPrimary(p *pair) {
	stop := p.startWorkload(p.primary)
	sleepBetween(100*time.Millisecond, 400*time.Millisecond)
	p.primary.kill()
	stop()

	p.primary.start()
	p.read(p.primary)
}

// cutLink promotes a standby that has missed a write.
func cutLink(p *pair) {
	p.link.cut()
	p.onPrimary.write(0, blocked)
	p.read(p.primary)

	p.primary.kill()
	p.promote()
}

// deletePrimary promotes a standby that lags, after the primary has lost its files.
func deletePrimary(p *pair) {
	p.link.delay.Store(int64(20 * time.Millisecond))
	stop := p.startWorkload(p.primary)
	sleepBetween(200*time.Millisecond, 500*time.Millisecond)

	p.link.holdWAL.Store(true)
	p.primary.destroy()
	stop()
	p.promote()
}

func (s *session) pidOf(sql string) int {
	pid, err := strconv.Atoi(s.value(sql))
	require.NoError(s.t, err)
	return pid
}

// stopReplay reads a standby that receives WAL and does not apply it.
func stopReplay(p *pair) {
	p.standby.signal(p.onStandby.pidOf("select pid from pg_stat_activity where backend_type = 'startup'"), syscall.SIGSTOP)
	p.onPrimary.write(0, blocked)
	p.onStandby.mustRead()
}

// holdReplies lets the standby show a commit that still waits on the primary.
func holdReplies(p *pair) {
	p.link.holdReplies.Store(true)
	p.awaitOnStandby(p.onPrimary.write(0, 0))
	p.read(p.primary)
}

func shutDown(s *server) { s.stop(syscall.SIGINT) }

// restartStandby reads a standby that has just restarted, and that has much WAL to replay again.
func restartStandby(stop func(*server)) func(*pair) {
	return func(p *pair) {
		p.onPrimary.value("insert into filler select generate_series(1, 100000)")
		p.awaitOnStandby(p.onPrimary.write(0, time.Minute))

		stop(p.standby)
		p.standby.start()
		p.connect(p.standby, 0).mustRead()
	}
}

// restartPrimary lets a restarted primary show a commit that the standby lacks, and then promotes the standby.
func restartPrimary(p *pair) {
	p.link.cut()
	p.onPrimary.write(0, 0)
	p.awaitSyncRep()

	p.primary.kill()
	p.primary.start()
	p.read(p.primary)

	p.primary.kill()
	p.promote()
}

// awaitSyncRep returns a new session on the primary, once client 0 waits for the standby there.
func (p *pair) awaitSyncRep() *session {
	other := p.connect(p.primary, observer)
	other.awaitValue(fmt.Sprint("select wait_event from pg_stat_activity where pid = ", p.onPrimary.pid()), "SyncRep")
	return other
}

// cancelWait has a commit acknowledged that the standby lacks, and then promotes the standby.
func cancelWait(p *pair) {
	p.link.cut()
	w := p.onPrimary.write(0, 0)
	p.awaitSyncRep().value(fmt.Sprintf("select pg_cancel_backend(%d)", p.onPrimary.pid()))
	require.NoError(p.t, <-w.done)
	require.Contains(p.t, p.onPrimary.warning, "canceling wait for synchronous replication")
	p.onStandby.mustRead()

	p.primary.destroy()
	p.promote()
}

// stopWaiter stops a session while it waits for the standby, so that a later commit becomes visible first.
func stopWaiter(p *pair) {
	p.link.holdReplies.Store(true)
	p.awaitOnStandby(p.onPrimary.write(1, 0)) // the standby shows only the first write
	other := p.awaitSyncRep()

	p.primary.signal(p.onPrimary.pid(), syscall.SIGSTOP)
	p.link.holdReplies.Store(false)
	other.write(2, time.Minute)
	other.mustRead() // the primary shows only the second
}

// stopAtRandom is stopWaiter for commits that do not wait. Their window is short, so it tries many times.
func stopAtRandom(p *pair) {
	victim := p.connect(p.primary, 1)
	pid := victim.pid()
	defer repeat(func() error { return <-victim.write(0, 0).done })()

	for deadline := time.Now().Add(10 * time.Second); time.Now().Before(deadline) && !p.snapshot().forks(); {
		sleepBetween(time.Millisecond, 4*time.Millisecond)
		p.primary.signal(pid, syscall.SIGSTOP)

		// The victim may hold a lock that the statements below need, so a timer resumes it.
		resumed := make(chan struct{})
		time.AfterFunc(40*time.Millisecond, func() {
			p.primary.signal(pid, syscall.SIGCONT)
			close(resumed)
		})

		p.onPrimary.value("set local synchronous_commit = local; insert into filler values (0)") // flushes the WAL
		time.Sleep(10 * time.Millisecond)
		p.onStandby.mustRead()
		p.onPrimary.write(1, time.Minute)
		p.onPrimary.mustRead()
		<-resumed
	}
}

// killUnflushed kills both servers while the standby has written an acknowledged commit, and not flushed it.
func killUnflushed(p *pair) {
	receiver := p.onStandby.pidOf("select pid from pg_stat_wal_receiver")
	await(p.t, "an unflushed commit", func() bool {
		p.standby.signal(receiver, syscall.SIGCONT)
		p.onPrimary.write(0, time.Minute)
		p.standby.signal(receiver, syscall.SIGSTOP)

		written := p.onPrimary.value("select write_lsn from pg_stat_replication")
		return p.onStandby.value("select pg_last_wal_receive_lsn() < '"+written+"'") == "t"
	})

	p.standby.kill()
	p.primary.kill()
	p.standby.start()
	p.promote()
}
