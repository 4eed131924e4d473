package ndb_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"tornpage/engine/db"
	"tornpage/engine/ndb"
	"tornpage/engine/ndb/internal/proto"
	"tornpage/engine/row"
	"tornpage/sim"
)

func TestLocksThatDoNotWaitAreRefused(t *testing.T) {
	c := startCluster(t, testConfig(2, 2, 0, 1))
	defer c.Close()
	c.execute("sql1", parse([]string{"create", "t"})...)

	for _, noWait := range []bool{false, true} {
		lock := db.Stmt{Kind: db.Get, Table: "t", ForUpdate: true, NoWait: noWait, SkipLocked: !noWait}
		lock.ByRowID, lock.Key = true, []row.Value{row.NewBytea([]byte{proto.RowPrefix})}
		require.ErrorContains(t, c.execute("sql1", lock).Last().Err, "not supported: NOWAIT or SKIP LOCKED on ndb")
	}
}

// DDL locks a table, copies it, and points the SQL catalog to the copy. A writer that got
// the lock next, and still read the old catalog, would commit into the table that is dropped.
func TestNextHolderOfATableLockSeesTheCommit(t *testing.T) {
	const rows, readers = 8, 8
	change := []db.Stmt{{Kind: db.Begin}, {Kind: db.LockTable, Table: "t", ForUpdate: true}}
	for id := range int64(rows) {
		change = append(change, db.Stmt{Kind: db.Insert, Table: "catalog", Row: []row.Value{row.NewInt8(id), row.NewInt8(0)}})
	}
	read := []db.Stmt{{Kind: db.Begin}, {Kind: db.LockTable, Table: "t"}, {Kind: db.Scan, Table: "catalog"}}

	dataNodes := testConfig(2, 2, 0, 1).DataNodes
	for _, from := range dataNodes {
		for _, to := range dataNodes {
			c := startCluster(t, testConfig(2, 2, 0, 1))
			c.execute("sql1", parse([]string{"create", "t"})...)
			c.execute("sql1", parse([]string{"create", "catalog"})...)

			var writer db.Session
			c.on("sql1", time.Second, func(b ndb.Backend) {
				writer = b.NewSession()
				writer.Execute(change, new(db.Results))
			})

			// A shared lock is taken on any one data node, so several readers wait.
			results := make([]db.Results, readers)
			for i := range results {
				c.on("sql2", 0, func(b ndb.Backend) { b.NewSession().Execute(read, &results[i]) })
			}
			c.wait(2 * pollInterval)

			c.SetLink(from, to, false, false, sim.LinkFaults{Delay: int64(3 * time.Millisecond)})
			c.on("sql1", time.Second, func(ndb.Backend) { writer.Execute([]db.Stmt{{Kind: db.Commit}}, new(db.Results)) })
			c.wait(50 * time.Millisecond)

			for i := range results {
				require.Nil(t, results[i].Last().Err)
				require.Equal(t, rows, results[i].Last().Rows(), "with a slow link from %s to %s", from, to)
			}
			c.Close()
		}
	}
}
