package crashtest

import (
	"cmp"
	"errors"
	"flag"
	"fmt"
	"os"
	"strings"
	"time"

	"tornpage/internal/crash"
)

// controlsFunction is the function in workloadVariable of a copy of the test process that checks controls.
const controlsFunction = "Controls"

// runControls gives a check that has passed the search images that it must reject. The check runs
// in a copy of the test process, because it may reject one by t.Error, log.Fatal or a hang.
// searchTime is how long the test has taken since its call of Run.
func (s *session) runControls(r *crash.Recording, searchTime time.Duration) {
	s.t.Helper()
	const maxImages = 50

	check, startErr := s.check, error(nil)
	if !s.Subprocess {
		c := &child{t: s.t, variable: workloadVariable + "=" + s.id + " " + controlsFunction, flags: userFlags(),
			startTimeout: s.Timeout + 2*searchTime}
		defer c.stop()
		check = func(img crash.Image) error {
			err := startErr
			if err == nil {
				err = c.check(img)
			}
			if errors.Is(err, errCannotStart) {
				startErr = err
			}
			return err
		}
	}

	// A copy that rejects everything would seem to pass every control.
	var controls []crash.Control
	err := check(r.Final())
	if err == nil {
		controls = r.Controls(crash.Promises{AtomicOnly: s.AtomicOnly}, crash.Model(s.Model), min(s.MaxImages, maxImages), s.Seed, check)
	} else if startErr == nil {
		err = fmt.Errorf("in a copy of the test process, the check fails on the undamaged files: %w", err)
	}
	if err = cmp.Or(startErr, err); err != nil {
		s.warnBlind("the controls did not run: " + err.Error())
		return
	}

	for _, c := range controls {
		if c.IsGap {
			s.warnBlind("coverage is incomplete: " + c.Text)
		} else {
			s.t.Logf("control: %s", c.Text)
		}
	}
	if gaps := crash.Gaps(controls, "AtomicOnly"); len(gaps) > 0 {
		s.t.Error("crashtest: " + gaps.String())
	}
}

// userFlags returns the flags that can decide whether a test reaches its call of Run.
func userFlags() (args []string) {
	flag.Visit(func(f *flag.Flag) {
		if f.Name == "test.short" || !strings.HasPrefix(f.Name, "test.") {
			args = append(args, "-"+f.Name+"="+f.Value.String())
		}
	})
	return args
}

// serveControls is the main function of the copy that runControls starts. It returns only an error.
func (s *session) serveControls() (err error) {
	// The check may use variables that these functions set.
	if s.WorkloadDir != nil {
		_, err = setUp(&s.Test)
	} else {
		_, err = recordOnFS(&s.Test, nil)
	}
	if err != nil {
		return err
	}

	hadFailed := s.t.Failed()
	serveChecks(func(img crash.Image) error {
		err := runCheck(&s.Test, img)
		if s.t.Failed() && !hadFailed {
			os.Exit(1) // a test stays failed, so the next image needs a new process
		}
		return err
	})
	return nil
}
