//go:build linux && (amd64 || arm64)

package tornpage

import (
	"cmp"
	"context"
	"flag"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"tornpage/engine/row"
	"tornpage/engine/sql"
	"tornpage/experiments/evidence/server"
	crashmodel "tornpage/internal/crash"
	"tornpage/internal/crash/shelltest"
	"tornpage/internal/pgtest"
	"tornpage/internal/shell"
	"tornpage/internal/testtier"
	"tornpage/sim"
)

var crashesFlag = flag.Int("crashes", 0, "in TestAgainstRecordedPostgres, crash each system this many times for each setting")

// postgresScript runs the workload on PostgreSQL. simulatedCluster repeats its statements.
const postgresScript = "../../../examples/scripts/postgres.sh"

// crashCounts counts how the crashes of one system ended.
type crashCounts struct {
	intact  int    // all rows were right
	refused int    // recovery or a query failed with an error
	corrupt int    // rows were wrong, without an error
	example string // the error of the last refusal
}

func (c crashCounts) total() int { return c.intact + c.refused + c.corrupt }

// suffice ends the short form of the test at the first failure. A fixed small number
// of crashes could miss it, because PostgreSQL's recording varies between runs.
func (c crashCounts) suffice() bool { return *crashesFlag == 0 && c.intact > 0 && c.total() > c.intact }

func (c crashCounts) String() string {
	return strings.TrimSpace(fmt.Sprintf("%d intact, %d refused, %d silently corrupt %s", c.intact, c.refused, c.corrupt, c.example))
}

// TestAgainstRecordedPostgres runs one workload on PostgreSQL under the recorder of
// "tornpage crash" and on the simulated engine, and compares the kinds of outcome. The
// two choose their crash points differently, so the rates are not compared.
func TestAgainstRecordedPostgres(t *testing.T) {
	testtier.FullOnly(t)
	t.Setenv("PGBIN", filepath.Dir(pgtest.Program(t, "initdb")))
	for _, checksums := range []bool{false, true} {
		dir := newPostgresCluster(t, checksums)
		for _, fpw := range []bool{false, true} {
			for _, sectorSize := range []int{512, 4096, 8192} {
				if *crashesFlag == 0 && (sectorSize == 512 || fpw && sectorSize == 8192) {
					continue // the short form has six of the twelve settings
				}
				t.Run(fmt.Sprintf("checksums=%s,fpw=%s,sector=%d", onOff(checksums), onOff(fpw), sectorSize), func(t *testing.T) {
					compareCrashes(t, dir, setting{checksums: checksums, images: fpw}, sectorSize)
				})
			}
		}
	}
}

// compareCrashes requires that both systems fail only if pages tear without full-page
// writes: with an error if checksums are on, and silently otherwise.
func compareCrashes(t *testing.T, dir string, s setting, sectorSize int) {
	tears, limit := !s.images, 10 // a kill tears a page with any sector size
	if tears {
		limit = 200
	}
	limit = cmp.Or(*crashesFlag, limit)
	simulated := newSimulatedCluster(t, s, sectorSize).crashes(t, limit)
	recorded := crashPostgres(t, dir, s, sectorSize, limit)
	t.Logf("PostgreSQL: %v", recorded)
	t.Logf("tornpage:   %v", simulated)
	tearsLinePointers := tears && sectorSize == 512 // redo then finds one below pd_upper
	for _, c := range []crashCounts{recorded, simulated} {
		require.Positive(t, c.intact)
		require.Equal(t, tears && s.checksums || tearsLinePointers, c.refused > 0, "refused")
		require.Equal(t, tears && !s.checksums, c.corrupt > 0, "silently corrupt")
	}
}

func newPostgresCluster(t *testing.T, checksums bool) (dir string) {
	dir = filepath.Join(t.TempDir(), "pgdata")
	setup := exec.Command(postgresScript, "setup", dir)
	if checksums {
		setup.Args = append(setup.Args, "--data-checksums")
	}
	output, err := setup.CombinedOutput()
	require.NoError(t, err, "%s", output)
	return dir
}

// crashPostgres checks up to the given number of crash images. Its check logs each result and
// passes, so that no time goes into reducing failures.
func crashPostgres(t *testing.T, dir string, s setting, sectorSize, images int) (counts crashCounts) {
	log := filepath.Join(t.TempDir(), "results")
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	count := func() {
		text, _ := os.ReadFile(log)
		lines := strings.Split(strings.TrimSpace(string(text)), "\n")
		switch last := lines[len(lines)-1]; {
		case last == "intact":
			counts.intact++
		case strings.HasPrefix(last, "silent corruption"):
			counts.corrupt++
		default:
			counts.refused, counts.example = counts.refused+1, last
		}
		if counts.suffice() {
			cancel()
		}
	}
	report, err := shelltest.Run(ctx, shelltest.Options{
		Dir: dir, Run: postgresScript + " run -c full_page_writes=" + onOff(s.images),
		Check: fmt.Sprintf("{ %s check && echo intact; } >%s 2>&1; true", postgresScript, shell.Quote(log)),
		Model: crashmodel.POSIX, SectorSize: int64(sectorSize), Images: images, Seed: 1, Jobs: 1, Timeout: 5 * time.Minute,
		Stage: func(string, int) (step, done func()) { return count, func() {} },
		Warn:  func(message string) { t.Log(message) },
	})
	require.NoError(t, err)
	require.Equal(t, report.Images, counts.total())
	return counts
}

