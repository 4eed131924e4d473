package crashtest_test

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/cockroachdb/datadriven"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"tornpage/experiments/crashtest"
	"tornpage/internal/testtier"
)

func TestMain(m *testing.M) {
	testtier.Rapid(30)
	os.Exit(m.Run())
}

type file interface {
	io.WriteSeeker
	io.Closer
	Truncate(int64) error
}

// fileSystem is what crashtest.FS and os.Root have in common.
type fileSystem[F file] interface {
	OpenFile(string, int, fs.FileMode) (F, error)
	Mkdir(string, fs.FileMode) error
	Remove(string) error
	Rename(string, string) error
	Link(string, string) error
}

// runStep runs a step such as "rename OLD NEW" or "write FILE OFFSET COUNT BYTE".
func runStep[F file](fsys fileSystem[F], step []string) error {
	switch step[0] {
	case "mkdir":
		return fsys.Mkdir(step[1], 0o755)
	case "remove":
		return fsys.Remove(step[1])
	case "rename":
		return fsys.Rename(step[1], step[2])
	case "link":
		return fsys.Link(step[1], step[2])
	}
	flags := map[string]int{"append": os.O_APPEND, "replace": os.O_TRUNC, "new": os.O_EXCL, "osync": os.O_SYNC}
	f, err := fsys.OpenFile(step[1], os.O_RDWR|os.O_CREATE|flags[step[0]], 0o644)
	if err != nil {
		return err
	}
	defer f.Close()
	offset, _ := strconv.ParseInt(step[2], 10, 64)
	if step[0] == "truncate" {
		return f.Truncate(offset)
	}
	count, _ := strconv.Atoi(step[3])
	f.Seek(offset, io.SeekStart)
	_, err = f.Write(bytes.Repeat([]byte(step[4]), count))
	return err
}

func runScript(fsys *crashtest.FS, script string) (err error) {
	for _, line := range strings.Split(script, ";") {
		switch step := strings.Fields(line); {
		case len(step) == 0:
		case step[0] == "ack":
			fsys.Ack("done")
		case step[0] == "sync":
			err = errors.Join(err, fsys.Sync(step[1]))
		default:
			err = errors.Join(err, runStep(fsys, step))
		}
	}
	return err
}

// dump lists all files with run-length encoded content; "_" is a zero byte.
func dump(fsys fs.FS) string {
	var files []string
	fs.WalkDir(fsys, ".", func(name string, d fs.DirEntry, err error) error {
		if d.IsDir() {
			files = append(files, name+"/")
			return err
		}
		data, err := fs.ReadFile(fsys, name)
		for name += "="; len(data) > 0; {
			rest := bytes.TrimLeft(data, string(data[:1]))
			name, data = fmt.Sprintf("%s%d%c", name, len(data)-len(rest), max(data[0], '_')), rest
		}
		files = append(files, name)
		return err
	})
	return "{" + strings.Join(files[1:], " ") + "}"
}

// finalImages returns the images after the acknowledgement, and whether they are all.
func finalImages(r *crashtest.Recording, model crashtest.Model) ([]string, bool) {
	images, exhaustive := r.Images(model, 300, 1)
	distinct := map[string]bool{}
	for image, acked := range images {
		if len(acked) > 0 {
			distinct[dump(image.DirFS())] = true
		}
	}
	return slices.Sorted(maps.Keys(distinct)), exhaustive
}

var allModels = []crashtest.Model{crashtest.Kill, crashtest.Ext4, crashtest.POSIX}

// TestModels lists the images that each model adds after a script. An optional first
// line is the setup.
func TestModels(t *testing.T) {
	datadriven.RunTest(t, "testdata/models", func(t *testing.T, d *datadriven.TestData) (out string) {
		last := strings.LastIndex(d.Input, "\n") + 1
		r, err := crashtest.Record(crashtest.Test{
			Setup:    func(fsys *crashtest.FS) error { return runScript(fsys, d.Input[:last]) },
			Workload: func(fsys *crashtest.FS) error { return runScript(fsys, d.Input[last:]+"; ack") },
		})
		require.NoError(t, err)
		var milder []string
		for _, model := range allModels {
			images, exhaustive := finalImages(r, model)
			require.True(t, exhaustive)
			added := slices.DeleteFunc(slices.Clone(images), func(image string) bool { return slices.Contains(milder, image) })
			out, milder = out+strings.TrimSpace(string(model)+": "+strings.Join(added, " "))+"\n", images
		}
		return out
	})
}

