//go:build linux && amd64 && tornpage_guest

package plaingo

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"tornpage/experiments/simtest/plaingo/internal/wire"
)

// run turns this copy of the test binary into a server or a client, if this is the call that
// started it. This version of the package does not import the simulator, which keeps the build small.
func run(t testing.TB, s Scenario, _ *string) {
	var test, server, env string
	var call int
	if _, err := fmt.Sscanf(os.Getenv(roleVariable), roleFormat, &test, &call, &server, &env); err != nil || t.Name() != test || countCall(t) != call {
		return
	}
	os.Clearenv()
	for _, variable := range slices.Backward(strings.Split(env, "\x00")) { // the first of a name counts
		name, value, _ := strings.Cut(variable, "=")
		os.Setenv(name, value)
	}
	control := os.NewFile(wire.ControlFD, "control")
	fmt.Fprint(control, readyLine)
	main := func() { serveRequests(s, control) }
	for _, candidate := range s.Servers {
		if candidate.Name == server {
			control.Close()
			main = candidate.Main
		}
	}
	go func() { // so that package testing does not intercept a panic
		main()
		os.Exit(0)
	}()
	select {}
}

func serveRequests(s Scenario, control *os.File) {
	for requests := bufio.NewReader(control); ; {
		var operation, key, value string
		var timeout time.Duration
		_, err := fmt.Fscanf(requests, requestFormat, &operation, &timeout, &key, &value)
		if err != nil {
			panic(err)
		}
		ctx, cancel := context.WithTimeout(context.Background(), timeout)
		if operation == operationGet {
			value, err = s.Get(ctx, key)
		} else {
			value, err = "", s.Put(ctx, key, value)
		}
		cancel()
		outcome := outcomeUnknown
		switch {
		case err == nil:
			outcome = outcomeOK
		case errors.Is(err, ErrAborted):
			outcome = outcomeAborted
		case errors.Is(err, syscall.ECONNREFUSED):
			outcome = outcomeRefused
		}
		if err != nil {
			value = err.Error()
		}
		fmt.Fprintf(control, answerFormat, outcome, value)
	}
}
