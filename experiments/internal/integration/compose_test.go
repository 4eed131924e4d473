package integration_test

import (
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"tornpage/checkers"
	"tornpage/engine"
	"tornpage/engine/compute"
	"tornpage/engine/errkind"
	"tornpage/engine/host"
	"tornpage/engine/local"
	"tornpage/engine/wal"
	"tornpage/experiments"
	localdesign "tornpage/experiments/design/local"
	quorumdesign "tornpage/experiments/design/quorum"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/scenario"
	"tornpage/experiments/simtest/kvtest"
	"tornpage/experiments/workload/bank"
	"tornpage/experiments/workload/register"
	"tornpage/faults"
	"tornpage/internal/testtier"
	"tornpage/sim"
)

// variant returns local/register with another boot function for the writer, built
// from exported names only, as another module would.
func variant(t *testing.T, boot func(*scenario.Env, host.Machine)) experiments.Scenario {
	t.Helper()
	sc, err := experiments.Compose(scenario.Design{
		Name: "variant", Offers: scenario.ComputeFeatures, Settings: scenario.LocalSettings(),
		Build: func(env *scenario.Env) (scenario.Topology, error) {
			topology := localdesign.Topology(env, func(m host.Machine) { boot(env, m) })
			topology.WAL = scenario.SyncedOn(1, "wal")
			topology.Nodes[0].Disks = append(topology.Nodes[0].Disks, sim.Disk{Name: "spare"})
			return topology, nil
		},
	}, register.Workload())
	require.NoError(t, err)
	return sc
}

// brokenChecks runs a plan without faults and returns the messages of the checks that fail.
func brokenChecks(t *testing.T, sc experiments.Scenario) map[string]string {
	t.Helper()
	r, err := sc.Run(faults.Plan{Scenario: sc.Name, Seed: 1}, run.Options{})
	require.NoError(t, err)
	broken := map[string]string{}
	for _, v := range r.Verdicts {
		if !v.Green() {
			broken[v.Check] = v.What
		}
	}
	return broken
}

func TestComposedScenarioHunts(t *testing.T) {
	testtier.FullOnly(t)
	sc := variant(t, localdesign.Boot)
	require.Equal(t, []string{"db", "c1", "c2"}, sc.Space.Hosts)
	kvtest.RunScenario(t, sc)
}

func TestComposeNamesTheMissingFeature(t *testing.T) {
	d, w := localdesign.Design(), bank.Workload()
	d.Offers &^= scenario.Tables
	_, err := experiments.Compose(d, w)
	require.EqualError(t, err, "workload bank requires tables, which design local does not offer")
	w.AuditsPast = false
	_, err = experiments.Compose(quorumdesign.Restore(), w)
	require.ErrorContains(t, err, "requires an audit as of an LSN")
}

// earlyAck reports WAL as durable as soon as its flush has been requested.
type earlyAck struct {
	engine.Storage
	m       host.Machine
	claimed wal.LSN
}

func (s *earlyAck) Durable() wal.LSN { return max(s.claimed, s.Storage.Durable()) }

func (s *earlyAck) WaitDurable(lsn wal.LSN) error {
	s.claimed = max(s.claimed, lsn)
	s.m.Go("flush", func() { _ = s.Storage.WaitDurable(lsn) })
	return nil
}

func TestEarlyAcknowledgementNeedsNoCrash(t *testing.T) {
	broken := brokenChecks(t, variant(t, func(env *scenario.Env, m host.Machine) {
		env.Writer(m, localdesign.RecoveredMark, func(m host.Machine, eng *compute.Engine) engine.Storage {
			return &earlyAck{Storage: local.New(m, env.Settings.Local, eng.Pool()), m: m}
		})
	}))
	require.Contains(t, broken["synced"], "synced on 0 of the 1 required machines")
}

func TestUnexplainedExit(t *testing.T) {
	broken := brokenChecks(t, variant(t, func(env *scenario.Env, m host.Machine) {
		if m.Boot() == 1 {
			env.Server(m).Exit(errors.New("out of file descriptors"))
		}
		localdesign.Boot(env, m)
	}))
	require.Len(t, broken, 1)
	require.Contains(t, broken["exits"], "no fault explains: out of file descriptors")
}

func TestReplicaThatNeverCatchesUp(t *testing.T) {
	d := localdesign.Design()
	d.Build = func(env *scenario.Env) (scenario.Topology, error) {
		topology, err := localdesign.Design().Build(env)
		topology.Nodes = append(topology.Nodes, env.ComputeNode("idle", "a", func(m host.Machine) {
			env.Follow(m, nil)
			m.Sleep(time.Hour)
		}))
		return topology, err
	}
	sc, err := experiments.Compose(d, register.Workload())
	require.NoError(t, err)
	require.Contains(t, brokenChecks(t, sc)["catch-up"], "idle has applied the WAL up to 0/0")
}