func stepGenerator(extraVerbs ...string) *rapid.Generator[string] {
	verbs := append([]string{"write", "append", "replace", "new", "truncate", "rename", "link", "remove", "mkdir"}, extraVerbs...)
	names, sizes := rapid.SampledFrom([]string{"a", "b", "d", "d/a"}), rapid.SampledFrom([]int{1, 100, 512, 600})
	return rapid.Custom(func(t *rapid.T) string {
		verb := rapid.SampledFrom(verbs).Draw(t, "verb")
		if verb == "rename" || verb == "link" {
			return fmt.Sprintln(verb, names.Draw(t, "old"), names.Draw(t, "new"))
		}
		return fmt.Sprintln(verb, names.Draw(t, "name"), sizes.Draw(t, "offset")-1, sizes.Draw(t, "count"), rapid.StringMatching("[xyz]").Draw(t, "byte"))
	})
}

func TestModelsAreNested(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		script := strings.Join(rapid.SliceOfN(stepGenerator("sync", "sync .", "osync"), 1, 6).Draw(t, "script"), ";")
		syncAll := rapid.Bool().Draw(t, "syncAll")
		var milder []string
		r, err := crashtest.Record(crashtest.Test{
			Setup: func(fsys *crashtest.FS) error { return runScript(fsys, "mkdir d; write a 0 300 o") },
			Workload: func(fsys *crashtest.FS) error {
				runScript(fsys, "sync .;"+script) // steps may fail
				if syncAll {
					fs.WalkDir(fsys.DirFS(), ".", func(name string, _ fs.DirEntry, _ error) error { return fsys.Sync(name) })
				}
				milder = []string{dump(fsys.DirFS())}
				return runScript(fsys, "ack")
			},
		})
		require.NoError(t, err)
		for _, model := range allModels {
			images, exhaustive := finalImages(r, model)
			if syncAll {
				require.Subset(t, milder, images, model)
			}
			if exhaustive {
				require.Subset(t, images, milder, model)
				milder = images
			}
		}
	})
}

func TestFSMatchesOS(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("FS follows Linux")
	}
	rapid.Check(t, func(rt *rapid.T) {
		root, err := os.OpenRoot(t.TempDir())
		require.NoError(rt, err)
		defer root.Close()
		_, err = crashtest.Record(crashtest.Test{Workload: func(fsys *crashtest.FS) error {
			for _, step := range append([]string{"write kept 0 1 x", "mkdir d"}, rapid.SliceOfN(stepGenerator(), 5, 30).Draw(rt, "script")...) {
				want, got := runStep(root, strings.Fields(step)), runScript(fsys, step)
				require.Equal(rt, want == nil, got == nil, "%s: want %v, got %v", step, want, got)
			}
			require.Equal(rt, dump(root.FS()), dump(fsys.DirFS()))
			return fstest.TestFS(fsys.DirFS(), "kept")
		}})
		require.NoError(rt, err)
	})
}

func TestFSErrors(t *testing.T) {
	_, err := crashtest.Record(crashtest.Test{Workload: func(fsys *crashtest.FS) error {
		require.NoError(t, fsys.MkdirAll("/a/b", 0o755))
		require.True(t, os.IsExist(fsys.Mkdir("a", 0o755)))
		require.True(t, os.IsNotExist(fsys.Rename("missing", "x")))
		temp, err := fsys.CreateTemp("a/b", "*.tmp")
		require.NoError(t, err)
		require.ErrorContains(t, temp.Truncate(1<<40), "too large")
		lock, err := fsys.Lock(temp.Name())
		require.NoError(t, errors.Join(err, temp.Close()))
		require.ErrorIs(t, temp.Sync(), fs.ErrClosed)
		_, err = fsys.Lock("a/b/1.tmp")
		require.Error(t, err)
		require.NoError(t, lock.Close())
		_, err = fsys.Lock("a/b/1.tmp")
		require.NoError(t, errors.Join(err, fsys.RemoveAll("a")))
		require.Equal(t, "{}", dump(fsys.DirFS()))
		return nil
	}})
	require.NoError(t, err)
}
