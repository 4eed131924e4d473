package narrative

import (
	"sort"
	"time"

	"tornpage/engine/page"
	"tornpage/sim"
	"tornpage/sim/trace"
)

// processSpan is a time during which a process was down, or a client could not connect.
type processSpan struct {
	process string
	span
}

// instant is an event number with its time.
type instant struct {
	event int64
	at    time.Duration
}

// reachedMark is one visit of a mark that has a meaning.
type reachedMark struct {
	MarkMeaning
	instant
	process string
}

// Log collects what the history lacks while a run goes on. It changes nothing in the run.
// The runner calls See for every event and Close at the end. The other methods accept a nil Log.
type Log struct {
	system   System
	world    *sim.World
	meanings map[uint64]MarkMeaning // by sim.MarkKey

	clock       []instant
	up          map[string]bool
	outages     []processSpan
	unreachable []processSpan
	marks       []reachedMark
	fetched     []fetchedRecords
	tears       tearLog
}

// fetchedRecords are WAL records that a server lacked until it caught up.
type fetchedRecords struct {
	at      time.Duration
	process string
	ends    []page.LSN
}

// NewLog returns the log of a world that has not run yet.
func NewLog(w *sim.World, system System) *Log {
	l := &Log{system: system, world: w, meanings: map[uint64]MarkMeaning{}, up: map[string]bool{}}
	for name, meaning := range system.Marks {
		l.meanings[sim.MarkKey(name)] = meaning
	}
	return l
}

// See records one event of the trace.
func (l *Log) See(e *trace.Event) {
	switch e.Kind {
	case trace.Mark:
		if meaning, ok := l.meanings[e.Data]; ok {
			l.reach(reachedMark{meaning, l.now(), l.world.ProcessOf(e.Who)})
		}
	case trace.Read, trace.Write:
		l.tears.access(l.world, e)
	case trace.Crash:
		l.tears.crashed(e)
	case trace.Boot:
		l.tears.collect(l.world, l.system)
		l.start(l.world.ProcessOf(e.Who))
	case trace.Kill, trace.Panic:
		l.stop(l.world.ProcessOf(e.Who))
	case trace.Exit:
		if returned := e.B == 1; returned { // its work is done, which is no outage
			l.up[l.world.ProcessOf(e.Who)] = false
		}
		l.stop(l.world.ProcessOf(e.Who))
	case trace.PowerOff:
		machine := l.world.Machines()[e.A]
		for _, process := range l.world.Processes() {
			if l.world.MachineOf(process) == machine {
				l.stop(process)
			}
		}
	}
}

// Close is called before the world is closed.
func (l *Log) Close() {
	if l != nil {
		l.tears.collect(l.world, l.system)
	}
}

// Stamp keeps the time of the current event, to which the history may refer by its number alone.
func (l *Log) Stamp() {
	if l != nil && (len(l.clock) == 0 || l.clock[len(l.clock)-1].at != l.world.Now()) {
		l.clock = append(l.clock, l.now())
	}
}

// WriterUnreachable records that a client has tried in vain to reach the writer, from the given time until now.
func (l *Log) WriterUnreachable(client string, since time.Duration) {
	if l != nil {
		l.unreachable = append(l.unreachable, processSpan{client, span{since, l.world.Now()}})
	}
}

// GapClosed stands for a LogGapClosed mark, where a design observes that from outside of its server.
func (l *Log) GapClosed(process string) {
	if l != nil {
		l.reach(reachedMark{MarkMeaning{Event: LogGapClosed}, l.now(), process})
	}
}

// RecordsFetched is optionally called at a LogGapFilled mark, with the end of each WAL record that the server had lacked.
func (l *Log) RecordsFetched(process string, ends []page.LSN) {
	if l != nil {
		l.fetched = append(l.fetched, fetchedRecords{l.world.Now(), process, ends})
	}
}

// PageLogged records a WAL record from which redo can make a page without reading it:
// one with a full-page image, or one that initializes the page.
func (l *Log) PageLogged(id page.ID, end page.LSN, image bool) {
	if l != nil {
		l.tears.logged = append(l.tears.logged, loggedPage{id, int64(l.world.Event()), end, image})
	}
}

func (l *Log) now() instant { return instant{int64(l.world.Event()), l.world.Now()} }

// timeOf returns the time of an event for which Stamp was called.
func (l *Log) timeOf(event int64) time.Duration {
	later := sort.Search(len(l.clock), func(i int) bool { return l.clock[i].event > event })
	if later == 0 {
		return 0
	}
	return l.clock[later-1].at
}

func (l *Log) reach(m reachedMark) {
	switch m.Event {
	case PageDamaged, RedoBegun, PagesRedone, PagesRestored:
		l.tears.reach(l.world, m)
	default:
		l.marks = append(l.marks, m)
	}
}

func (l *Log) start(process string) {
	l.up[process] = true
	for i := len(l.outages) - 1; i >= 0; i-- {
		if o := &l.outages[i]; o.process == process {
			o.to = min(o.to, l.world.Now())
			break
		}
	}
}

func (l *Log) stop(process string) {
	l.tears.stopped(process)
	if l.up[process] {
		l.up[process] = false
		l.outages = append(l.outages, processSpan{process, span{l.world.Now(), forever}})
	}
}
