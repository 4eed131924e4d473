package driver

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"runtime"
	"runtime/debug"
	"strings"
	"time"

	"tornpage/experiments/harness/run"
	"tornpage/faults"
	"tornpage/sim"
	"tornpage/sim/trace"
)

// A task counts as blocked once stuckSamples samples in a row, with no seed
// finishing in between, find it waiting at the same place.
const (
	sampleEvery  = 500 * time.Millisecond
	stuckSamples = 4
)

const blockedAdvice = "Only one task runs at a time, so nothing can release it. " +
	"Use host.NewLatch instead of a mutex, Machine.NewCond instead of a channel or WaitGroup, and Machine.Sleep instead of time.Sleep."

// guard calls f, which runs the engine, and fails the test if f returns an error or
// a task blocks outside the simulator. A blocked task cannot be stopped and is leaked.
func (d *Driver) guard(f func() error) {
	d.t.Helper()
	started, done := make(chan string), make(chan error, 1)
	go func() {
		err := errors.New("a check or handler called t.FailNow or runtime.Goexit")
		defer func() { done <- err }()
		started <- parseGoroutine(string(debug.Stack())).id
		err = f()
	}()
	root, ticker := <-started, time.NewTicker(sampleEvery)
	defer ticker.Stop()
	if d.cfg.RealProcesses { // their seeds take long, and only the user's checks can block
		ticker.Reset(10 * sampleEvery)
	}
	var stuck goroutine
	for samples := 0; samples < stuckSamples; samples++ {
		select {
		case err := <-done:
			if d.cfg.Err != nil {
				err = cmp.Or(d.cfg.Err(), err)
			}
			if err != nil {
				d.t.Fatalf("simtest: %v", err)
			}
			return
		case <-ticker.C:
		}
		var g goroutine
		if !d.progressed.Swap(false) || d.cfg.ApplicationAdvice != "" {
			g = blockedTask(root)
		}
		if d.cfg.ApplicationAdvice != "" && strings.Contains(g.stack, taskFrame) && !strings.HasPrefix(g.state, "sync.") { // database/sql has brief locks
			stuck = g
			break
		}
		if g.id == "" || g != stuck {
			stuck, samples = g, 0
		}
	}
	d.t.Fatalf("simtest: a task blocks outside its machine (%s) at\n%s%s", stuck.state, userFrames(stuck.stack), cmp.Or(d.cfg.ApplicationAdvice, blockedAdvice))
}

// goroutine is one entry of a stack dump.
type goroutine struct{ id, parent, state, stack string }

var (
	goroutineHeader = regexp.MustCompile(`^goroutine (\d+) [^\[]*\[([^,\]]*)`)
	blockedState    = regexp.MustCompile(`^(sync\.|chan |select|sleep|IO wait)`)
	stackFrame      = regexp.MustCompile(`(?m)^(\S.*?)(?:\([^()]*\)| in goroutine \d+)\n\t(.*:\d+)`)
	internalFrame   = regexp.MustCompile(`^(created by )?(runtime|internal|sync|time|iter|tornpage/(sim|engine/host))[./]|` +
		`^tornpage/experiments(/simtest(/kvtest|/internal/driver)?|/scenario|/harness/(run|userrun|search)|/dbrun(/runner)?)?\.`)
)

func parseGoroutine(text string) (g goroutine) {
	header, stack, _ := strings.Cut(text, "\n")
	if m := goroutineHeader.FindStringSubmatch(header); m != nil {
		g = goroutine{id: m[1], state: m[2], stack: strings.TrimSpace(stack)}
		_, creator, _ := strings.Cut(stack, " in goroutine ")
		g.parent, _, _ = strings.Cut(creator, "\n")
	}
	return g
}

// blockedTask finds a task or handler that waits for something other than the
// simulator. Only descendants of goroutine root count: other tests may be running.
func blockedTask(root string) goroutine {
	var dump []byte
	for size := 1 << 20; len(dump) == cap(dump); size *= 4 {
		dump = make([]byte, size)
		dump = dump[:runtime.Stack(dump, true)]
	}
	parents := map[string]string{}
	var blocked []goroutine
	for text := range strings.SplitSeq(string(dump), "\n\n") {
		g := parseGoroutine(text)
		parents[g.id] = g.parent
		if blockedState.MatchString(g.state) && (strings.Contains(g.stack, taskFrame) || strings.Contains(g.stack, loopFrame)) {
			blocked = append(blocked, g)
		}
	}
	for _, g := range blocked {
		for id := g.id; id != ""; id = parents[id] {
			if id == root {
				return g
			}
		}
	}
	return goroutine{}
}

// Functions at the bottom of the stack of a task, and of a handler.
const (
	taskFrame = "tornpage/engine/host/coop.(*Loop).run"
	loopFrame = "tornpage/experiments/harness/run.Scenario."
)

// userFrames lists the innermost frames of a stack that belong to the engine under test.
func userFrames(stack string) string {
	var lines []string
	for _, m := range stackFrame.FindAllStringSubmatch(stack, -1) {
		if !internalFrame.MatchString(m[1]) && (len(lines) < 5 || strings.HasPrefix(m[1], "created by")) {
			lines = append(lines, fmt.Sprintf("  %s (%s)\n", m[1], m[2]))
		}
	}
	return strings.Join(lines, "")
}

// checkGoroutines runs a plan and fails the test if the engine uses its machine from
// a goroutine of its own. Unchecked, such a call crashes the test binary; checking
// every call is too slow for more than one run.
func (d *Driver) checkGoroutines(p faults.Plan) {
	d.t.Helper()
	found := make(chan string, 1)
	check := func() {
		if !InsideSimulator() {
			found <- string(debug.Stack())
			select {} // it must not go on into the simulator
		}
	}
	opt := run.Options{MaxEvents: 5_000, Trace: func(w *sim.World, e *trace.Event) {
		if e.N == 1 {
			w.CheckCalls(check)
		}
		if e.N&(e.N-1) == 0 {
			runtime.Gosched() // lets such a goroutine start
		}
	}}
	d.guard(func() error {
		_, err := d.sc.Run(p, opt)
		select {
		case stack := <-found:
			return fmt.Errorf("the engine uses its machine from a goroutine that the simulator does not schedule, at\n%s"+
				"Use Machine.Go instead of the go statement, and Machine.After instead of time.AfterFunc", userFrames(stack))
		case <-time.After(20 * time.Millisecond):
			return err
		}
	})
}

// InsideSimulator reports whether the caller is a task or runs on the event loop.
func InsideSimulator() bool {
	var callers [128]uintptr
	n := runtime.Callers(2, callers[:])
	for i := n - 1; i >= 0; i-- {
		name := runtime.FuncForPC(callers[i] - 1).Name()
		if strings.HasPrefix(name, "iter.Pull") || strings.HasPrefix(name, loopFrame) {
			return true
		}
	}
	return n == len(callers) // too deep to tell
}
