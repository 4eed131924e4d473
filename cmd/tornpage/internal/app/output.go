package app

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/gofrs/flock"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"tornpage/internal/outfile"
)

// Flags with these names are outputs in every command. There are two exceptions:
// --out is a file in export, calibrate and experiment, and validate's --resume is a directory.
var (
	outputFileFlags = []string{"benchstat", "coverprofile", "csv", "html", "results", "resume", "svg", "trace"}
	outputDirFlags  = []string{"out", "plans"}
)

// Flags with these names are input paths in every command. The files of settings and of --config are protected when they are read.
var inputPathFlags = []string{"dir", "edit", "pgbench-log", "private", "program", "replay", "wal"}

// searchCommands are run to find failures, so they need the default of --out too.
var searchCommands = []string{"guarantees", "hunt", "run", "shrink", "sweep"}

// outputFlags returns the flags that name the files and the directories which a command writes.
func outputFlags(c *cobra.Command) (files, dirs []*pflag.Flag) {
	isSearch := slices.Contains(searchCommands, c.Name()) || c.Flags().Changed("mutate")
	c.Flags().VisitAll(func(f *pflag.Flag) {
		switch {
		case f.Value.Type() != "string" || f.Value.String() == "", !f.Changed && !isSearch:
		case f.Name == "resume" && c.Name() == "validate":
			dirs = append(dirs, f)
		case slices.Contains(outputFileFlags, f.Name), f.Name == "out" && slices.Contains([]string{"calibrate", "experiment", "export"}, c.Name()):
			files = append(files, f)
		case slices.Contains(outputDirFlags, f.Name):
			dirs = append(dirs, f)
		}
	})
	return files, dirs
}

// CheckOutputs runs before every command. It refuses outputs that cannot be written, that would
// overwrite an input or each other, or that another process resumes from. Finish must follow it.
func (a *App) CheckOutputs(c *cobra.Command, args []string) error {
	files, dirs := outputFlags(c)
	for i, f := range files {
		name := f.Value.String()
		for _, other := range slices.Concat(files[:i], dirs) {
			if outfile.Same(name, other.Value.String()) {
				return Usage(fmt.Errorf("--%s and --%s both write to %s", other.Name, f.Name, name), "choose another file with --"+f.Name)
			}
		}
		outfile.Reserve("--"+f.Name, name)
	}

	for _, input := range inputPaths(c, args, files) {
		if err := outfile.ProtectInput(input); err != nil {
			return Usage(err, "choose another file for the output")
		}
	}

	// A mistyped "--html pg_wal/0*", or the script of a check, is no earlier report.
	if f := c.Flag("html"); f != nil && !strings.HasPrefix(strings.ToLower(filepath.Ext(f.Value.String())), ".htm") {
		if info, err := os.Stat(f.Value.String()); err == nil && info.Mode().IsRegular() && info.Size() > 0 {
			return Usage(fmt.Errorf("--html would overwrite %s, which is not an HTML report", f.Value), "choose another file with --html")
		}
	}

	for _, f := range dirs {
		dir := filepath.Clean(f.Value.String())
		if err := outfile.CheckDir(dir); err != nil {
			return Unknown(err, "choose another directory with --"+f.Name)
		}
		if f.Name == "resume" || slices.ContainsFunc(files, func(file *pflag.Flag) bool { return filepath.Dir(file.Value.String()) == dir }) {
			_ = os.MkdirAll(dir, 0o755) // the following checks report a failure
		}
	}

	// The lock comes first, because Check would remove the temporary files of its holder.
	if f := c.Flag("resume"); f != nil && f.Value.String() != "" {
		if err := a.lockResume(f.Value.String()); err != nil {
			return Unknown(err, "choose another file with --resume")
		}
	}
	for _, f := range files {
		if err := outfile.Check(f.Value.String()); err != nil {
			return Unknown(err, "choose another file with --"+f.Name)
		}
	}
	return nil
}

// inputPaths returns what the command line names as inputs. Some of it may not be a file.
func inputPaths(c *cobra.Command, args []string, outputs []*pflag.Flag) []string {
	paths := slices.Clone(args)
	c.Flags().Visit(func(f *pflag.Flag) {
		values := []string{f.Value.String()}
		if list, ok := f.Value.(pflag.SliceValue); ok {
			values = list.GetSlice()
		}
		if slices.Contains(inputPathFlags, f.Name) {
			paths = append(paths, values...)
		}
	})

	// A directory of inputs, such as a lab submission, may also hold the results of an earlier run.
	isNoResult := func(f *pflag.Flag) bool {
		return !slices.Contains([]string{".conf", ".csv", ".htm", ".html", ".json"}, filepath.Ext(f.Value.String()))
	}
	for _, output := range outputs {
		if isNoResult(output) && slices.ContainsFunc(paths, func(dir string) bool { return containsFile(dir, output.Value.String()) }) {
			paths = append(paths, output.Value.String())
		}
	}
	return paths
}

// containsFile reports whether an existing file has a name below dir.
func containsFile(dir, file string) (found bool) {
	_ = fs.WalkDir(os.DirFS(dir), ".", func(path string, _ fs.DirEntry, _ error) error {
		found = found || outfile.Same(filepath.Join(dir, path), file)
		return nil
	})
	return found
}

// lockResume keeps other processes from the file or directory of --resume until Finish.
// It locks a file beside it, because a hunt replaces its resume file at every save.
func (a *App) lockResume(name string) error {
	path, err := filepath.EvalSymlinks(name)
	if err != nil {
		path = name // it does not exist yet
	}
	if info, err := os.Stat(path); err == nil && info.IsDir() {
		path = filepath.Join(path, "journals")
	}

	lock := flock.New(path+".tornpage-lock", flock.SetFlag(os.O_CREATE|os.O_RDWR)) // NFS locks only what is open for writing
	isLocked, err := lock.TryLock()
	if err != nil && !errors.Is(err, errors.ErrUnsupported) { // some cluster file systems have no locks
		return fmt.Errorf("cannot write %s: %w", name, err)
	}

	// The previous holder may have removed the file between our opening and locking it.
	locked, _ := lock.Stat()
	current, _ := os.Stat(lock.Path())
	if err == nil && !(isLocked && os.SameFile(locked, current)) {
		return errors.Join(fmt.Errorf("%s is in use by another tornpage process", name), lock.Unlock())
	}
	a.resumeLock = lock
	return nil
}

// Finish releases what CheckOutputs has taken.
func (a *App) Finish() {
	outfile.Reset()
	if a.resumeLock != nil {
		_ = os.Remove(a.resumeLock.Path()) // a file that remains does no harm
		_ = a.resumeLock.Unlock()
	}
}

// CheckedWriter remembers the first failed write, so that commands need not check each line that they print.
type CheckedWriter struct {
	W      io.Writer
	failed atomic.Pointer[error]
}

func (c *CheckedWriter) Write(b []byte) (int, error) {
	n, err := c.W.Write(b)
	if err != nil {
		c.failed.CompareAndSwap(nil, &err)
	}
	return n, err
}

// Err returns the error of the first failed write, or nil.
func (c *CheckedWriter) Err() error {
	if err := c.failed.Load(); err != nil {
		return *err
	}
	return nil
}

// SavePlan writes NAME.plan into the directory of --plans. The user has named that output, so an earlier plan is replaced.
func SavePlan(dir, name, plan string) error {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	return outfile.WriteBytes(filepath.Join(dir, name+".plan"), []byte(plan))
}