// simulatedCluster is design local with the table of postgresScript, after a clean shutdown.
type simulatedCluster struct{ server.Config }

func newSimulatedCluster(t *testing.T, s setting, sectorSize int) simulatedCluster {
	c := simulatedCluster{s.config(1, nil)}
	c.Disk.Sector, c.Disk.KillTearsWrites = sectorSize, true
	srv, err := server.New(c.Config)
	require.NoError(t, err)
	defer srv.Close()
	require.NoError(t, srv.Boot())
	_, err = query(srv, "CREATE TABLE account (id int PRIMARY KEY, balance int) WITH (fillfactor=50)",
		"INSERT INTO account SELECT i, 0 FROM generate_series(1, 2000) i")
	require.NoError(t, err)
	require.NoError(t, srv.Shutdown())
	c.From = srv.Image()
	return c
}

func (c simulatedCluster) boot(t *testing.T, seed uint64) *server.Server {
	c.Seed = seed
	srv, err := server.New(c.Config)
	require.NoError(t, err)
	require.NoError(t, srv.Boot())
	return srv
}

// runUpdates returns the number of commits that were acknowledged before the first error.
func runUpdates(srv *server.Server) (commits int64, err error) {
	for commits < 6 && err == nil && srv.World().On(server.Machine) {
		if _, err = query(srv, fmt.Sprint("UPDATE account SET balance = balance + 1 WHERE id % 10 = ", commits+1)); err != nil {
			break
		} else if commits++; commits%2 == 0 {
			err = srv.Checkpoint()
		}
	}
	return commits, err
}

// diskCalls is a sim.DiskObserver that is called for every write and sync.
type diskCalls func()

func (f diskCalls) Wrote(sim.FileID, []byte)  { f() }
func (f diskCalls) Synced(sim.FileID, uint64) { f() }

// crashes runs the workload up to n times, and kills the server and cuts the power at a random write or sync of each run.
func (c simulatedCluster) crashes(t *testing.T, n int) (counts crashCounts) {
	srv, calls, r := c.boot(t, 1), 0, rand.New(rand.NewPCG(1, 1))
	srv.World().ObserveDisks(diskCalls(func() { calls++ }))
	_, err := runUpdates(srv)
	require.NoError(t, err)
	srv.Close()
	for counts.total() < n && !counts.suffice() {
		srv := c.boot(t, uint64(counts.total()+1))
		w, left := srv.World(), 1+r.IntN(calls)
		w.ObserveDisks(diskCalls(func() {
			if left--; left == 0 {
				w.At(w.Now(), func() { srv.Kill(); srv.PowerOff(); w.Stop() })
			}
		}))
		commits, err := runUpdates(srv)
		require.Nil(t, w.Failure())
		if w.On(server.Machine) { // the workload ended first
			require.NoError(t, err)
		}
		w.Run(w.Now() + 1) // no pending call may reach the next boot
		srv.PowerOff()
		w.ObserveDisks(nil)
		switch result, err := recoverAndSum(srv); {
		case err != nil:
			counts.refused, counts.example = counts.refused+1, err.Error()
		case result[0] == 2000 && (result[1] == 200*commits || result[1] == 200*(commits+1)):
			counts.intact++
		default:
			counts.corrupt++
		}
		srv.Close()
	}
	return counts
}

// recoverAndSum returns the number of accounts and the sum of their balances.
func recoverAndSum(srv *server.Server) ([]int64, error) {
	if err := srv.Boot(); err != nil {
		return nil, err
	}
	return query(srv, "INSERT INTO account VALUES (0, 0)", "SELECT count(*) - 1, sum(balance) FROM account")
}

// query runs each statement as a transaction, and returns the integers of the last row.
func query(srv *server.Server, statements ...string) ([]int64, error) {
	var out lastRow
	finished := false
	err := srv.Do(func(t server.Task) error {
		s, err := sql.NewEngine(t.Machine, sql.Config{Connect: sql.Local(t.Engine)}).NewSession("postgres", nil)
		if err != nil {
			return err
		}
		for _, text := range statements {
			if err := s.Query(text, &out); err != nil {
				return err
			}
		}
		finished = true
		s.Close()
		return nil
	})
	if err == nil && !finished {
		err = io.ErrUnexpectedEOF // the power was cut
	}
	return out.values, err
}

// lastRow is an sql.Output that keeps one row of integers.
type lastRow struct{ values []int64 }

func (*lastRow) Columns([]sql.Column)       {}
func (*lastRow) Complete(string)            {}
func (*lastRow) Notice(*sql.Error)          {}
func (*lastRow) CopyIn(bool, int) io.Reader { return nil }

func (l *lastRow) Row(values []row.Value) error {
	l.values = nil
	for _, v := range values {
		l.values = append(l.values, v.N)
	}
	return nil
}
