//go:build linux && (amd64 || arm64)

package plaingo

import (
	"sync"
	"testing"
)

// roleVariable tells a copy of the test binary what to become. Its value has roleFormat: the
// test's name, the number of the call of Run in that test, the name of a program, and the
// environment variables to have from then on, separated by zero bytes.
const (
	roleVariable = "TORNPAGE_ROLE"
	roleFormat   = "%q %d %q %q"
)

// readyLine is what such a copy writes to wire.ControlFD when it has reached its call of Run.
// A client then exchanges the messages of package call.
const readyLine = "ready\n"

// clientProgram is the name of the program that calls the scenario's functions.
const clientProgram = ""

// upgradeOf returns the name of a server's second program. The first has the server's own name.
func upgradeOf(server string) string { return server + " upgraded" }

// serverPrograms returns the programs of all servers, each with its name in Name.
func (s Scenario) serverPrograms() (all []Server) {
	for _, server := range s.Servers {
		all = append(all, server)
		if server.Upgrade != nil {
			upgrade := *server.Upgrade
			upgrade.Name = upgradeOf(server.Name)
			all = append(all, upgrade)
		}
	}
	return all
}

var calls struct {
	sync.Mutex
	count map[testing.TB]int
}

// countCall returns how often the test has called Run, RunScript, ExpectFailure or Survey, including this call.
func countCall(t testing.TB) int {
	calls.Lock()
	defer calls.Unlock()
	if calls.count == nil {
		calls.count = map[testing.TB]int{}
	}
	calls.count[t]++
	return calls.count[t]
}
