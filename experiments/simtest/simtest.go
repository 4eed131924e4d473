// Package simtest runs seeds of a storage design from a Go test:
//
//	func TestTornPage(t *testing.T) {
//		simtest.Builtin(t, "local/register",
//			simtest.Set("full_page_writes", "off"),
//			simtest.Faults("at 100ms for 10ms power-off db-m"),
//			simtest.Expect("pages"))
//	}
//
// A failure is shrunk, explained, and saved in testdata/tornpage, from where it runs first the next time.
// The manual is docs/testing.md. Package kvtest lists the flags.
//
// This package links every design and the SQL layer. To test an engine of your own, import kvtest instead.
package simtest

import (
	"testing"

	"tornpage/experiments"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/simtest/internal/driver"
	"tornpage/faults"
)

// Builtin runs seeds of a scenario of this project, such as local/register.
// Without options, each seed draws its own settings and faults, as in a hunt.
func Builtin(t testing.TB, name string, options ...Option) {
	t.Helper()
	sc, err := experiments.Find(name)
	if err != nil {
		t.Fatalf("simtest: %v", err)
	}
	driver.RunDesign(t, driver.Config{Scenario: sc.Harness(), Composed: sc, Deterministic: true, Shell: openShell}, options)
}

// RunScenario is Builtin for a scenario that experiments.Compose made, such as your own design under a built-in workload.
// Some seeds run twice, to verify that the design is deterministic.
func RunScenario(t testing.TB, sc experiments.Scenario, options ...Option) {
	t.Helper()
	driver.RunDesign(t, driver.Config{Scenario: sc.Harness(), Composed: sc, Shell: openShell}, options)
}

// Option changes what a test runs or demands. All but App can be given several times.
type Option func(*driver.Choices)

// Set fixes a setting in every seed. It takes the names and values of the flag --set, which "tornpage list SCENARIO" shows.
func Set(key, value string) Option {
	return func(c *driver.Choices) { c.Settings = append(c.Settings, faults.KV{Key: key, Value: value}) }
}

// Faults replaces the generated faults with the steps of a plan, one in each line or argument. As in a written
// plan, the settings then have their defaults, and the clients work until the last step has ended.
// Seeds still vary the operations, the schedule and the sectors that survive a crash.
//
// The test fails if a step takes effect in no seed. Faults without arguments leaves only the power cut that ends every run.
func Faults(steps ...string) Option {
	return func(c *driver.Choices) { c.Steps, c.HasSteps = append(c.Steps, steps...), true }
}

// Expect makes the test pass only if some seed breaks the named check. It tries up to 200 seeds.
// Other built-in checks may fail too, and no plan is saved.
func Expect(check string) Option {
	return func(c *driver.Choices) { c.Expected = append(c.Expected, check) }
}

// Check adds a condition on every run. An error breaks the check named "condition".
// It is also called for the runs that shrink and explain a failure, but never concurrently.
func Check(condition func(Result) error) Option {
	judge := func(m *run.Traced) error { return condition(resultOf(m)) }
	return func(c *driver.Choices) { c.Conditions = append(c.Conditions, judge) }
}
