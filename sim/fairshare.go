package sim

import (
	"slices"

	"tornpage/sim/sched"
)

// flow identifies the messages that stay in order on a network card: those of one end of
// a connection, or the datagrams from one process to another.
type flow struct {
	from, to *process
	conn     *endpoint
}

// backlog is a flow that has bytes waiting in a network card.
type backlog struct {
	flow flow
	end  int64 // the fairShare.served at which its last message is through
}

// fairShare is one direction of a network card whose flows get equal shares of the
// bandwidth (processor sharing), so that a short message does not wait behind another
// connection's upload.
//
// A message's time is fixed when it is sent, from the flows that are active then. A flow
// that starts later therefore delays only the messages sent after that, which still keeps
// the total within the bandwidth.
type fairShare struct {
	active []backlog // by end
	served int64     // ns of the card's time that a flow gets which is always active
	at     int64     // the time that served refers to
}

// add queues a message that takes cost ns of the card's time, and returns when it is through.
func (s *fairShare) add(now int64, f flow, cost int64) int64 {
	s.advance(now)
	end := s.served + cost
	if i := slices.IndexFunc(s.active, func(b backlog) bool { return b.flow == f }); i >= 0 {
		end = s.active[i].end + cost
		s.active = slices.Delete(s.active, i, i+1)
	}
	through := s.at
	place := 0
	for ; place < len(s.active) && s.active[place].end <= end; place++ {
		through += s.active[place].end - s.served
	}
	s.active = slices.Insert(s.active, place, backlog{f, end})
	return through + int64(len(s.active)-place)*(end-s.served)
}

// advance serves the active flows until now.
func (s *fairShare) advance(now int64) {
	for finished, b := range s.active {
		flows := int64(len(s.active) - finished)
		share := min(b.end-s.served, (now-s.at)/flows)
		s.served += share
		s.at += share * flows
		if s.served < b.end {
			s.active = slices.Delete(s.active, 0, finished)
			return
		}
	}
	s.active, s.at = s.active[:0], now
}

// queued returns how much of the card's time a flow's waiting messages need.
func (s *fairShare) queued(now int64, f flow) int64 {
	s.advance(now)
	if i := slices.IndexFunc(s.active, func(b backlog) bool { return b.flow == f }); i >= 0 {
		return s.active[i].end - s.served
	}
	return 0
}

// changeSpeed applies a new speed of the card to what is waiting.
func (s *fairShare) changeSpeed(change sched.SpeedChange) {
	s.advance(change.At)
	for i := range s.active {
		s.active[i].end = s.served + change.Scale(s.active[i].end-s.served)
	}
}
