//go:build linux && (amd64 || arm64)

package etcd

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

// watchEntry is one response to a watch.
type watchEntry struct {
	Watch    string
	Created  *watchStart `json:",omitempty"`
	Events   []change    `json:",omitempty"`
	Progress int64       `json:",omitempty"` // all events up to this revision have been delivered
}

// watchStart describes a watch.
type watchStart struct {
	Member, Prefix string
	Revision       int64 // of the first event that it must deliver
	Now            bool  // the request named no revision, so Revision follows that of the response
	Future         bool  // the member had not reached the revision before that
}

// stream is a gRPC stream with watches, all of which are created at its start.
type stream struct {
	pb.Watch_WatchClient
	id, member string
	cancel     context.CancelFunc

	// session.mu guards the rest.
	slowUntil time.Time
	slowPause time.Duration // after each response, until slowUntil
	ended     bool          // it has broken, or all its watches are canceled
}

// controlWatches opens a stream or acts on an open one. A client often replaces its first stream, and keeps its second.
func (s *session) controlWatches(ctx context.Context, r request) error {
	slot := &s.streams[r.Key%len(s.streams)]
	var seen, compacted int64
	var isOpen bool
	s.update(func() { seen, compacted, isOpen = s.seen, s.compacted, *slot != nil && !(*slot).ended })
	starts := map[string]int64{
		"watch-now": 0, "watch-past": max(1, seen-int64(r.N)), "watch-future": seen + 2 + int64(r.N), "watch-compacted": compacted,
	}
	if start, opens := starts[r.Kind]; opens {
		if isOpen {
			slot = &s.streams[0]
		}
		return s.openStream(ctx, slot, start)
	}
	switch {
	case !isOpen:
	case r.Kind == "slow-watches":
		s.update(func() {
			(*slot).slowUntil = time.Now().Add(time.Duration(2+r.N) * 200 * time.Millisecond)
			(*slot).slowPause = []time.Duration{2 * time.Millisecond, 10 * time.Millisecond, 10 * time.Millisecond, time.Hour}[rand.N(4)]
		})
	default:
		progress := &pb.WatchRequest_ProgressRequest{ProgressRequest: &pb.WatchProgressRequest{}}
		_ = (*slot).Send(&pb.WatchRequest{RequestUnion: progress}) // the stream may have broken
	}
	return nil
}

func (s *session) openStream(ctx context.Context, slot **stream, start int64) error {
	if *slot != nil {
		(*slot).cancel()
	}
	// The stream outlives the request, but opening it must not.
	streamCtx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer context.AfterFunc(ctx, cancel)()
	client, err := s.watches.Watch(streamCtx)
	if err != nil {
		return err
	}
	*slot = &stream{Watch_WatchClient: client, id: uniqueID(), member: s.member, cancel: cancel}
	var prefixes []string
	for range []int{1, 1, 1, 2, 4, 40}[rand.N(6)] {
		prefix := []string{"", sharedPrefix, sharedPrefix, sharedPrefix + "0"}[rand.N(4)]
		key, end := prefixBounds(prefix)
		create := &pb.WatchCreateRequest{Key: key, RangeEnd: end, StartRevision: start, ProgressNotify: true, PrevKv: rand.N(4) == 0}
		if err := client.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: create}}); err != nil {
			return err
		}
		prefixes = append(prefixes, prefix)
	}
	go s.receive(*slot, prefixes, start)
	return nil
}

// receive adds the responses of a stream to the journal until the stream ends. Its watches are created in the order of prefixes.
func (s *session) receive(st *stream, prefixes []string, start int64) {
	defer s.update(func() { st.ended = true })
	open := map[int64]bool{}
	for len(open) > 0 || len(prefixes) > 0 {
		response, err := st.Recv()
		if err != nil {
			return
		}
		var entry watchEntry
		ids := []int64{response.WatchId}
		switch {
		case response.Canceled || response.CompactRevision != 0:
			delete(open, response.WatchId)
		case response.Created:
			next := response.Header.Revision + 1
			entry.Created = &watchStart{Member: st.member, Prefix: prefixes[0], Revision: start, Now: start == 0, Future: start > next}
			if start == 0 {
				entry.Created.Revision = next
			}
			open[response.WatchId] = true
		case len(response.Events) == 0:
			entry.Progress = response.Header.Revision
			if response.WatchId == -1 { // the answer to a progress request holds for all watches
				ids = slices.Sorted(maps.Keys(open))
			}
		}
		if response.Created {
			prefixes = prefixes[1:]
		}
		for _, e := range response.Events {
			entry.Events = append(entry.Events, changeOf(e.Kv))
		}
		s.mu.Lock()
		for _, id := range ids {
			if open[id] {
				entry.Watch = fmt.Sprint(st.id, "/", id)
				s.journal.Watches = append(s.journal.Watches, entry)
			}
		}
		s.compacted = max(s.compacted, response.CompactRevision)
		pause := min(st.slowPause, time.Until(st.slowUntil))
		s.mu.Unlock()
		time.Sleep(pause)
	}
}

