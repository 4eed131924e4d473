package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
)

// cleanup is a stack of steps that undo the setup.
type cleanup struct {
	mu    sync.Mutex // cases that are measured at once may push
	steps []func() error
}

func (c *cleanup) push(step func() error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.steps = append(c.steps, step)
}

// unwind runs every step, the last one first, even if some fail.
func (c *cleanup) unwind() (err error) {
	for _, step := range slices.Backward(c.steps) {
		err = errors.Join(err, step())
	}
	c.steps = nil
	return err
}

// command returns a program that runs in its own process group, as user if that is not
// nil. The whole group is killed when ctx ends.
func command(ctx context.Context, user *syscall.Credential, program string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Dir = "/"
	// Variables such as PGHOSTADDR or MYSQL_HOST would send the clients to another server.
	cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "LC_ALL=C"}
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Credential: user, Pdeathsig: syscall.SIGKILL}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	return cmd
}

// output runs a command and returns what it printed. An error includes its last messages.
func output(cmd *exec.Cmd) (string, error) {
	var stdout, stderr strings.Builder
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	if err := cmd.Run(); err != nil {
		return "", fmt.Errorf("%s: %w\n%s", filepath.Base(cmd.Path), err, lastLines(stdout.String()+stderr.String()))
	}
	return strings.TrimSpace(stdout.String()), nil
}

// run runs a program as root.
func run(ctx context.Context, program string, args ...string) error {
	_, err := output(command(ctx, nil, program, args...))
	return err
}

func lastLines(text string) string {
	lines := strings.Split(strings.TrimSpace(text), "\n")
	return "  " + strings.Join(lines[max(len(lines)-8, 0):], "\n  ")
}

// daemon describes a server process.
type daemon struct {
	cmd     *exec.Cmd
	logFile string
	stop    syscall.Signal // ends it without a checkpoint
	ping    func() error   // succeeds once it takes connections
}

const startTimeout = 2 * time.Minute

// start starts the server and waits until it is ready.
func (d daemon) start(ctx context.Context, undo *cleanup) error {
	logFile, err := os.Create(d.logFile)
	if err != nil {
		return err
	}
	defer logFile.Close()
	d.cmd.Stdout, d.cmd.Stderr = logFile, logFile
	if err := d.cmd.Start(); err != nil {
		return err
	}
	exited := make(chan struct{})
	go func() {
		_ = d.cmd.Wait() // the log says more than the exit status
		close(exited)
	}()
	undo.push(func() error {
		_ = d.cmd.Process.Signal(d.stop) // it may have exited already
		<-exited
		return nil
	})
	timeout := time.After(startTimeout)
	for d.ping() != nil {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(200 * time.Millisecond):
			continue
		case <-exited:
		case <-timeout:
		}
		messages, _ := os.ReadFile(d.logFile)
		return fmt.Errorf("%s did not start:\n%s", filepath.Base(d.cmd.Path), lastLines(string(messages)))
	}
	return nil
}

const loopback = "127.0.0.1"

// firstPort is the value of -port, and portsTaken counts the ports that were given out from there.
var (
	firstPort  int
	portsTaken atomic.Int32
)

// freePort returns a TCP port on loopback that is not in use now.
func freePort() (string, error) {
	port := 0
	if firstPort > 0 {
		port = firstPort + int(portsTaken.Add(1)) - 1
	}
	listener, err := net.Listen("tcp", net.JoinHostPort(loopback, strconv.Itoa(port)))
	if err != nil {
		return "", err
	}
	return portOf(listener), listener.Close()
}

func portOf(listener net.Listener) string { return strconv.Itoa(listener.Addr().(*net.TCPAddr).Port) }

// steps runs functions in order, until one fails.
func steps(all ...func() error) error {
	for _, step := range all {
		if err := step(); err != nil {
			return err
		}
	}
	return nil
}