func TestExitsNeedMatchingDamage(t *testing.T) {
	const badPage = "rel 1 block 0: checksum 0001, want 0002; rebuild the page from an image in the log or from a copy"
	for _, c := range []struct {
		fault     string
		reason    error
		explained bool
	}{
		{"rot=1", errkind.Damagedf("block 7 is unreadable"), true},
		{"rot=1", errkind.Decode(errkind.Encode(errkind.BadPagef("block 7 is unreadable"))), true},
		{"full", errkind.BadPagef("block 7 is unreadable"), false},
		{"rot=1", host.ErrIO, false},
		{"full", host.ErrIO, false},

		// The words of an error excuse nothing.
		{"rot=1", errors.New("the connection was lost"), false},
		{"rot=1", errors.New(badPage), false},
	} {
		sc := variant(t, func(env *scenario.Env, m host.Machine) {
			if m.Boot() == 1 {
				f, err := m.Disk("spare").Open("unused", 0, true)
				require.NoError(t, err)
				_, err = f.WriteAt([]byte("x"), 0)
				require.NoError(t, errors.Join(err, f.Sync()))
				m.Sleep(100 * time.Millisecond)
				_, _ = f.WriteAt(make([]byte, 1<<16), 0) // fails on a full disk
				env.Server(m).Exit(c.reason)
			}
			localdesign.Boot(env, m)
		})
		plan, err := faults.Parse("test", "tornpage plan 1\nscenario variant/register clients=1 ops=4\nseed 1\nat 90ms disk db-m/spare "+c.fault+"\n")
		require.NoError(t, err)
		r, err := sc.Run(plan, run.Options{})
		require.NoError(t, err)
		require.Equal(t, c.explained, r.Green(), "%+v: %v", c, r.Verdicts)
	}
}

func TestRepairThatNeverEnds(t *testing.T) {
	d := localdesign.Design()
	d.Build = func(env *scenario.Env) (scenario.Topology, error) {
		topology, err := localdesign.Design().Build(env)
		topology.Repairing = func() string { return "group 0 is replacing a segment" }
		topology.Nodes = append(topology.Nodes, env.ComputeNode("repair", "a", func(m host.Machine) { m.Sleep(time.Hour) }))
		return topology, err
	}
	sc, err := experiments.Compose(d, register.Workload())
	require.NoError(t, err)
	require.Contains(t, brokenChecks(t, sc)["quiet"], "group 0 is replacing a segment")
}

// Many clients excuse a long wait for one of them, but not a server that answers nobody.
func TestOutageIsNotOverload(t *testing.T) {
	sc := variant(t, func(env *scenario.Env, m host.Machine) {
		m.Sleep(3 * time.Second)
		localdesign.Boot(env, m)
	})
	plan, err := faults.Parse("test", "tornpage plan 1\nscenario variant/register clients=32 ops=32 after=1\nseed 1\nat 1ms quiet\n")
	require.NoError(t, err)
	r, err := sc.Run(plan, run.Options{})
	require.NoError(t, err)
	require.Contains(t, checkers.Worst(r.Verdicts).What, "committed nothing")
}

func TestLongTimersExtendTheProgressLimit(t *testing.T) {
	for timers, green := range map[time.Duration]bool{0: false, time.Second: false, 2 * time.Second: true} {
		d := localdesign.Design()
		d.Build = func(env *scenario.Env) (scenario.Topology, error) {
			topology := localdesign.Topology(env, func(m host.Machine) {
				m.Sleep(5 * time.Second)
				localdesign.Boot(env, m)
			})
			topology.Timers = timers
			return topology, nil
		}
		sc, err := experiments.Compose(d, register.Workload())
		require.NoError(t, err)
		plan, err := faults.Parse("test", "tornpage plan 1\nscenario local/register clients=2 ops=4 after=1\nseed 1\nat 1ms quiet\n")
		require.NoError(t, err)
		r, err := sc.Run(plan, run.Options{})
		require.NoError(t, err)
		require.Equal(t, green, r.Green(), "timers of %v: %v", timers, r.Verdicts)
	}
}

// The audit of a restore must read the restored database, although proxies stand in front of the original.
func TestRestoreAuditBypassesTheCache(t *testing.T) {
	plan, err := faults.Parse("test", "tornpage plan 1\nscenario cache-restore/bank clients=2 ops=30\nseed 1\n")
	require.NoError(t, err)
	r, err := experiments.Run(plan, run.Options{})
	require.NoError(t, err)
	require.True(t, r.Green(), "%v", r.Verdicts)
}
