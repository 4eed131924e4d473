// Package crashcmd is the command "tornpage crash", which crash-tests a real program.
package crashcmd

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/dustin/go-humanize"
	"github.com/spf13/cobra"

	"tornpage/cmd/tornpage/internal/app"
	"tornpage/internal/crash"
	"tornpage/internal/crash/shelltest"
	"tornpage/internal/outfile"
)

type flags struct {
	shelltest.Options
	model, sectorSize, fail   string
	html, out, replay, export string
	requireComplete           bool
}

const help = `Records the file operations of any program, builds the states in which a crash
could leave its directory, and runs your check on each. It needs Linux and
ptrace, but not root.

--dir is only read. The commands run through /bin/sh, in the current directory,
on a copy whose path is in $TORNPAGE_DIR. Each line that --run prints is an
acknowledgement; $TORNPAGE_ACKS names a file with those printed before the
crash. A check fails by a non-zero exit, a signal or a timeout. Its last line is
the message, or its error if it ends with a stack trace.

Failures are grouped by mechanism. Each cause names the missing or misplaced
sync, which is then tried on the recording, and is saved as failure.crash,
failure-2.crash and so on. Such a file holds all the data, so --replay needs no
workload. Only you can read it, and it holds none of your commands.

After a pass, the check gets controls: images that it must reject. If it accepts
them, a warning says what it cannot see, and the coverage is incomplete.
The exit code is 2 if it accepts an empty directory or the loss of acknowledged
work, and with --require-complete whenever the coverage is incomplete.

Limits: 1 GiB of data in the directory, 1 GiB written, 1 million operations,
4 GiB per file. io_uring and Linux AIO fail with ENOSYS.`

// Command returns the crash command.
func Command(a *app.App) *cobra.Command {
	var f flags
	c := &cobra.Command{
		Use:   "crash",
		Short: "Crash-test any program: record its writes and check the states that a crash could leave",
		Long:  help,
		Example: `  tornpage crash --dir pgdata --run ./load.sh --check ./verify.sh
  tornpage crash --dir pgdata --run ./load.sh --check ./verify.sh --model ext4 --images 500 --html crash.html
  tornpage crash --dir pgdata --run ./load.sh --protocol
  tornpage crash --replay failure.crash --export broken/`,
		Args: app.Exactly(0, "no arguments; quote the commands of --run and --check"),
		RunE: func(c *cobra.Command, _ []string) error {
			outfile.KeepPrivate() // findings and reports hold the data of --dir
			if err := f.validate(c); err != nil {
				return app.Usage(err, "try: tornpage crash --help")
			} else if f.replay != "" {
				return replay(c.Context(), a, &f)
			}
			if f.Check != "" && !f.isInsideDir(f.out) {
				if err := outfile.CheckDir(f.out); err != nil {
					return app.Unknown(err, "choose another directory with --out")
				}
			}
			return search(c.Context(), a, &f)
		},
	}
	set := c.Flags()
	set.StringVar(&f.Dir, "dir", "", "the `directory` with the initial files")
	set.StringVar(&f.Run, "run", "", "the workload, a shell `command`")
	set.StringVar(&f.Check, "check", "", "the shell `command` that recovers and verifies a crash image")
	set.StringVar(&f.model, "model", "posix", "the harshest crash `model` to try: kill, ext4 or posix")
	set.StringVar(&f.sectorSize, "sector-size", "512", "the `size` that the disk writes atomically, such as 4096 or 8KiB")
	set.StringVar(&f.fail, "fail", "", "also run the workload with one failing `call`: "+
		"write:EIO, write:ENOSPC, write:short, sync:EIO or sync:ENOSPC; sync:EIO:3 is the third")
	set.StringVar(&f.Recover, "recover", "", "also crash this shell `command` while it recovers from crash images")
	set.IntVar(&f.Images, "images", 1000, "search at most this many crash images; controls and causes take more checks")
	set.DurationVar(&f.Budget, "for", 0, "time budget for checking and reducing (default 45s, or unlimited with --images)")
	set.DurationVar(&f.Timeout, "timeout", 0, "time after which a check fails (default 10 times its time on the undamaged directory, at least 10s)")
	set.DurationVar(&f.RunTimeout, "run-timeout", 0,
		"time after which the workload is killed; 0 is never (default 10m, or with --for and --timeout twice their sum)")
	set.BoolVar(&f.Protocol, "protocol", false,
		"list the recorded operations, and what was unsynced at each acknowledgement; needs no --check")
	set.BoolVar(&f.AtomicOnly, "atomic-only", false, "the program promises atomicity but no durability, so its lines are not acknowledgements")
	set.BoolVar(&f.BatchedAcks, "batched-acks", false, "acknowledgements that arrive at once are one batch, and were not held in a buffer")
	set.BoolVar(&f.requireComplete, "require-complete", false, "exit with 2 if no image fails but the coverage is incomplete")
	set.IntVarP(&f.Jobs, "jobs", "j", 0, "checks to run in parallel (default one per core)")
	set.Uint64Var(&f.Seed, "seed", 1, "seed of the sample of images")
	set.StringVar(&f.out, "out", ".", "save findings in this `directory`")
	set.StringVar(&f.html, "html", "", "write an offline report to this `file`")
	set.StringVar(&f.replay, "replay", "", "explain the finding saved in this `file`, and run --check on it if given")
	set.StringVar(&f.export, "export", "", "write the image of --replay, or of the first finding, to this empty `directory`")
	return c
}

