//go:build linux && (amd64 || arm64)

// Package scripts holds shell scripts for "tornpage crash", and tests their verdicts.
package scripts

import (
	"cmp"
	"flag"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/internal/crash"
	"tornpage/internal/crash/shelltest"
	"tornpage/internal/pgtest"
)

var slowFlag = flag.Bool("slow", false, "also run the examples that take minutes")

// setUp runs a script's setup step, and returns the directory.
func setUp(t *testing.T, script string, args ...string) string {
	dir := filepath.Join(t.TempDir(), "data dir")
	output, err := exec.Command(script, append([]string{"setup", dir}, args...)...).CombinedOutput()
	require.NoError(t, err, "%s", output)
	return dir
}

// expect crash-tests a script. If want is empty all images must pass; otherwise one of
// the failures must contain it. A server's calls vary with its timing, and so does the
// sample, so a failure is looked for in up to 10 recordings.
func expect(t *testing.T, o shelltest.Options, script, want string) {
	o.Run, o.Check, o.Jobs = script+" run "+o.Run, script+" check", 2
	o.Timeout = 10 * shelltest.FirstTimeout // a busy machine is not a finding
	o.Stage = func(string, int) (step, done func()) { return func() {}, func() {} }
	o.Warn = func(message string) { t.Log(message) }
	for o.Seed = 1; o.Seed <= 10; o.Seed++ {
		r, err := shelltest.Run(t.Context(), o)
		require.NoError(t, err)
		t.Log(r.Headline())
		found := false
		for _, f := range r.Findings {
			t.Logf("%s\n%s", f.Message, f.Details())
			found = found || slices.ContainsFunc(f.Symptoms, func(s crash.Symptom) bool { return strings.Contains(s.Example, want) })
		}
		if want == "" {
			require.Zero(t, r.Failed)
		}
		if want == "" && (script == "./postgres.sh" || script == "./sqlite.sh") {
			for _, c := range r.Controls {
				require.False(t, c.IsGap && c.Name == "damaged_files", c.Text)
			}
		}
		if found || want == "" {
			return
		}
	}
	t.Fatalf("no image fails with %q", want)
}

func TestPostgres(t *testing.T) {
	t.Setenv("PGBIN", filepath.Dir(pgtest.Program(t, "initdb")))
	for _, checksums := range []struct{ name, option, tornPage string }{
		{"off", "--no-sync", "silent corruption"},
		{"on", "--data-checksums", "invalid page"},
	} {
		dir := setUp(t, "./postgres.sh", checksums.option)
		for _, c := range []struct {
			name, fpw  string
			sectorSize int64
			images     int
			want       string
		}{
			{"fpw=off,sector=4KiB", "off", 4096, 80, checksums.tornPage},
			{"fpw=off,sector=8KiB", "off", 8192, 80, checksums.tornPage}, // torn by a kill
			{"fpw=on,sector=4KiB", "on", 4096, 20, ""},
			{"fpw=on,sector=8KiB", "on", 8192, 10, ""},
		} {
			t.Run("checksums="+checksums.name+","+c.name, func(t *testing.T) {
				o := shelltest.Options{Dir: dir, Run: "-c full_page_writes=" + c.fpw, Model: crash.Ext4, SectorSize: c.sectorSize, Images: c.images}
				expect(t, o, "./postgres.sh", c.want)
			})
		}
	}
}

// TestMariaDB takes a minute, so only .ci/soak runs it.
func TestMariaDB(t *testing.T) {
	if !*slowFlag {
		t.Skip("needs -slow")
	}
	pgtest.Program(t, "mariadb")
	dir := setUp(t, "./mariadb.sh")
	for option, want := range map[string]string{"": "", "--innodb-doublewrite=0": "InnoDB"} {
		t.Run(cmp.Or(option, "defaults"), func(t *testing.T) {
			expect(t, shelltest.Options{Dir: dir, Run: option, Model: crash.POSIX, SectorSize: 512, Images: 200}, "./mariadb.sh", want)
		})
	}
}

func TestGit(t *testing.T) {
	pgtest.Program(t, "git")
	r, err := shelltest.Run(t.Context(), shelltest.Options{
		Dir: setUp(t, "./git.sh"), Run: "./git.sh run", Check: "./git.sh check", Timeout: 10 * shelltest.FirstTimeout,
		Model: crash.POSIX, SectorSize: 512, Images: 100, Seed: 1, Jobs: 2,
		Stage: func(string, int) (step, done func()) { return func() {}, func() {} }, Warn: func(message string) { t.Log(message) },
	})
	require.NoError(t, err)
	var mechanisms []crash.Mechanism
	for _, f := range r.Findings {
		t.Log(f.Details())
		mechanisms = append(mechanisms, f.Mechanism)
		require.NotRegexp(t, `logs/|COMMIT_EDITMSG`, f.Details(), "the check does not depend on these files")
	}
	require.Subset(t, mechanisms, []crash.Mechanism{crash.NameBeforeData, crash.AckBeforeName})
	require.LessOrEqual(t, len(mechanisms), 5)
}

func TestSQLite(t *testing.T) {
	pgtest.Program(t, "sqlite3")
	for _, c := range []struct{ journalMode, synchronous, want string }{
		{"DELETE", "OFF", "corrupt"},
		{"DELETE", "FULL", "lost commits"},
		{"DELETE", "EXTRA", ""},
		{"WAL", "NORMAL", "lost commits"},
		{"WAL", "FULL", ""},
	} {
		t.Run(c.journalMode+"/"+c.synchronous, func(t *testing.T) {
			o := shelltest.Options{Dir: setUp(t, "./sqlite.sh", c.journalMode), Run: c.synchronous, Model: crash.POSIX, SectorSize: 512, Images: 80}
			expect(t, o, "./sqlite.sh", c.want)
		})
	}
}

func TestRedis(t *testing.T) {
	pgtest.Program(t, "redis-server")
	dir := setUp(t, "./redis.sh")
	for _, c := range []struct {
		appendfsync string
		model       crash.Model
		images      int
		want        string
	}{
		{"no", crash.Kill, 30, ""},
		{"no", crash.Ext4, 40, "lost writes"},
		{"always", crash.Ext4, 100, "does not start"}, // the file ends in zeros
	} {
		t.Run(c.appendfsync+"/"+string(c.model), func(t *testing.T) {
			expect(t, shelltest.Options{Dir: dir, Run: c.appendfsync, Model: c.model, SectorSize: 512, Images: c.images}, "./redis.sh", c.want)
		})
	}
}
