package sql_test

import (
	"fmt"
	"math"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"tornpage/engine/compute"
	"tornpage/engine/compute/computetest"
	"tornpage/engine/heap"
	"tornpage/engine/host"
	"tornpage/engine/page"
	"tornpage/engine/sql"
	"tornpage/engine/table"
	"tornpage/engine/wal"
)

// boot opens a storage. Doing so again discards what the last boot had not flushed.
func boot(t *testing.T, m host.Machine, storage *computetest.Mem) *compute.Engine {
	database, err := compute.Open(m, storage.Boot(m), compute.Config{Relational: true, Tables: table.Config{Hints: heap.PlainHints}})
	require.NoError(t, err)
	return database
}

func TestCrashLosesOnlyTheLastAsynchronousCommits(t *testing.T) {
	const off, one, two = "set synchronous_commit = off", "insert into t values (1)", "insert into t values (2)"
	for _, c := range []struct {
		name    string
		startup string
		queries []string
		want    string
	}{
		{"default", "on", []string{one, two}, "(1) (2)"},
		{"set", "on", []string{one, off, two}, "(1)"},
		{"startup option", "false", []string{one, two}, "SELECT 0"},
		{"reset to the startup option", "off", []string{"set synchronous_commit = on", one, "reset all", two}, "(1)"},
		{"set local", "on", []string{one, "begin; set local synchronous_commit = off", two, "commit"}, "(1)"},
		{"set local has ended", "on", []string{"begin; set local synchronous_commit = off", one, "commit", two}, "(1) (2)"},
		{"set was rolled back", "on", []string{"begin; savepoint s", off, "rollback to s", one, "commit"}, "(1)"},
		{"a synchronous commit flushes earlier ones", "off", []string{one, "set synchronous_commit = on", two}, "(1) (2)"},
		{"DDL is synchronous", "off", []string{one, "create view v as select 1", two}, "(1)"},
		{"the WAL writer flushes", "off", []string{one, "select pg_sleep(0.21)", two}, "(1)"},
	} {
		simulate(t, func(m host.Machine, _ *compute.Engine) {
			var storage computetest.Mem
			e := singleNode(m, boot(t, m, &storage))
			reader := connect(t, e)
			mustRun(t, reader, "create table t (n int)")
			s, err := e.NewSession("postgres", map[string]string{"synchronous_commit": c.startup})
			require.NoError(t, err)
			for _, query := range c.queries {
				mustRun(t, s, query)
			}
			require.Contains(t, mustRun(t, reader, "table t"), "(1)", "%s: visible at once", c.name)
			require.Equal(t, c.want, mustRun(t, connect(t, singleNode(m, boot(t, m, &storage))), "table t"), c.name)
		})
	}
}

func TestSessionChoosesOnlyOffOrTheServersCommitLevel(t *testing.T) {
	levels := []string{"on", "local", "remote_write", "remote_apply"}
	for i, level := range levels {
		simulate(t, func(m host.Machine, database *compute.Engine) {
			e := sql.NewEngine(m, sql.Config{Connect: sql.Local(database), CommitLevel: level})
			s := connect(t, e)

			for _, other := range slices.Concat(levels[:i], levels[i+1:]) {
				for _, query := range []string{"set synchronous_commit = '%s'", "set local synchronous_commit = '%s'", "select set_config('synchronous_commit', '%s', false)"} {
					require.Equal(t, "ERROR 0A000", run(s, fmt.Sprintf(query, other)).String(), query)
				}
				_, err := e.NewSession("postgres", map[string]string{"synchronous_commit": other})
				require.ErrorContains(t, err, "synchronous_commit = "+other+" is not supported")
			}

			require.Equal(t, "("+level+")", mustRun(t, s, "show synchronous_commit"))
			mustRun(t, s, "set synchronous_commit = off; reset synchronous_commit; set synchronous_commit = "+level)
		})
	}
}

// silentStandby never confirms a commit, as if every wait for it were cancelled.
type silentStandby struct{}

func (silentStandby) Released() wal.LSN          { return math.MaxUint64 }
func (silentStandby) WaitReleased(wal.LSN) error { return nil }
func (silentStandby) Confirmed() wal.LSN         { return 0 }

func TestACancelledWaitForTheStandbyWarns(t *testing.T) {
	simulate(t, func(m host.Machine, _ *compute.Engine) {
		database, err := compute.New(m, compute.Config{Relational: true})
		require.NoError(t, err)
		database.WaitForStandbys(silentStandby{})
		require.NoError(t, database.Open(new(computetest.Mem).Boot(m)))

		s := connect(t, sql.NewEngine(m, sql.Config{Connect: sql.Local(database)}))
		mustRun(t, s, "create table t (k int)")
		notices := run(s, "insert into t values (1)").notices
		require.Len(t, notices, 1)
		require.Contains(t, notices[0], "WARNING: the wait for the synchronous standby was cancelled")
		require.Equal(t, "(1)", mustRun(t, s, "select k from t"))
	})
}

func TestClosingASessionFlushesItsCommits(t *testing.T) {
	simulate(t, func(m host.Machine, _ *compute.Engine) {
		var storage computetest.Mem
		s := connect(t, sql.NewEngine(m, sql.Config{Connect: sql.Local(boot(t, m, &storage)), AsyncCommit: true}))
		mustRun(t, s, "create table t (n int)")
		require.Equal(t, "(off)", mustRun(t, s, "insert into t values (1); show synchronous_commit"))
		s.Close()
		require.Equal(t, "(1)", mustRun(t, connect(t, singleNode(m, boot(t, m, &storage))), "table t"))
	})
}

// A page with a hint can reach the disk before the commit record that the hint depends on.
func TestNoHintDependsOnAnUnflushedCommit(t *testing.T) {
	simulate(t, func(m host.Machine, _ *compute.Engine) {
		database := boot(t, m, new(computetest.Mem))
		s := connect(t, singleNode(m, database))
		hintsAfterReading := func() (counts [3]int) {
			mustRun(t, s, "select from t where n = 1; table t")
			database.Pool().Each(func(id page.ID, p *page.Page) {
				for off := uint16(1); id.Rel >= compute.DefaultRel && !id.Rel.HasParts() && off <= p.MaxOffset(); off++ {
					if p.Special() != page.Size && p.ItemID(off).Flags() == page.Dead {
						counts[0]++
					} else if tuple := p.Tuple(off); p.Special() == page.Size && tuple != nil {
						counts[1] += min(1, int(tuple.Infomask()&page.XminCommitted))
						counts[2] += min(1, int(tuple.Infomask()&page.XmaxCommitted))
					}
				}
			})
			return counts
		}
		mustRun(t, s, "create table t (n int primary key); insert into t values (1); set synchronous_commit = off")
		before := hintsAfterReading()
		mustRun(t, s, "delete from t; insert into t values (2)")
		require.Equal(t, before, hintsAfterReading())
		m.Sleep(250 * time.Millisecond)
		require.Equal(t, [3]int{before[0] + 1, before[1] + 1, before[2] + 1}, hintsAfterReading())
	})
}
