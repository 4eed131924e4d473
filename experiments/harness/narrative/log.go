package narrative

import (
	"sort"
	"time"

	"tornpage/engine/page"
	"tornpage/experiments/harness/pagehistory"
	"tornpage/sim"
	"tornpage/sim/trace"
)

// attempt is a time during which a client could not connect.
type attempt struct {
	client    string
	toReplica bool
	span
}

// reachedMark is one visit of a mark that has a meaning.
type reachedMark struct {
	MarkMeaning
	event   int64
	at      time.Duration
	process string
}

// Log adds to a Record the details that only statements need, and that hunts do without. It changes nothing in the run.
// The runner calls See for every event, and Close before Record.Finish. The other methods accept a nil Log.
type Log struct {
	record   *Record
	world    *sim.World
	meanings map[uint64]MarkMeaning // by sim.MarkKey

	clock       []Instant
	unreachable []attempt
	marks       []reachedMark // about gaps in logs
	waits       []reachedMark
	unpromoted  []reachedMark // why a standby did not take over
	fetched     []fetchedRecords
	pages       *pagehistory.History
	actions     []reachedMark

	isClient       func(process string) bool
	received       map[string][]time.Duration // by client: when messages arrived
	expectedAborts map[int][]time.Duration    // by worker
	refusals       map[refusal]string
	sleeps         map[int][]span // by worker
	sessionWaits   map[SessionWait][]span
	keptFor        map[string]func() string // by process
}

// SessionWait is what a session of a server was waiting for: a lock if it has a Holder, and otherwise a Resource.
type SessionWait struct {
	Process string
	// Resource completes "waited for": "the WAL disk", "a write quorum".
	Resource string
	// Statement waits for a lock that Holder has, or is ahead in the queue for. Event is its wait event.
	Statement, Holder, Event string
}

// refusal identifies an operation by its worker and its end.
type refusal struct {
	worker int
	at     time.Duration
}

// fetchedRecords are WAL records that a server lacked until it caught up.
type fetchedRecords struct {
	at      time.Duration
	process string
	ends    []page.LSN
}

// NewLog returns the log of a world that has not run yet. Without a history to fill, it follows only torn pages.
func NewLog(r *Record, pages *pagehistory.History, isClient func(string) bool) *Log {
	if pages == nil {
		pages = &pagehistory.History{TearsOnly: true}
	}
	pages.Attach(r.world, r.PageAt)

	l := &Log{record: r, world: r.world, pages: pages, isClient: isClient, meanings: map[uint64]MarkMeaning{}}
	l.received, l.expectedAborts, l.refusals = map[string][]time.Duration{}, map[int][]time.Duration{}, map[refusal]string{}
	l.sleeps, l.sessionWaits, l.keptFor = map[int][]span{}, map[SessionWait][]span{}, map[string]func() string{}
	for name, meaning := range r.Marks {
		l.meanings[sim.MarkKey(name)] = meaning
	}
	return l
}

// See records one event of the trace.
func (l *Log) See(e *trace.Event) {
	l.pages.See(e)
	switch e.Kind {
	case trace.Deliver:
		if process := l.world.ProcessOf(e.Who); l.isClient(process) {
			l.received[process] = append(l.received[process], l.world.Now())
		}
	case trace.Exit:
		l.noteFullDisks(l.world.ProcessOf(e.Who))
	case trace.Mark:
		if meaning, ok := l.meanings[e.Data]; ok {
			l.reach(reachedMark{meaning, int64(e.N), l.world.Now(), l.world.ProcessOf(e.Who)})
		}
	}
}

// Close is called before the world is closed.
func (l *Log) Close() {
	if l != nil {
		l.pages.Settle()
	}
}

// Stamp keeps the time of the current event, to which the history may refer by its number alone.
func (l *Log) Stamp() {
	if l != nil && (len(l.clock) == 0 || l.clock[len(l.clock)-1].At != l.world.Now()) {
		l.clock = append(l.clock, l.record.now())
	}
}

// Unreachable records that a client could not reach the writer or a replica between two times.
func (l *Log) Unreachable(client string, isReplica bool, from, to time.Duration) {
	if l != nil {
		l.unreachable = append(l.unreachable, attempt{client, isReplica, span{from, to}})
	}
}

