//go:build linux && (amd64 || arm64)

package kernel

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"syscall"
	"time"
)

// Delays hold goroutines between statements, in a program that has the points of instrument.DelaySource.
// The program decides when to ask for one; see package simdelay in overlay/_std/delay. Times count from the start of the run.
type Delays struct {
	// The program asks at random from Start on, for about Rate delays in every Longest. With a Longest of 0 it does not.
	Start, Longest time.Duration
	Rate           int
	// Planned has, for each place, the times from which the next pass asks, in order.
	Planned map[string][]time.Duration

	// Hold blocks while the goroutine waits. If it returns false, the process asks for no further delay.
	Hold func(*HeldGoroutine) (more bool)
	// Watched fills in Calls and Meanwhile. It moves the rest of the run by less than a microsecond.
	Watched bool
}

// HeldGoroutine is one goroutine that waits before a statement.
type HeldGoroutine struct {
	Place string
	// Reached is when the goroutine got there, and Previous when any did before, which is negative if none did.
	Reached, Previous time.Duration

	Calls     []string // of the goroutine, as OwnCalls returns them
	Meanwhile []Pass   // of the other goroutines
}

// Pass is the last time that a statement ran while a goroutine was held.
type Pass struct {
	Place, Function string
	At              time.Duration
}

// Package simdelay repeats these names.
const (
	randomDelaysVariable  = "TORNPAGE_DELAYS"         // seed, start, longest delay and rate
	plannedDelaysVariable = "TORNPAGE_DELAY_AT_"      // followed by a place; its times
	watchDelaysVariable   = "TORNPAGE_DELAYS_WATCHED" // 1 or absent

	// delayDevice begins the path of an access(2) call that is a request: "hold PLACE REACHED PREVIOUS",
	// or after that "ran PLACE REACHED" with a line "PLACE TIME FUNCTION" for each Pass.
	delayDevice = "/dev/delay "
)

// delayVariables returns the environment that tells the program when to ask.
func (p *Process) delayVariables() (env []string) {
	d := p.Delays
	if d.Longest > 0 {
		random := p.m.Rand("statements", uint64(p.m.Now()))
		env = append(env, fmt.Sprintf("%s=%d %d %d %d", randomDelaysVariable, random.Uint64()>>1, d.Start+uptime, d.Longest, d.Rate))
	}
	for _, place := range slices.Sorted(maps.Keys(d.Planned)) {
		variable := plannedDelaysVariable + place + "="
		for _, t := range d.Planned[place] {
			variable += fmt.Sprintf(" %d", t+uptime)
		}
		env = append(env, variable)
	}
	if d.Watched {
		env = append(env, watchDelaysVariable+"=1")
	}
	return env
}

// delayRequest returns the text of a system call that is a request about a delay.
func (p *Process) delayRequest(args [7]int64, data []byte) (text string, ok bool) {
	if p.Delays.Hold == nil || args[0] != syscall.SYS_FACCESSAT {
		return "", false
	}
	return strings.CutPrefix(strings.TrimSuffix(string(data), "\x00"), delayDevice)
}

// answerDelay returns the result of the system call that has made a request. It blocks meanwhile.
func (p *Process) answerDelay(text, caller string) (result int64) {
	lines := strings.Split(text, "\n")
	var verb string
	var d HeldGoroutine
	_, _ = fmt.Sscan(lines[0], &verb, &d.Place, &d.Reached, &d.Previous) // "ran" has no fourth field
	d.Reached, d.Previous = d.Reached-uptime, d.Previous-uptime
	if verb == "ran" {
		p.notePasses(d, lines[1:])
		return 0
	}

	if p.Delays.Watched {
		d.Calls = OwnCalls(caller)
		p.watchedDelays = append(p.watchedDelays, &d)
	}
	if !p.Delays.Hold(&d) {
		return -int64(syscall.ENOENT)
	}
	return 0
}

// notePasses adds what has run meanwhile to the delay that has just ended.
func (p *Process) notePasses(ended HeldGoroutine, lines []string) {
	for _, d := range p.watchedDelays {
		if d.Place != ended.Place || d.Reached != ended.Reached {
			continue
		}
		for _, line := range lines {
			var pass Pass
			_, _ = fmt.Sscan(line, &pass.Place, &pass.At, &pass.Function)
			pass.At -= uptime
			d.Meanwhile = append(d.Meanwhile, pass)
		}
	}
}
