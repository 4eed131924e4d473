package shelltest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"tornpage/internal/crash"
	"tornpage/internal/crash/trace"
	"tornpage/internal/format"
)

// Unless the user sets a timeout, a check gets FirstTimeout on the undamaged directory.
// On a crash image it gets ten times as long as it took there, and at least MinTimeout.
const (
	FirstTimeout = 30 * time.Second
	MinTimeout   = 10 * time.Second
)

// workspace is a temporary directory in which commands run on copies of the user's files.
type workspace struct {
	scratch  string
	original string // the user's directory, or ""
	command  string // the check
	slots    []*slot

	timeout  time.Duration
	adaptive bool
	slowest  time.Duration // of the checks before adaptTimeout
}

// slot is the place of one job. It starts when it is first used.
type slot struct {
	dir, acks  string
	mirror     *crash.Mirror
	supervisor *trace.Supervisor
}

func newWorkspace(original, check string, jobs int, timeout time.Duration) (w *workspace, err error) {
	w = &workspace{command: check, slots: make([]*slot, jobs), timeout: cmp.Or(timeout, FirstTimeout), adaptive: timeout == 0}
	if original != "" {
		if w.original, err = crash.RealPath(original); err != nil {
			return nil, err
		}
	}
	if temp, err := crash.RealPath(os.TempDir()); err == nil && original != "" {
		if _, inside := crash.Inside(w.original, temp); inside {
			return nil, InputError{fmt.Errorf("the temporary directory %s is inside %s, which is only read; set TMPDIR to another place", temp, original)}
		}
	}
	scratch, err := os.MkdirTemp("", "tornpage-crash-")
	if err != nil {
		return nil, err
	}
	if w.scratch, err = crash.RealPath(scratch); err == nil {
		err = letOthersPass(scratch)
	}
	if err == nil {
		_, err = w.slot(0) // its supervisor removes the directory even if this process is killed
	}
	if err != nil {
		return nil, errors.Join(err, crash.RemoveAll(scratch))
	}
	return w, nil
}

// letOthersPass allows the commands of root to switch to another user, as a database
// server needs. That user must know the random name of the subdirectory.
func letOthersPass(dir string) error {
	if os.Geteuid() != 0 {
		return nil
	}
	return os.Chmod(dir, 0o711)
}

func (w *workspace) subdirectory() (string, error) {
	dir, err := os.MkdirTemp(w.scratch, "")
	if err != nil {
		return "", err
	}
	return dir, letOthersPass(dir)
}

func (w *workspace) slot(job int) (*slot, error) {
	if w.slots[job] != nil {
		return w.slots[job], nil
	}
	parent, err := w.subdirectory()
	if err != nil {
		return nil, err
	}
	s := &slot{dir: filepath.Join(parent, "dir"), acks: filepath.Join(parent, "acks")}
	if s.supervisor, err = trace.StartSupervisor(w.scratch); err != nil {
		return nil, err
	}
	s.mirror, w.slots[job] = crash.NewMirror(s.dir), s
	return s, nil
}

func (w *workspace) close() {
	for _, s := range w.slots {
		if s != nil {
			s.mirror.Close()
			s.supervisor.Close()
		}
	}
	_ = crash.RemoveAll(w.scratch) // in case a supervisor was killed
}

func shell(command string) []string { return []string{"/bin/sh", "-c", command} }

// environment returns this process's variables, between defaults and the two of tornpage.
func environment(dir, acks string, defaults ...string) []string {
	return (&exec.Cmd{Env: slices.Concat(defaults, os.Environ(), []string{"TORNPAGE_DIR=" + dir, "TORNPAGE_ACKS=" + acks})}).Environ()
}

// writeAcks replaces the file, whatever an earlier check did to it.
func writeAcks(file string, acks []string) error {
	text := strings.Join(acks, "\n")
	if len(acks) > 0 {
		text += "\n"
	}
	return errors.Join(os.RemoveAll(file), os.WriteFile(file, []byte(text), 0o644), os.Chmod(file, 0o644))
}