// ExpectedAbort records that a worker's operation aborts as it can on a healthy server.
func (l *Log) ExpectedAbort(worker int) {
	if l != nil {
		l.expectedAborts[worker] = append(l.expectedAborts[worker], l.world.Now())
	}
}

// Refused records the error with which a server has aborted a worker's operation.
func (l *Log) Refused(worker int, reason string) {
	if l != nil {
		l.refusals[refusal{worker, l.world.Now()}] = reason
	}
}

// Sleeps records that a worker's script begins to sleep within an operation. It does not wait for a server meanwhile.
func (l *Log) Sleeps(worker int, length time.Duration) {
	if l != nil {
		l.sleeps[worker] = append(l.sleeps[worker], span{l.world.Now(), l.world.Now() + length})
	}
}

// SessionWaited records that a session has waited from some time until now.
func (l *Log) SessionWaited(w SessionWait, since time.Duration) {
	spans, now := l.sessionWaits[w], l.world.Now()
	if last := len(spans) - 1; last >= 0 && spans[last].to >= since {
		spans[last].to = now
	} else {
		l.sessionWaits[w] = append(spans, span{since, now})
	}
}

// KeepsWAL lets a full WAL disk be explained. keptFor returns for whom a server keeps WAL that it no longer needs itself, or "".
func (l *Log) KeepsWAL(process string, keptFor func() string) {
	if l != nil {
		l.keptFor[process] = keptFor
	}
}

// Acted stands for such a mark, where a design observes that from outside of its server.
func (l *Log) Acted(process, source string) {
	if l != nil {
		l.actions = append(l.actions, reachedMark{MarkMeaning{Acted, source}, int64(l.world.Event()), l.world.Now(), process})
	}
}

// Intervened is Acted for something that a reader must see, such as the repair that ends an outage.
func (l *Log) Intervened(process, source string) {
	if l.Acted(process, source); l != nil {
		l.actions[len(l.actions)-1].Event = intervened
	}
}

// GapClosed stands for a LogGapClosed mark, where a design observes that from outside of its server.
func (l *Log) GapClosed(process string) {
	if l != nil {
		l.reach(reachedMark{MarkMeaning{Event: LogGapClosed}, int64(l.world.Event()), l.world.Now(), process})
	}
}

// Waited records what a standby has waited for instead of being promoted. That explains a stall, but delays no answer.
func (l *Log) Waited(process, source string) {
	if l != nil {
		l.unpromoted = append(l.unpromoted, reachedMark{MarkMeaning{Waited, source}, int64(l.world.Event()), l.world.Now(), process})
	}
}

// RecordsFetched is optionally called at a LogGapFilled mark, with the end of each WAL record that the server had lacked.
func (l *Log) RecordsFetched(process string, ends []page.LSN) {
	if l != nil {
		l.fetched = append(l.fetched, fetchedRecords{l.world.Now(), process, ends})
	}
}

// Pages returns the history of the run's pages, or nil.
func (l *Log) Pages() *pagehistory.History {
	if l == nil {
		return nil
	}
	return l.pages
}

// TimeOf returns the time of an event for which Stamp was called.
func (l *Log) TimeOf(event int64) time.Duration {
	later := sort.Search(len(l.clock), func(i int) bool { return l.clock[i].Event > event })
	if later == 0 {
		return 0
	}
	return l.clock[later-1].At
}

// LastEventAt returns the last event up to a time, if Stamp was called for every event.
func (l *Log) LastEventAt(at time.Duration) int64 {
	later := sort.Search(len(l.clock), func(i int) bool { return l.clock[i].At > at })
	if later == len(l.clock) {
		return l.record.End.Event
	}
	return l.clock[later].Event - 1
}

func (l *Log) reach(m reachedMark) {
	switch m.Event {
	case PageDamaged:
		l.pages.Damaged()
	case RedoBegun:
		l.pages.Replaced(m.process, pagehistory.BeforeRedo, "")
	case PagesRedone:
		l.pages.Replaced(m.process, pagehistory.Rebuilt, "")
	case PagesRestored:
		l.pages.Replaced(m.process, pagehistory.Restored, m.Source)
	case Acted:
		l.noteFullDisks(m.process)
		l.actions = append(l.actions, m)
	case Waited:
		l.noteFullDisks(m.process)
		fallthrough
	case LogFlushed:
		l.waits = append(l.waits, m)
	default:
		l.marks = append(l.marks, m)
	}
}
