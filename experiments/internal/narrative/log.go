package narrative

import (
	"sort"
	"time"

	"tornpage/engine/page"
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
func NewLog(r *Record) *Log {
	l := &Log{record: r, world: r.world, meanings: map[uint64]MarkMeaning{}}
	for name, meaning := range r.Marks {
		l.meanings[sim.MarkKey(name)] = meaning
	}
	return l
}

// See records one event of the trace.
func (l *Log) See(e *trace.Event) {
	switch e.Kind {
	case trace.Mark:
		if meaning, ok := l.meanings[e.Data]; ok {
			l.reach(reachedMark{meaning, int64(e.N), l.world.Now(), l.world.ProcessOf(e.Who)})
		}
	case trace.Read, trace.Write:
		l.tears.access(l.world, e)
	case trace.Boot:
		l.tears.collect(l.record)
		l.tears.restarted(l.world.ProcessOf(e.Who))
	}
}

// Close is called before the world is closed.
func (l *Log) Close() {
	if l != nil {
		l.tears.collect(l.record)
	}
}

// Stamp keeps the time of the current event, to which the history may refer by its number alone.
func (l *Log) Stamp() {
	if l != nil && (len(l.clock) == 0 || l.clock[len(l.clock)-1].At != l.world.Now()) {
		l.clock = append(l.clock, l.record.now())
	}
}

// WriterUnreachable records that a client has tried in vain to reach the writer, from the given time until now.
func (l *Log) WriterUnreachable(client string, since time.Duration) {
	if l != nil {
		l.Unreachable(client, false, since, l.world.Now())
	}
}

// Unreachable records that a client could not reach the writer or a replica between two times.
func (l *Log) Unreachable(client string, isReplica bool, from, to time.Duration) {
	if l != nil {
		l.unreachable = append(l.unreachable, attempt{client, isReplica, span{from, to}})
	}
}

// GapClosed stands for a LogGapClosed mark, where a design observes that from outside of its server.
func (l *Log) GapClosed(process string) {
	if l != nil {
		l.reach(reachedMark{MarkMeaning{Event: LogGapClosed}, int64(l.world.Event()), l.world.Now(), process})
	}
}

// Waited stands for a Waited mark with a source, where a design observes that from outside of its server.
func (l *Log) Waited(process, source string) {
	if l != nil {
		l.reach(reachedMark{MarkMeaning{Waited, source}, int64(l.world.Event()), l.world.Now(), process})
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
	case PageDamaged, RedoBegun, PagesRedone, PagesRestored:
		l.tears.reach(l.world, m)
	case Waited, LogFlushed:
		l.waits = append(l.waits, m)
	default:
		l.marks = append(l.marks, m)
	}
}
