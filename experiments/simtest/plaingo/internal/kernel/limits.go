//go:build linux && (amd64 || arm64)

package kernel

import (
	"fmt"
	"hash/maphash"
	"strconv"
	"strings"
	"time"

	"tornpage/engine/host"
	"tornpage/experiments/simtest/plaingo/internal/wire"
)

// A process that exceeds a limit on real time or memory is stopped, and the run fails with
// the goroutine that was busy. When that happens depends on the real machine. So that the
// plan still replays, the Monitor remembers the turn and stops later runs there too.
const (
	// loopLimit is the CPU time that a process may use in one turn or in one simulated second,
	// and the real time for which it may sleep in a turn.
	loopLimit = 10 * time.Second
	// loopsPerBoot times loopLimit is the CPU time that a process may use in all.
	loopsPerBoot = 12
	// sampleInterval is the real time between two checks of the limits.
	sampleInterval = 100 * time.Millisecond
)

// limits are those of one process. Zero turns all off.
type limits struct {
	cpu    time.Duration
	memory int64 // bytes
}

// stall is how a process exceeded a limit.
type stall struct {
	message string // with the goroutine and its stack
	output  string // what the process printed in its last turn
}

// usage tracks a process between turns.
type usage struct {
	limits
	firstTurn, history uint64 // hashes of the input of the first turn, and of all turns
	sampled            time.Time
	secondStart        time.Duration // simulated time at which the current second began
	secondCPU          time.Duration // CPU time used before that
	memoryCPU          time.Duration // CPU time at the last check of memory
	notedCPU           time.Duration // its share of Monitor.RunningCPU
}

var historySeed = maphash.MakeSeed()

// runChild lets the real process take its turn. It returns a stall instead if the process exceeds a limit.
func (p *Process) runChild() *stall {
	u, input := &p.usage, p.child.input
	u.history = host.Mix(u.history) ^ maphash.Bytes(historySeed, input[8:8+input.Size()])
	if u.firstTurn == 0 {
		u.history ^= uint64(p.Executable.Fd())
		u.firstTurn, u.secondStart, u.sampled = u.history, p.m.Now(), time.Now()
		u.limits = p.Monitor.limitsFor(u.firstTurn)
	}
	if s := p.Monitor.stallAt(u.history); s != nil {
		return s
	}
	s := &stall{}
	if reason := p.exceededLimit(); reason != "" {
		s.message = reason + p.blame(p.dumpStacks(), false)
	} else if reason := p.child.turn(u.limits); reason != "" {
		s.message = reason + p.blame(p.child.runtimeOutput(), true)
		for r := range p.child.output.All {
			if r.Kind == wire.Output {
				s.output += string(r.Data)
			}
			if len(s.output) > longestLine {
				break
			}
		}
	} else {
		return nil
	}
	p.Monitor.rememberStall(u.firstTurn, u.history, s)
	return s
}

// exceededLimit checks the limits that span turns. It returns the reason to stop the process, or "".
func (p *Process) exceededLimit() string {
	u := &p.usage
	if u.cpu == 0 || time.Since(u.sampled) < sampleInterval {
		return ""
	}
	u.sampled = time.Now()
	cpu := p.child.cpuTime()
	p.noteCPU(cpu)
	if now := p.m.Now(); now-u.secondStart >= time.Second {
		u.secondStart, u.secondCPU = now, cpu
	}
	const advice = "A loop that retries or polls needs a pause."
	switch {
	case cpu-u.secondCPU > u.cpu:
		return fmt.Sprintf("busy loop: used more than %v of CPU time in one simulated second. %s", u.cpu, advice)
	case cpu > loopsPerBoot*u.cpu:
		return fmt.Sprintf("busy loop: used more than %v of CPU time since it started. %s", loopsPerBoot*u.cpu, advice)
	case p.fs.StoredBytes() > u.memory:
		return fmt.Sprintf("runaway disk use: its files hold more than %d MiB, and the simulator keeps them in memory.", u.memory>>20)
	case cpu-u.memoryCPU < sampleInterval/2: // reading /proc is slow, and memory grows only while a process runs
		return ""
	}
	u.memoryCPU = cpu
	return p.child.exceededMemory(u.memory)
}

// dumpStacks returns the stacks of all goroutines, and ends the real process.
func (p *Process) dumpStacks() string {
	p.child.input.Add(wire.Header{Kind: wire.Dump})
	p.child.turn(limits{cpu: p.usage.cpu})
	for r := range p.child.output.All {
		if r.Kind == wire.Stacks {
			return string(r.Data)
		}
	}
	return ""
}

// blame names the goroutine of a stack dump that was running, or else the one that was resumed most often lately.
func (p *Process) blame(dump string, running bool) string {
	status, resumed := p.child.recent, map[string]int{}
	for _, id := range status.Recent {
		resumed[strconv.FormatUint(id, 10)]++
	}
	if running {
		resumed[strconv.FormatUint(status.Recent[status.Count%uint64(len(status.Recent))], 10)] += len(status.Recent)
	}
	var busiest goroutine
	for _, g := range parseStacks(dump) {
		if resumed[g.id] > resumed[busiest.id] {
			busiest = g
		}
	}
	if busiest.id == "" { // short-lived goroutines take turns
		return "\nIts goroutines:\n" + summarize(dump)
	}
	trace := busiest.trace(12, true)
	if trace == "" {
		trace = busiest.trace(12, false)
	}
	return fmt.Sprintf("\ngoroutine %s\n%s", busiest.id, trace)
}

func (p *Process) endByStall(s *stall) {
	for line := range strings.Lines(s.output) {
		p.m.Logf("%s", strings.TrimRight(line, "\r\n"))
	}
	p.exit = p.newExit(Crashed, "%s", s.message)
	p.exit.OverLimit = true
}

// A program that retries a failing disk call without a pause would make millions of calls in
// a simulated second. After a burst of failures, each further one therefore takes simulated
// time, as it may on a real disk that fails.
const (
	failureBurst        = 100
	failureInterval     = 10 * time.Millisecond
	longestFailureDelay = 100 * time.Millisecond
)

// delayFailure holds back the answer to a call that has failed because of the disk.
func (p *Process) delayFailure() {
	now := p.m.Now() + uptime
	p.nextFailure = min(max(p.nextFailure, now-failureBurst*failureInterval)+failureInterval, now+longestFailureDelay)
	if p.nextFailure <= now {
		return
	}
	if !p.delaysFailures {
		p.delaysFailures = true
		p.m.Logf("retry storm: more than %d disk calls have failed within a short time, so further failures take %v each",
			failureBurst, failureInterval)
	}
	p.m.Sleep(p.nextFailure - now)
}
