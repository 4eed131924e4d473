package kvtest

import (
	"testing"
	"time"

	"tornpage/experiments/simtest/internal/driver"
	"tornpage/faults"
)

// Script is a fault schedule written by hand, for RunScript. At, AtMark and Wait say when
// the actions that follow them happen:
//
//	kvtest.At(100*time.Millisecond).Cut("primary", "backup").
//		AtMark("backup", "took-over").Crash("backup").For(20*time.Millisecond).
//		Wait(300*time.Millisecond).Heal()
//
// Every method returns a new Script, so several may share a beginning.
type Script driver.Script

// At begins a script at a simulated time.
func At(t time.Duration) Script { return Script{}.At(t) }

// AtMark begins a script when a process first reaches a mark.
func AtMark(process, mark string) Script { return Script{}.AtMark(process, mark) }

// At makes the next actions happen at a time since the start of the run.
func (s Script) At(t time.Duration) Script {
	return Script(driver.Script(s).When(faults.At(t)))
}

// AtMark makes the next actions happen when a process first calls Machine.Mark with this
// name, whatever the script has done by then. Every process also has the marks io.write,
// io.sync and io.rename.
func (s Script) AtMark(process, mark string) Script {
	return Script(driver.Script(s).When(faults.OnMark(1, mark, process)))
}

// Occurrence changes the preceding AtMark to the n-th time, counted over all boots.
func (s Script) Occurrence(n int) Script {
	return Script(driver.Script(s).Occurrence(n))
}

// Wait makes the next actions happen d later than the preceding ones.
func (s Script) Wait(d time.Duration) Script {
	return Script(driver.Script(s).Wait(d))
}

// Do adds any action of package faults.
func (s Script) Do(a faults.Action) Script {
	return Script(driver.Script(s).Do(a))
}

// Cut partitions two processes from each other.
func (s Script) Cut(a, b string) Script {
	return s.Do(faults.Cut{Ends: faults.Ends{From: faults.End{Name: a}, To: faults.End{Name: b}, Both: true}})
}

// Crash cuts the power of a process's machine, which loses unsynced writes.
func (s Script) Crash(process string) Script { return s.Do(faults.PowerOff{Machine: process}) }

// Kill ends a process. Its unsynced writes survive in the operating system's cache.
func (s Script) Kill(process string) Script { return s.Do(faults.Kill{Host: process}) }

// Pause stops a process from running. Its messages wait.
func (s Script) Pause(process string) Script { return s.Do(faults.Pause{Host: process}) }

// Operate runs an operator action on a server. Only scenarios of package plaingo have these.
func (s Script) Operate(action, server string) Script {
	return s.Do(faults.Operator{Name: action, Host: server})
}

// For undoes the preceding action after d. Otherwise it lasts until Heal.
func (s Script) For(d time.Duration) Script {
	return Script(driver.Script(s).For(d))
}

// Heal ends all faults and restarts what is down; no later action happens. A script
// without it heals a second after the times and delays it names.
func (s Script) Heal() Script { return s.Do(faults.Quiet{}) }

// Set fixes a setting that seeds would vary, such as clients or one of Scenario.Settings.
func (s Script) Set(key, value string) Script {
	return Script(driver.Script(s).Set(key, value))
}

// Plan returns the plan that RunScript runs for a seed. faults.Print gives its text.
func (s Script) Plan(t testing.TB, scenario Scenario, seed uint64) faults.Plan {
	t.Helper()
	return newDriver(t, scenario).ScriptPlan(driver.Script(s), seed)
}

// RunScript is Run with the faults of a script. Seeds still vary the operations, the
// schedule and the sectors that survive. It also fails if a step never takes effect.
func RunScript(t testing.TB, s Scenario, script Script) {
	t.Helper()
	newDriver(t, s).RunScript(driver.Script(script))
}
