//go:build linux && amd64

package plaingo

import (
	"sync"
	"testing"
)

// roleVariable tells a copy of the test binary what to become. Its value has roleFormat: the
// test's name, the number of the call of Run in that test, the server's name or "" for a client,
// and the environment variables to have from then on, separated by zero bytes.
const (
	roleVariable = "TORNPAGE_ROLE"
	roleFormat   = "%q %d %q %q"
)

// The lines that travel on wire.ControlFD. The process announces that it has reached its call of
// Run. A client then reads requests (operation, timeout, key, value) and answers each (outcome, value or error).
const (
	readyLine     = "ready\n"
	requestFormat = "%s %d %q %q\n"
	answerFormat  = "%s %q\n"

	operationGet = "get"
	operationPut = "put"

	outcomeOK      = "ok"
	outcomeAborted = "aborted"
	outcomeRefused = "refused" // a connection was refused
	outcomeUnknown = "unknown"
)

var calls struct {
	sync.Mutex
	count map[testing.TB]int
}

// countCall returns how often the test has called Run or ExpectFailure, including this call.
func countCall(t testing.TB) int {
	calls.Lock()
	defer calls.Unlock()
	if calls.count == nil {
		calls.count = map[testing.TB]int{}
	}
	calls.count[t]++
	return calls.count[t]
}