// watchChecker verifies that one watch delivers every change of its keys once and in order.
type watchChecker struct {
	*checker
	watchStart
	last      change          // event
	delivered map[string]bool // keys at the revision of last
	progress  int64
	failed    bool
}

// checkWatches needs members that agree on all revisions.
func (c *checker) checkWatches() {
	watches := map[string]*watchChecker{}
	var all []*watchChecker
	for _, op := range c.history {
		for _, entry := range op.Output.Watches {
			if start := entry.Created; start != nil {
				w := &watchChecker{checker: c, watchStart: *start, last: change{Revision: start.Revision}, delivered: map[string]bool{}}
				watches[entry.Watch] = w
				all = append(all, w)
			}
			w := watches[entry.Watch]
			if w.Future && entry.Progress != 0 && entry.Progress < w.Revision-1 {
				c.fail("a watch of a future revision got a progress notification for revision %d (%v)", entry.Progress, w)
			}
			w.progress = max(w.progress, entry.Progress)
			for _, event := range entry.Events {
				w.checkEvent(event)
			}
		}
	}
	for _, w := range all {
		if missed, found := w.firstMissed(w.progress + 1); found && !w.failed {
			c.fail("a progress notification for revision %d covers %v, which was not delivered (%v)", w.progress, missed, w)
		}
	}
}

func (w *watchChecker) String() string {
	return fmt.Sprintf("watch of %s* on %s from revision %d", w.Prefix, w.Member, w.Revision)
}

// failWatch reports only the first violation of a watch, because later ones may be its consequences.
func (w *watchChecker) failWatch(format string, args ...any) {
	if !w.failed {
		w.fail(format+" (%v)", append(args, w)...)
	}
	w.failed = true
}

func (w *watchChecker) checkEvent(event change) {
	if w.Now && event.Revision < w.Revision && w.last.Key == "" {
		w.fail("a new watch delivered %v, although its creation reported revision %d", event, w.Revision-1)
		return
	}
	missed, found := w.firstMissed(event.Revision)
	switch {
	case event.Revision < w.Revision && w.Future:
		w.failWatch("a watch of a future revision got %v", event)
	case event.Revision == w.last.Revision && event.Key == w.last.Key:
		w.failWatch("a watch delivered %v twice in a row", event)
	case event.Revision < w.last.Revision || event.Revision == w.last.Revision && w.delivered[event.Key]:
		w.failWatch("a watch went back from revision %d to %v", w.last.Revision, event)
	case found:
		w.reportGap(missed, event)
	case event.Revision <= w.progress && !w.failed: // this does not disturb the order of later events
		w.fail("a watch delivered %v after a progress notification for revision %d (%v)", event, w.progress, w)
	}
	if event.Revision != w.last.Revision {
		clear(w.delivered)
	}
	w.last, w.delivered[event.Key] = event, true
}

func (w *watchChecker) reportGap(missed, next change) {
	// A watch may start at the revision of a compaction, so only a later one justifies an error.
	overtaken := slices.ContainsFunc(w.compactions, func(revision int64) bool { return revision > missed.Revision })
	rest := *w
	rest.last, rest.delivered = change{Revision: missed.Revision + 1}, nil
	_, missedMore := rest.firstMissed(next.Revision)
	switch {
	case missed.Value == "" && !missedMore && slices.Contains(w.compactions, missed.Revision):
		w.failWatch("a watch missed the deletion at the revision of a compaction: %v", missed)
	case overtaken && (missed.Value != "" || missedMore):
		w.failWatch("a watch skipped compacted revisions without an error, from %v to %v", missed, next)
	default:
		w.failWatch("a watch skipped %v", missed)
	}
}

// firstMissed returns the first known change before a revision that the watch has yet to deliver.
func (w *watchChecker) firstMissed(before int64) (change, bool) {
	for revision := w.last.Revision; revision < before; revision++ {
		for _, c := range w.changes[revision] {
			if strings.HasPrefix(c.Key, w.Prefix) && !(revision == w.last.Revision && w.delivered[c.Key]) {
				return c, true
			}
		}
	}
	return change{}, false
}
