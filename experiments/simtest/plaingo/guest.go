//go:build linux && (amd64 || arm64) && tornpage_guest

package plaingo

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"tornpage/experiments/simtest/plaingo/internal/call"
	"tornpage/experiments/simtest/plaingo/internal/wire"
)

// RunScript takes any script here, because its type would link the simulator into every client.
func RunScript[Script any](t testing.TB, s Scenario, _ Script) { runTest(t, s, nil) }

func survey(t testing.TB, s Scenario, _ time.Duration, _ []string) SurveyResult {
	runTest(t, s, nil)
	return SurveyResult{}
}

// run turns this copy of the test binary into a server or a client, if this is the call that
// started it. This version of the package does not import the simulator, which keeps the build small.
func runTest(t testing.TB, s Scenario, _ *string) {
	var test, program, env string
	var number int
	_, err := fmt.Sscanf(os.Getenv(roleVariable), roleFormat, &test, &number, &program, &env)
	if err != nil || t.Name() != test || countCall(t) != number {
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
	if s.Open != nil {
		main = func() { serveLibrary(s, control) }
	}
	for _, candidate := range s.serverPrograms() {
		if candidate.Name == program {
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

func must(err error) {
	if err != nil {
		panic(err)
	}
}

func serveRequests(s Scenario, control *os.File) {
	requests, responses := json.NewDecoder(control), json.NewEncoder(control)
	var commands sync.Mutex // an action may use its Operator from several goroutines
	operator := &Operator{command: func(c call.Command, m call.Message) {
		commands.Lock()
		defer commands.Unlock()
		must(responses.Encode(call.Response{Command: c, Message: m}))
		must(requests.Decode(&call.Request{}))
	}}
	methods := s.methods(operator)
	for {
		var request call.Request
		must(requests.Decode(&request))
		must(responses.Encode(methods.serve(request)))
	}
}

// serveLibrary opens the library, and runs each request in a goroutine of its own. The number before a request also precedes its response.
func serveLibrary(s Scenario, control *os.File) {
	terminated := make(chan os.Signal, 1)
	if s.Close != nil {
		signal.Notify(terminated, syscall.SIGTERM)
	}
	exitOnError("Open", s.Open())
	fmt.Fprintln(control, "opened")

	var inUse sync.RWMutex
	go func() {
		<-terminated
		inUse.Lock()
		exitOnError("Close", s.Close())
		os.Exit(0)
	}()

	var acting sync.Mutex // the operator repeats an action that has timed out, although it may still run
	operator := &Operator{command: func(call.Command, call.Message) {
		panic("with Open, an action runs in the library's process, and cannot use its Operator")
	}}
	requests, methods := json.NewDecoder(control), s.methods(operator)
	for {
		var number int
		var request call.Request
		must(errors.Join(requests.Decode(&number), requests.Decode(&request)))
		inUse.RLock()
		go func() {
			defer inUse.RUnlock()
			if strings.HasPrefix(request.Method, call.Action("")) {
				acting.Lock()
				defer acting.Unlock()
			}
			response, _ := json.Marshal(methods.serve(request)) // a Response has only strings, numbers and valid JSON
			fmt.Fprintf(control, "%d %s\n", number, response)
		}()
	}
}

func exitOnError(function string, err error) {
	if err != nil {
		fmt.Fprintf(os.Stderr, "%s: %s\n", function, strings.ReplaceAll(err.Error(), "\n", "; ")) // an exit message is one line
		os.Exit(1)
	}
}

func (m methods) serve(request call.Request) call.Response {
	ctx, cancel := context.WithTimeout(context.Background(), request.Timeout)
	defer cancel()
	return responseOf(m[request.Method](ctx, request.Message))
}

func responseOf(result call.Message, err error) call.Response {
	outcome := call.Unknown
	switch {
	case err == nil:
		return call.Response{Outcome: call.OK, Message: result}
	case errors.Is(err, ErrAborted):
		outcome = call.Aborted
	case errors.Is(err, syscall.ECONNREFUSED):
		outcome = call.Refused
	case errors.Is(err, errors.ErrUnsupported):
		outcome = call.Unsupported
	}
	return call.Response{Outcome: outcome, Error: err.Error()}
}
