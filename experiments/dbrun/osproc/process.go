// Package osproc runs the processes of a deployment as copies of this program.
//
// This package is not supported API and may change in any release.
package osproc

import (
	"io"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strings"
)

// ExitOrphan is the exit code of a process whose parent has gone.
const ExitOrphan = 5

// Process is a child process.
type Process struct {
	*os.Process
	// Stdin stays open while the parent lives; see ExitWithParent.
	Stdin io.WriteCloser
	Done  chan struct{}    // closed when the process has ended
	State *os.ProcessState // set before Done is closed
}

// Start starts this program again, with its output appended to a log file.
// configure adds what tells the child its role.
func Start(logPath string, configure func(*exec.Cmd)) (*Process, error) {
	exe, err := program()
	if err != nil {
		return nil, err
	}
	log, err := os.OpenFile(logPath, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o644)
	if err != nil {
		return nil, err
	}
	defer func() { _ = log.Close() }()
	cmd := exec.Command(exe)
	cmd.Env, cmd.Stdout, cmd.Stderr = slices.DeleteFunc(os.Environ(), isPassword), log, log
	configure(cmd)
	stdin, err := cmd.StdinPipe()
	if err != nil {
		return nil, err
	}
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	p := &Process{Process: cmd.Process, Stdin: stdin, Done: make(chan struct{})}
	go func() {
		_ = cmd.Wait() // the state has the outcome
		p.State = cmd.ProcessState
		close(p.Done)
	}()
	return p, nil
}

// isPassword reports whether an environment variable holds a password, which no child needs.
func isPassword(variable string) bool {
	return strings.HasPrefix(variable, "TORNPAGE_PASSWORD=") || strings.HasPrefix(variable, "PGPASSWORD=")
}

// ExitWithParent makes a child exit when its standard input ends, however the
// parent dies. Linux's PDEATHSIG watches the thread that forked, which may end first.
func ExitWithParent() {
	go func() {
		_, _ = io.Copy(io.Discard, os.Stdin)
		os.Exit(ExitOrphan)
	}()
}

// program is the file of this program. On Linux that is the running one, also
// if its file was replaced or removed meanwhile, as "go run" and "go test" do.
func program() (string, error) {
	if runtime.GOOS == "linux" {
		return "/proc/self/exe", nil
	}
	return os.Executable()
}