func (f *flags) validate(c *cobra.Command) (err error) {
	const defaultBudget, maxJobs = 45 * time.Second, 256
	if !c.Flags().Changed("for") && !c.Flags().Changed("images") {
		f.Budget = defaultBudget
	}
	if !c.Flags().Changed("run-timeout") {
		f.RunTimeout = 10 * time.Minute
		if c.Flags().Changed("for") && f.Budget > 0 && f.Timeout > 0 { // the user has said how long everything else may take
			f.RunTimeout = max(5*time.Second, 2*(f.Budget+f.Timeout))
		}
	}
	if f.Jobs == 0 {
		f.Jobs = min(runtime.GOMAXPROCS(0), maxJobs)
	}
	f.Model = crash.Model(strings.ToLower(f.model))
	switch {
	case !slices.Contains(crash.Models, f.Model):
		return fmt.Errorf("--model %q is not one of kill, ext4 and posix", f.model)
	case f.AtomicOnly && f.BatchedAcks:
		return errors.New("--batched-acks has no effect with --atomic-only, which ignores acknowledgements")
	case f.Images < 1:
		return fmt.Errorf("--images must be at least 1, got %d", f.Images)
	case f.Jobs < 1 || f.Jobs > maxJobs:
		return fmt.Errorf("--jobs must be from 1 to %d, got %d", maxJobs, f.Jobs)
	case f.Budget < 0 || f.Timeout < 0 || f.RunTimeout < 0:
		return errors.New("--for, --timeout and --run-timeout must not be negative")
	}
	if f.SectorSize, err = parseSectorSize(f.sectorSize); err != nil {
		return fmt.Errorf("--sector-size %s: %w", f.sectorSize, err)
	}
	if f.Fault, err = crash.ParseFault(f.fail); err != nil {
		return fmt.Errorf("--fail: %w", err)
	}
	if f.replay != "" {
		for _, name := range []string{"dir", "run", "model", "sector-size", "fail", "recover",
			"images", "for", "seed", "out", "run-timeout", "require-complete", "atomic-only", "batched-acks"} {
			if c.Flags().Changed(name) {
				return fmt.Errorf("--%s has no effect with --replay: the file holds the directory and the crash", name)
			}
		}
	} else if f.Dir == "" || strings.TrimSpace(f.Run) == "" || strings.TrimSpace(f.Check) == "" && (!f.Protocol || f.Check != "") {
		return errors.New("crash needs --dir, --run and --check or --protocol, or else --replay")
	} else if f.Check == "" && (f.fail != "" || f.Recover != "" || f.export != "" || f.requireComplete) {
		return errors.New("--fail, --recover, --export and --require-complete need --check")
	}
	return f.validateOutputs(c)
}

// parseSectorSize reads kB as 1,024 bytes, as PostgreSQL does.
func parseSectorSize(text string) (int64, error) {
	units := strings.NewReplacer("kib", "ki", "mib", "mi", "ki", "ki", "mi", "mi", "kb", "ki", "mb", "mi", "k", "ki", "m", "mi")
	size, err := humanize.ParseBytes(units.Replace(strings.ToLower(text)))
	if err != nil || size > 1<<40 {
		return 0, errors.New("not a size such as 512 or 8KiB")
	}
	return int64(size), crash.CheckSectorSize(int64(size))
}

func (f *flags) validateOutputs(c *cobra.Command) error {
	if f.export != "" {
		if existing, _ := os.ReadDir(f.export); len(existing) > 0 {
			return fmt.Errorf("--export %s is not empty; remove it or choose another directory", f.export)
		} else if err := outfile.CheckDir(f.export); err != nil {
			return fmt.Errorf("--export: %w", err)
		}
	}
	for name, path := range map[string]string{"html": f.html, "export": f.export, "out": f.out} {
		if c.Flags().Changed(name) && f.isInsideDir(path) {
			return fmt.Errorf("--%s %s is inside --dir, which is only read", name, path)
		}
	}
	return nil
}

// isInsideDir reports whether a path, which need not exist, is in the user's directory.
func (f *flags) isInsideDir(path string) bool {
	dir, err := crash.RealPath(f.Dir)
	if f.Dir == "" || path == "" || err != nil {
		return false
	}
	for path, _ = filepath.Abs(path); ; path = filepath.Dir(path) {
		if real, err := crash.RealPath(path); err == nil || path == filepath.Dir(path) {
			_, inside := crash.Inside(dir, real)
			return inside
		}
	}
}
