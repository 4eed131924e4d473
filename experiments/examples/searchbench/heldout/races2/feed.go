package main

import (
	"slices"
	"sync"
)

// maxLag is the number of commits that may wait for one subscriber.
const maxLag = 64

// feed passes each commit to its subscribers, in the order of revisions.
type feed struct {
	mu          sync.Mutex
	history     []commit // from revision 1 on
	subscribers []subscriber
}

type subscriber struct {
	after int64 // it wants only later revisions
	live  chan commit
}

// subscribe returns the commits after a revision, and a channel with all that follow them.
// The channel is closed if the subscriber falls behind.
func (f *feed) subscribe(after int64) (backlog []commit, live chan commit) {
	f.mu.Lock()
	defer f.mu.Unlock()

	backlog = f.history[min(after, int64(len(f.history))):]

	live = make(chan commit, maxLag)
	f.subscribers = append(f.subscribers, subscriber{after: after, live: live})
	return backlog, live
}

func (f *feed) unsubscribe(live chan commit) {
	f.mu.Lock()
	defer f.mu.Unlock()

	f.subscribers = slices.DeleteFunc(f.subscribers, func(s subscriber) bool { return s.live == live })
}

func (f *feed) publish(c commit) {
	f.mu.Lock()
	defer f.mu.Unlock()

	f.history = append(f.history, c)

	var remaining []subscriber
	for _, s := range f.subscribers {
		if len(s.live) == maxLag {
			close(s.live)
			continue
		}
		if c.Revision > s.after {
			s.live <- c
		}
		remaining = append(remaining, s)
	}
	f.subscribers = remaining
}
