package pgconf

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"
	"github.com/stretchr/testify/require"
)

var known = strings.Fields(`fpw wal.init-zero pool.pages wal.buffer wal.segment wal.kept wal.held wal.compression wal.writer-delay checkpoint.time
	checkpoint.bytes checkpoint.target vacuum.nap vacuum.delay vacuum.limit vacuum.inserts writer.delay writer.pages
	recovery.prefetch redo.prefetch wal.log-hints synchronous-commit standby.sync standby.status-interval feedback.every disk.wal.sync disk.wal.mbps`)

func describe(parameters []Parameter, err error) string {
	var c Config
	if err == nil {
		c, err = Translate(parameters, known, nil)
	}
	if err != nil {
		return "error: " + err.Error()
	}
	var lines []string
	for _, s := range c.Settings {
		lines = append(lines, fmt.Sprintf("%s=%s from %s", s.Key, s.Value, s.From.Name))
	}
	if len(c.Ignored) > 0 {
		lines = append(lines, "ignored: "+strings.Join(c.Ignored, " "))
	}
	return strings.Join(append(lines, c.Notes...), "\n")
}

func TestTranslate(t *testing.T) {
	datadriven.RunTest(t, "testdata/translate", func(_ *testing.T, d *datadriven.TestData) string {
		return describe(Parse("test.conf", d.Input))
	})
}

func describeFiles(paths ...string) string {
	parameters, notes, err := Read(paths...)
	return strings.Join(append(notes, describe(parameters, err)), "\n")
}

func TestAutoConf(t *testing.T) {
	t.Chdir(t.TempDir())
	for name, text := range map[string]string{
		"postgresql.conf": "fpw = on", autoConf: "fpw = off", "other.conf": "fpw = yes", "debian/main.conf": "data_directory = 'absent'",
	} {
		require.NoError(t, os.MkdirAll(filepath.Dir(name), 0o755))
		require.NoError(t, os.WriteFile(name, []byte(text), 0o644))
	}
	const applied = "applied postgresql.auto.conf after postgresql.conf, as PostgreSQL does\n"
	require.Equal(t, applied+"fpw=off from fpw", describeFiles("other.conf", "postgresql.conf"))
	require.Equal(t, applied+"fpw=yes from fpw", describeFiles("postgresql.conf", "other.conf"))
	require.Equal(t, "fpw=on from fpw", describeFiles(autoConf, "postgresql.conf"))
	require.Contains(t, describeFiles("debian/main.conf"), "settings made with ALTER SYSTEM are missing")
}

func TestIncludes(t *testing.T) {
	t.Chdir(t.TempDir())
	require.NoError(t, os.MkdirAll("etc/conf.d", 0o755))
	for name, text := range map[string]string{
		"etc/main.conf":      "\ufefffpw = on\r\ninclude_dir 'conf.d'\r\ninclude_if_exists = 'absent'\r\n",
		"etc/conf.d/1.conf":  "disk.wal.sync = 1ms\nfull_page_writes = off",
		"etc/conf.d/2.conf":  "disk.wal.sync = 2ms",
		"etc/conf.d/3.conf~": "disk.wal.sync = 3ms",
		"second.conf":        "disk.wal.mbps = 5",
		"loop.conf":          "include 'loop.conf'",
		"missing.conf":       "\ninclude 'absent'",
	} {
		require.NoError(t, os.WriteFile(name, []byte(text), 0o644))
	}
	require.Equal(t, "fpw=off from full_page_writes\ndisk.wal.sync=2ms from disk.wal.sync\ndisk.wal.mbps=5 from disk.wal.mbps",
		describeFiles(filepath.Join("etc", "main.conf"), "second.conf"))
	require.Contains(t, describeFiles("loop.conf"), "does loop.conf include itself?")
	require.Contains(t, describeFiles("missing.conf"), "missing.conf:2: include: absent does not exist")
}

// FuzzTranslate checks that an error names its place, and that no key is set twice.
func FuzzTranslate(f *testing.F) {
	f.Add("shared_buffers = '1GB' # x\nmax_wal_size 64\nwal_segment_size=1MB\ncheckpoint_completion_target=0.5\nwal_buffers=-1\na='b\\'c'''")
	f.Fuzz(func(t *testing.T, text string) {
		parameters, err := Parse("f.conf", text)
		var c Config
		if err == nil {
			c, err = Translate(parameters, known, nil)
		}
		if err != nil {
			require.True(t, strings.HasPrefix(err.Error(), "f.conf:"), err)
		}
		seen := map[string]bool{}
		for _, s := range c.Settings {
			require.Contains(t, known, s.Key)
			require.False(t, seen[s.Key], s.Key)
			seen[s.Key] = true
		}
	})
}

func TestTextIsNotRewritten(t *testing.T) {
	parameters, err := Parse("f", "# caf\xe9\ncluster_name = 'a\u00a0b' # \xe9\n")
	require.NoError(t, err)
	require.Equal(t, "a\u00a0b", parameters[0].Value)

	for line, want := range map[string]string{
		"cluster_name = 'caf\xe9'":         "f:2: the line has a byte that is not UTF-8",
		"synchronous_standby_names = ‘’":   "U+2018",
		"full_page_writes\u00a0=\u00a0off": "U+00A0",
	} {
		_, err := Parse("f", "\n"+line)
		require.ErrorContains(t, err, want)
	}
}
