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
// The methods that designs and workloads call accept a nil Log.
type Log struct {
	Sample          func() // optional; it is called at every event, and may call Waits
	TimesEveryEvent bool   // lets TimeOf know every event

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

	isClient       []bool                     // by the index of a process
	received       map[string][]time.Duration // by client: when messages arrived
	expectedAborts map[int][]time.Duration    // by worker
	refusals       map[refusal]string
	sleeps         map[int][]span // by worker
	sampled        map[Wait][]span
	silences       map[link][]span          // from a message that is sent to the next one that arrives
	keptFor        map[string]func() string // by process
}

// link is one direction between two servers.
type link struct{ from, to string }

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

	l := &Log{record: r, world: r.world, pages: pages, meanings: map[uint64]MarkMeaning{}}
	l.received, l.expectedAborts, l.refusals = map[string][]time.Duration{}, map[int][]time.Duration{}, map[refusal]string{}
	l.sleeps, l.sampled, l.silences, l.keptFor = map[int][]span{}, map[Wait][]span{}, map[link][]span{}, map[string]func() string{}
	for _, process := range r.Processes {
		l.isClient = append(l.isClient, isClient(process))
	}
	for name, meaning := range r.Marks {
		l.meanings[sim.MarkKey(name)] = meaning
	}
	r.log = l
	return l
}

func (l *Log) see(e *trace.Event) {
	if l.Sample != nil {
		l.Sample()
	}
	if l.TimesEveryEvent || e.Kind == trace.Fault || e.Kind == trace.Kill || e.Kind == trace.PowerOff || e.Kind == trace.Exit {
		l.Stamp()
	}
	l.pages.See(e)

	switch e.Kind {
	case trace.Send, trace.Deliver:
		l.seeMessage(e)
	case trace.Boot: // what its previous boot had sent or awaited says nothing now
		process := l.world.ProcessOf(e.Who)
		for way, spans := range l.silences {
			if len(spans) > 0 && (way.from == process || way.to == process) {
				spans[len(spans)-1].to = min(spans[len(spans)-1].to, l.world.Now())
			}
		}
	case trace.Exit:
		l.noteFullDisks(l.world.ProcessOf(e.Who))
	case trace.Mark:
		if meaning, ok := l.meanings[e.Data]; ok {
			l.Reached(l.world.ProcessOf(e.Who), meaning)
		}
	}
}

// seeMessage notes when clients get answers, and for how long the messages between two servers do not arrive.
func (l *Log) seeMessage(e *trace.Event) {
	own, peer, now := l.record.Processes[e.Who-1], l.record.Processes[e.A], l.world.Now()
	if l.isClient[e.Who-1] && e.Kind == trace.Deliver {
		l.received[own] = append(l.received[own], now)
	}
	if l.isClient[e.Who-1] || l.isClient[e.A] {
		return
	}

	const shortestSilence = 5 * time.Millisecond
	way := link{own, peer}
	if e.Kind == trace.Deliver {
		way = link{peer, own}
	}
	spans := l.silences[way]
	last := len(spans) - 1
	switch isOpen := last >= 0 && spans[last].to == forever; {
	case e.Kind == trace.Send && !isOpen:
		l.silences[way] = append(spans, span{now, forever})
	case e.Kind == trace.Deliver && isOpen && now-spans[last].from < shortestSilence:
		l.silences[way] = spans[:last]
	case e.Kind == trace.Deliver && isOpen:
		spans[last].to = now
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
		l.Stamp()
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

// Waits records that a wait has gone on from some time until now.
func (l *Log) Waits(w Wait, since time.Duration) {
	spans, now := l.sampled[w], l.world.Now()
	if last := len(spans) - 1; last >= 0 && spans[last].to >= since {
		spans[last].to = now
	} else {
		l.sampled[w] = append(spans, span{since, now})
	}
}

// KeepsWAL lets a full WAL disk be explained. keptFor returns for whom a server keeps WAL that it no longer needs itself, or "".
func (l *Log) KeepsWAL(process string, keptFor func() string) {
	if l != nil {
		l.keptFor[process] = keptFor
	}
}

// Acted is Reached for a server that did what source says.
func (l *Log) Acted(process, source string) { l.Reached(process, MarkMeaning{Acted, source}) }

// Intervened is Acted for something that a reader must see, such as the repair that ends an outage.
func (l *Log) Intervened(process, source string) { l.Reached(process, MarkMeaning{intervened, source}) }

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

// eventAt returns the first event from a time on for which Stamp was called.
func (l *Log) eventAt(at time.Duration) int64 {
	i := sort.Search(len(l.clock), func(i int) bool { return l.clock[i].At >= at })
	if i == len(l.clock) {
		return l.record.End.Event
	}
	return max(l.clock[i].Event, 1)
}

// Reached stands for a mark with some meaning. A design calls it for what it observes from outside of its server.
func (l *Log) Reached(process string, meaning MarkMeaning) {
	if l == nil {
		return
	}
	l.Stamp()
	m := reachedMark{meaning, int64(l.world.Event()), l.world.Now(), process}

	switch m.Event {
	case PageDamaged:
		l.pages.Damaged()
	case RedoBegun:
		l.pages.Replaced(m.process, pagehistory.BeforeRedo, "")
	case PagesRedone:
		l.pages.Replaced(m.process, pagehistory.Rebuilt, "")
	case PagesRestored:
		l.pages.Replaced(m.process, pagehistory.Restored, m.Source)
	case Acted, Discarded, intervened:
		l.noteFullDisks(m.process)
		l.actions = append(l.actions, m)
	case Waited:
		l.noteFullDisks(m.process)
		l.waits = append(l.waits, m)
	default:
		l.marks = append(l.marks, m)
	}
}
