package crashtest

import (
	"errors"
	"fmt"
	"path"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"time"

	"tornpage/internal/crash"
)

// runCheck calls the test's check on a copy of an image.
func runCheck(test *Test, img crash.Image) error {
	if test.CheckDir != nil {
		return checkDir(test, img)
	}
	fsys, acked := &FS{state: img.State.Clone(), real: test.WorkloadDir != nil}, slices.Clone(img.Acked)
	err := callCheck(test, func() error { return test.Check(fsys, acked) })
	if err == nil {
		img.Watched.Observe(fsys.DirFS())
	}
	return err
}

// callCheck turns a panic or a hang into an error. A check that hangs cannot be
// stopped, so its goroutine is leaked.
func callCheck(test *Test, check func() error) error {
	header, done := make(chan string, 1), make(chan error, 1)
	go func() {
		err := errors.New("the check called t.FailNow or runtime.Goexit; return an error instead")
		defer func() {
			if value := recover(); value != nil {
				var stack callStack
				err = fmt.Errorf("the check panicked: %v\nat %s", value, describeStack(stack[:runtime.Callers(1, stack[:])]))
			}
			done <- err
		}()
		var stack [32]byte
		goroutine, _, _ := strings.Cut(string(stack[:runtime.Stack(stack[:], false)]), "[")
		header <- goroutine + "["
		err = check()
	}()
	select {
	case err := <-done:
		return err
	case <-time.After(test.Timeout):
		dump := make([]byte, 4<<20)
		_, stack, _ := strings.Cut(string(dump[:runtime.Stack(dump, true)]), <-header)
		return fmt.Errorf("%w within %v (see Test.Timeout)\nat %s", crash.ErrHang, test.Timeout, describeDump(stack))
	}
}

var dumpFrame = regexp.MustCompile(`(?m)^(?:created by )?(\S.*)\n\t(.*:\d+)`)

// describeDump is describeStack for the first goroutine of a textual stack dump.
func describeDump(dump string) string {
	dump, _, _ = strings.Cut(dump, "\n\n")
	var places []string
	for _, frame := range dumpFrame.FindAllStringSubmatch(dump, -1) {
		if !isInternal(frame[1]) && len(places) < siteDepth {
			places = append(places, path.Base(frame[2]))
		}
	}
	return strings.Join(places, " < ")
}
