//go:build linux && (amd64 || arm64)

package plaingo_test

import (
	"testing"

	"tornpage/experiments/simtest/plaingo"
	"tornpage/internal/testtier"
)

func TestDelayPackagesMustMatchAServer(t *testing.T) {
	// Only the test binary imports this library.
	const library = "github.com/anishathalye/porcupine"
	s := racyCounter()
	s.DelayPackages = []string{library}
	replay(t, s, "ops=2", `DelayPackages: "`+library+`" matches no package that a server imports`)

	s.Servers[0].Upgrade = &plaingo.Server{Main: func() {}}
	s.DelayPackages = []string{library, "net/http"}
	replay(t, s, "ops=2", `DelayPackages: "net/http" cannot be delayed`)
}

func TestDelayPackagesMustCompile(t *testing.T) {
	testtier.FullOnly(t)
	s := scenario(plaingo.Server{Package: "./testdata/nameclash"})
	s.DelayPackages = []string{"tornpage/experiments/simtest/plaingo/testdata/nameclash"}
	requireOutput(t, s, `(?s)cannot add delays to the servers.*already declared`)
}
