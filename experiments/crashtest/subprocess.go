package crashtest

import (
	"bufio"
	"encoding/gob"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"tornpage/internal/crash"
)

// A child process runs the same test with childVariable set to the test's name. It
// reads requests from its standard input, and prints one line for each that begins
// with replyMarker. The first such line says that it is ready.
const (
	childVariable = "CRASHTEST_CHILD"
	replyMarker   = "\x00crashtest "
	replyFormat   = "failed=%t hung=%t %q digest=%q\n"
)

// startDir is the working directory before any test changed it.
var startDir, _ = os.Getwd()

// subprocessTests is the set of running tests that have used Test.Subprocess.
var subprocessTests sync.Map

type checkRequest struct {
	Crash crash.Crash
	// A control can have other acknowledgements than its crash, or damaged files.
	Acked   []string
	Damage  []crash.Damage
	Watched *crash.WatchedFile
	// The recording. Ops is nil if it is that of the previous request.
	Ops           []crash.Op
	SetupOps      int
	SectorSize    int64
	Compatibility crash.Compatibility
}

// serveChecks is the main function of a child process. It does not return.
func serveChecks(check func(crash.Image) error) {
	var replayer crash.Replayer
	r := &crash.Recording{}
	var result error
	var digest crash.Digest
	for requests := gob.NewDecoder(os.Stdin); ; {
		fmt.Printf(replyMarker+replyFormat, result != nil, errors.Is(result, crash.ErrHang), fmt.Sprint(result), digest)
		var req checkRequest
		if requests.Decode(&req) != nil {
			os.Exit(1) // the parent is gone
		}
		if req.Ops != nil {
			r = &crash.Recording{Ops: req.Ops, SetupOps: req.SetupOps, SectorSize: req.SectorSize, Compatibility: req.Compatibility}
		}

		img := replayer.Image(r, req.Crash).Damaged(req.Damage)
		img.Acked, img.Watched = req.Acked, req.Watched
		result = check(img)
		if img.Watched != nil {
			digest = img.Watched.Digest
		}
	}
}

var errCannotStart = errors.New("cannot run this test in a subprocess")

// child runs checks in another process, and restarts it after a check ends it.
type child struct {
	t            testing.TB
	variable     string // NAME=VALUE, which tells the process what to do
	flags        []string
	startTimeout time.Duration // 0 is unlimited

	cmd      *exec.Cmd
	requests *gob.Encoder
	output   *bufio.Reader
	sent     *crash.Recording
	digest   crash.Digest // of the last watched file
}

func newChild(t testing.TB) *child {
	t.Helper()
	if _, used := subprocessTests.LoadOrStore(t, true); used {
		t.Fatal("crashtest: a test can use Subprocess only once; give each call its own t.Run")
	}
	c := &child{t: t, variable: childVariable + "=" + t.Name()}
	t.Cleanup(func() {
		c.stop()
		subprocessTests.Delete(t)
	})
	return c
}

func (c *child) start() error {
	program, err := os.Executable()
	if err != nil {
		return err
	}
	cmd := exec.Command(program, append([]string{"-test.run=" + runPattern(c.t)}, c.flags...)...)
	scratch := c.t.TempDir() // the child never cleans up
	cmd.Dir, cmd.Env = startDir, append(os.Environ(), c.variable, "TMPDIR="+scratch, "GOTMPDIR="+scratch)
	input, inputErr := cmd.StdinPipe()
	output, outputErr := cmd.StdoutPipe()
	if err := errors.Join(inputErr, outputErr); err != nil {
		return err
	}
	cmd.Stderr = cmd.Stdout
	if err := cmd.Start(); err != nil {
		return err
	}
	c.cmd, c.requests, c.output, c.sent = cmd, gob.NewEncoder(input), bufio.NewReader(output), nil
	if c.startTimeout > 0 { // the test may wait for a lock that this process holds
		defer time.AfterFunc(c.startTimeout, func() { cmd.Process.Kill(); output.Close() }).Stop()
	}
	if err := c.readReply(); err != nil {
		return errors.New(strings.Replace(err.Error(), endedProcess, "it ended before it reached the call", 1))
	}
	return nil
}

// stop ends the process and returns how it ended.
func (c *child) stop() (status string) {
	if c.cmd != nil {
		c.cmd.Process.Kill()
		c.cmd.Wait()
		status, c.cmd = c.cmd.ProcessState.String(), nil
	}
	return status
}

func (c *child) check(img crash.Image) error {
	if c.cmd == nil {
		if err := c.start(); err != nil {
			return fmt.Errorf("%w: %w", errCannotStart, err)
		}
	}
	req := checkRequest{Crash: img.Crash, Acked: img.Acked, Damage: img.Damage, Watched: img.Watched}
	if c.sent != img.Recording {
		c.sent = img.Recording
		req.Ops, req.SetupOps, req.SectorSize, req.Compatibility = c.sent.Ops, c.sent.SetupOps, c.sent.SectorSize, c.sent.Compatibility
	}
	c.requests.Encode(req) // if the child is dead, readReply says why
	err := c.readReply()
	if img.Watched != nil {
		img.Watched.Digest = c.digest
	}
	return err
}

const endedProcess = "the check ended its process"

var fatalLine = regexp.MustCompile(`(?m)^(panic|fatal error): .*`)

func (c *child) readReply() error {
	var printed strings.Builder
	for {
		line, err := c.output.ReadString('\n')
		if _, reply, ok := strings.Cut(line, replyMarker); ok {
			return c.parseReply(reply)
		}
		if printed.WriteString(line); err != nil {
			break
		}
	}
	text := strings.TrimSpace(printed.String())
	reason := text[strings.LastIndex(text, "\n")+1:]
	if fatal := fatalLine.FindString(text); fatal != "" {
		_, stack, _ := strings.Cut(text, "[running]")
		reason = fatal + "\nat " + describeDump(stack)
	}
	return fmt.Errorf("%s (%s): %s", endedProcess, c.stop(), reason)
}

func (c *child) parseReply(reply string) error {
	var failed, hung bool
	var message string
	if _, err := fmt.Sscanf(reply, replyFormat, &failed, &hung, &message, &c.digest); err != nil {
		c.t.Fatalf("crashtest: bad reply %q from the subprocess: %v", reply, err)
	}
	switch {
	case hung:
		c.stop()
		return fmt.Errorf("%w%s", crash.ErrHang, strings.TrimPrefix(message, crash.ErrHang.Error()))
	case failed:
		return errors.New(message)
	}
	return nil
}
