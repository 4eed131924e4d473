package run

import (
	"fmt"
	"slices"
	"time"

	"tornpage/checkers"
	"tornpage/internal/format"
)

// A server that loops can take minutes of real time to reach a limit of simulated time. So a checked
// run has two limits on its events: one for the whole run, and a far lower one for each stretch of
// it in which no operation succeeds. A third limit is on the memory of its unread
// messages. An overrun of any of them breaks the check "events".

// defaultMaxEvents is the limit for a whole run of up to a minute.
func defaultMaxEvents(ops int) uint64 { return max(20_000_000, uint64(ops)*20_000) }

// maxBufferedBytes is the limit of sim.World.BufferedBytes. The simulator bounds each queue,
// but not their number: a process may dial a new connection for every message that is never read.
const maxBufferedBytes = 256 << 20

// overrunWatch stops a run that buffers too much, or spends too many events without a successful operation or a step of its audit.
type overrunWatch struct {
	x           *Checked
	setupEvents uint64 // before the first operation. They show how large the workload's own data is.
	work        int    // successful operations and steps of the audit
	idleSince   uint64 // the event at which work was last seen to grow
}

// overrunPoll is how many events pass between two looks at the run.
const overrunPoll = 50_000

func (w *overrunWatch) poll() {
	x := w.x
	ops, event := x.Recorder.History.Ops, x.World.Event()
	x.World.OnEvent(event+overrunPoll, w.poll)

	if x.World.BufferedBytes() > maxBufferedBytes {
		x.isOutOfMemory = true
		x.World.LimitEvents(event - 1)
	}

	if len(ops) == 0 {
		w.setupEvents, w.idleSince = event, event
		return
	}

	outcomes := OutcomesOf(&x.Recorder.History)
	if work := int(outcomes.Committed) + x.System.AuditSteps(); work > w.work {
		w.work, w.idleSince = work, event
	}

	// Clients that are refused at once can retry very often, and the time limits end that soon enough.
	const eventsPerRetry = 200
	if event-w.idleSince > w.limit()+eventsPerRetry*(outcomes.Aborted+outcomes.Unknown) {
		x.World.LimitEvents(event - 1)
	}
}

// limit is the number of events that the plan allows for a stretch without success.
func (w *overrunWatch) limit() uint64 {
	const perServer, perServerSecond, perKey, setups = 400_000, 50_000, 50, 10

	x := w.x
	servers := len(slices.DeleteFunc(slices.Clone(x.World.Processes()), func(p string) bool { return !IsServer(p) }))
	length := x.QuietAt + x.Timers + x.Settings.Think + x.slowness.Excused(0, x.World.Now())
	outage := perServer + perServerSecond*uint64(length/time.Second)
	scan := perKey*uint64(x.Settings.Keys) + setups*w.setupEvents
	return uint64(max(servers, 1))*outage + scan
}

// overrunVerdict is the verdict of a run that was stopped at a limit of events.
func (r *Result) overrunVerdict() checkers.Verdict {
	v := checkers.Verdict{Check: "events", Result: checkers.Broken}
	v.What = fmt.Sprintf("the run was stopped at its limit of events, after %s; a process may be looping", format.Count(r.Events))
	if r.OutOfMemory {
		v.What = fmt.Sprintf("the run was stopped at its limit of memory, with over %s in unread messages; a process may send without waiting for replies",
			format.Bytes(maxBufferedBytes))
	}
	if r.TooSlow { // its settings may be the cause
		v.Result = checkers.Undecided
	}
	return v
}
