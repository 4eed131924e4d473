// Package simtest runs seeds of a storage design from a Go test. It links every design and the
// SQL layer. To test an engine of your own, import kvtest instead, which documents the flags.
package simtest

import (
	"testing"

	"tornpage/experiments"
	"tornpage/experiments/simtest/internal/driver"
)

// Builtin runs seeds of a scenario of this project, such as local/register.
func Builtin(t testing.TB, name string) {
	t.Helper()
	sc, err := experiments.Find(name)
	if err != nil {
		t.Fatalf("simtest: %v", err)
	}
	driver.New(t, driver.Config{Scenario: sc.Harness(), Deterministic: true}).Run()
}