// record runs a command on a new copy of the initial files of a recording. What it
// prints is acknowledged, unless it is a recovery, which has no injector.
func (w *workspace) record(ctx context.Context, initial *crash.Recording, command string, injector *crash.Injector, timeout time.Duration) (*crash.Recording, trace.Result, error) {
	parent, err := w.subdirectory()
	if err != nil {
		return nil, trace.Result{}, err
	}
	defer crash.RemoveAll(parent)
	b, dir, acks := initial.Restart(), filepath.Join(parent, "dir"), filepath.Join(parent, "acks")
	if err := errors.Join(crash.Export(b.State, dir, false), writeAcks(acks, initial.Initial().Acked)); err != nil {
		return nil, trace.Result{}, err
	}
	workload := trace.Workload{
		// Python would delay its acknowledgements, and Node.js would try io_uring.
		Args: shell(command), Env: environment(dir, acks, "PYTHONUNBUFFERED=1", "UV_USE_IO_URING=0"),
		Dir: dir, Protected: w.original, Scratch: parent, Injector: injector, Timeout: timeout,
	}
	if injector != nil {
		workload.AckDescriptor = 1
	}
	result, err := trace.Record(ctx, b, workload)
	return b.Recording, result, err
}

// CheckError is the failure of a check command.
type CheckError struct {
	Status string // such as "exit code 1"
	Output string // the end of what it printed
	result trace.Result
}

// Error returns the last line that the check printed, and how it ended unless that was
// an ordinary exit.
func (e *CheckError) Error() string {
	const maxLength = 300
	line := []rune(strings.TrimSpace(e.Output[strings.LastIndex(e.Output, "\n")+1:]))
	if len(line) > maxLength {
		line = append(line[:maxLength], '…')
	}
	switch {
	case len(line) == 0:
		return "the check ended with " + e.Status
	case e.result.ExitCode < 0:
		return fmt.Sprintf("the check ended with %s: %s", e.Status, string(line))
	}
	return string(line)
}

// Is matches crash.ErrHang after a timeout.
func (e *CheckError) Is(target error) bool { return target == crash.ErrHang && e.result.TimedOut }

// check runs the check command on an image. err means that it could not be run.
func (w *workspace) check(ctx context.Context, job int, img crash.Image) (failure *CheckError, err error) {
	s, err := w.slot(job)
	if err != nil {
		return nil, err
	}
	if err := errors.Join(s.mirror.Show(img.State), writeAcks(s.acks, img.Acked)); err != nil {
		return nil, fmt.Errorf("cannot write a crash image: %w", err)
	}
	began := time.Now()
	result, err := s.supervisor.Run(ctx, trace.Command{Args: shell(w.command), Env: environment(s.dir, s.acks), Timeout: w.timeout})
	if w.adaptive {
		w.slowest = max(w.slowest, time.Since(began))
	}
	if err != nil || !result.Failed() {
		return nil, err
	}
	output := strings.NewReplacer(s.dir, "$TORNPAGE_DIR", s.acks, "$TORNPAGE_ACKS").Replace(result.Output)
	failure = &CheckError{result.Status(), strings.TrimSpace(crash.Printable(output)), result}
	if result.TimedOut {
		failure.Status = "a timeout after " + format.Duration(w.timeout)
	}
	return failure, nil
}

// adaptTimeout must be called before checks run in parallel.
func (w *workspace) adaptTimeout() {
	if w.adaptive {
		w.timeout, w.adaptive = max(MinTimeout, 10*w.slowest).Round(time.Second), false
	}
}

// indented returns the last lines of a command's output, to follow a message.
func indented(output string) string {
	const maxLines = 15
	if output = strings.TrimSpace(output); output == "" {
		return ""
	}
	lines := strings.Split(output, "\n")
	return "\n    " + strings.Join(lines[max(0, len(lines)-maxLines):], "\n    ")
}
