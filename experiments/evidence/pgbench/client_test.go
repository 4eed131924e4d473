package pgbench_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/engine/buffer"
	"tornpage/engine/compute"
	"tornpage/engine/db"
	"tornpage/engine/local"
	"tornpage/engine/page"
	"tornpage/experiments/evidence/measured"
	"tornpage/experiments/evidence/pgbench"
	"tornpage/experiments/evidence/server"
	"tornpage/sim/simdisk"
)

func newServer(t *testing.T, d pgbench.Data) *server.Server {
	c := compute.Config{Pool: buffer.Config{Frames: 8192}}
	c.Auto.Naptime = -1
	s, err := server.New(server.Config{Seed: 1, Compute: c, Local: local.Default(), Disk: simdisk.Config{Sector: simdisk.PageSize}})
	require.NoError(t, err)
	t.Cleanup(s.Close)
	require.NoError(t, s.Boot())
	require.NoError(t, s.Do(d.Load))
	return s
}

// TestDataSet: table and index have as many pages as on the real server.
func TestDataSet(t *testing.T) {
	const accounts, index = compute.DefaultRel + 1, compute.DefaultRel + 2 // the first relations after the thin table's
	for _, r := range measured.Read(measured.WALVolume) {
		if r.Int("scale") != 1 || r.Int("interval") != 0 || r.Text("ckpt_every_txns") != "500" || r.Text("wal_compression") != "off" || r.Text("script") != "tpcb" {
			continue
		}
		s := newServer(t, pgbench.Data{Scale: 1, Fill: int(r.Int("fillfactor"))})
		require.NoError(t, s.Do(func(x server.Task) error {
			for rel, want := range map[page.Rel]int64{accounts: r.Int("accounts_heap_pages_before"), index: r.Int("accounts_pkey_pages_before")} {
				n, err := x.Local.Size(rel, 0)
				require.NoError(t, err)
				require.EqualValues(t, want, n)
			}
			return nil
		}))
		return
	}
	require.Fail(t, "nothing to compare with")
}

// TestBalances: after some transactions of each script the tables say the same
// and are sound.
func TestBalances(t *testing.T) {
	s := newServer(t, pgbench.Data{Scale: 1, Fill: 90})
	const n = 300
	for i, name := range []string{"tpcb", "simple", "zipf-1.1", "zipfperm-1.1"} {
		script, err := pgbench.ParseScript(name)
		require.NoError(t, err)
		require.NoError(t, s.Do(func(x server.Task) error {
			c, err := pgbench.Connect(x, script, 1, uint64(i))
			if err != nil {
				return err
			}
			defer c.Close()
			return c.Run(n)
		}))
	}
	require.NoError(t, s.Do(func(x server.Task) error {
		accounts, tellers, branches := sum(t, x, pgbench.Accounts, 2), sum(t, x, pgbench.Tellers, 2), sum(t, x, pgbench.Branches, 1)
		require.NotZero(t, tellers)
		require.Equal(t, tellers, branches)
		require.Equal(t, accounts, sum(t, x, pgbench.History, 3))
		require.NotEqual(t, accounts, tellers, "simple leaves tellers alone")
		for _, name := range []string{pgbench.Accounts, pgbench.Tellers, pgbench.Branches, pgbench.History} {
			require.Zero(t, ask(t, x, db.Stmt{Kind: db.Check, Table: name}).Last().Count)
		}
		return nil
	}))
}

func ask(t *testing.T, x server.Task, st db.Stmt) *db.Results {
	s := x.Engine.NewSession()
	defer s.Close()
	var out db.Results
	out.Reset(0)
	s.Execute([]db.Stmt{st}, &out)
	if err := out.Last().Err; err != nil {
		require.NoError(t, err)
	}
	return &out
}

// sum adds up a column, reading a table as it lies.
func sum(t *testing.T, x server.Task, table string, column int) (n int64) {
	st := db.Stmt{Kind: db.Scan, Table: table, Heap: true}
	for {
		r := ask(t, x, st).Last()
		for i := range r.Rows() {
			n += r.Row(i)[column].N
		}
		if !r.More {
			return n
		}
		st.After = append([]byte(nil), r.Next...)
	}
}
