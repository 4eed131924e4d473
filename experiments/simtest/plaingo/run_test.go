//go:build linux && amd64 && !tornpage_guest

package plaingo

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"tornpage/faults"
)

func validScenario() Scenario {
	return Scenario{
		Servers: []Server{{Name: "db", Package: "."}},
		Put:     func(context.Context, string, string) error { return nil },
		Get:     func(context.Context, string) (string, error) { return "", nil },
	}
}

func TestInvalidScenarios(t *testing.T) {
	for want, change := range map[string]func(*Scenario){
		"needs Servers, Put and Get":   func(s *Scenario) { s.Get = nil },
		"choose between 2s and 30s":    func(s *Scenario) { s.RecoveryTime = time.Minute },
		`"db:1" is not a host name`:    func(s *Scenario) { s.Servers[0].Name = "db:1" },
		`"c1" is taken`:                func(s *Scenario) { s.Servers[0].Name = "c1" },
		`"db" is taken`:                func(s *Scenario) { s.Servers = append(s.Servers, s.Servers[0]) },
		"needs either Package or Main": func(s *Scenario) { s.Servers[0].Main = func() {} },
		"apply only to Package":        func(s *Scenario) { s.Servers[0] = Server{Name: "db", Main: func() {}, Args: []string{"-v"}} },
		"KnownFailures: error parsing": func(s *Scenario) { s.KnownFailures = []string{"(*WAL).Close"} },
		"fail-sync":                    func(s *Scenario) { s.SkipFaults = []string{"failsync"} },
	} {
		s := validScenario()
		change(&s)
		_, err := newSimulation(s)
		require.ErrorContains(t, err, want)
	}
}

func TestPlansAreStretched(t *testing.T) {
	x, err := newSimulation(validScenario())
	require.NoError(t, err)
	parse := func(params, steps string) faults.Plan {
		p, err := faults.Parse("plan", "tornpage plan 1\nscenario Test "+params+"\nseed 1\n"+steps)
		require.NoError(t, err)
		return p
	}
	require.Equal(t,
		faults.Print(parse("clients=6 think=10ms timeout=2s", "at 500ms for 100ms kill db\nat 5s quiet\n")),
		faults.Print(x.adaptPlan(parse("clients=32 think=2ms timeout=1s", "at 100ms for 20ms kill db\nat 1s quiet\n"))))
}

func TestDamagedValuesAreNoticed(t *testing.T) {
	for n := range uint64(50) {
		text := encodeValue(n)
		require.Equal(t, n, decodeValue("k", text))
		require.Panics(t, func() { decodeValue("k", text+"\x00") })
		if len(text) > 100 {
			require.Panics(t, func() { decodeValue("k", text[:100]) })
		}
	}
}
