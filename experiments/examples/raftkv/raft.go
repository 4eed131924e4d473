package main

import (
	"sync"
	"time"
)

type role int

const (
	follower role = iota
	candidate
	leader
)

// Raft is one member of a cluster. Propose adds a command to the log, and NextCommitted returns
// the committed ones in order. Unexported methods expect the caller to hold mu, unless they lock it themselves.
type Raft struct {
	name  string
	peers []*peer // the other members

	mu        sync.Mutex
	committed *sync.Cond // signaled when commitIndex grows

	// These fields are on disk.
	term     int
	votedFor string // in this term; "" if nobody
	log      Log
	snapshot Snapshot

	role             role
	electionDeadline time.Time
	commitIndex      int
	lastApplied      int

	// Only a leader uses these.
	nextIndex  map[*peer]int // next entry to send
	matchIndex map[*peer]int // last entry known to be stored
}

// NewRaft recovers a member from the working directory and starts its timers.
func NewRaft(name string, members []string) *Raft {
	r := &Raft{name: name}
	r.committed = sync.NewCond(&r.mu)
	for _, member := range members {
		if member != name {
			r.peers = append(r.peers, &peer{name: member})
		}
	}
	r.restore()
	r.resetElectionTimer()
	go r.runElectionTimer()
	return r
}

// Propose appends a command to the log if this server is the leader. Another leader may still overwrite it.
func (r *Raft) Propose(command Command) (index int, isLeader bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.role != leader {
		return 0, false
	}
	r.log.Entries = append(r.log.Entries, Entry{Term: r.term, Command: command})
	r.persist()
	r.advanceCommitIndex() // a cluster of one needs no replies
	r.broadcast()
	return r.log.lastIndex(), true
}

// Committed is either one command, or a snapshot of everything up to Index.
type Committed struct {
	Index    int
	Command  Command
	Snapshot []byte
}

// NextCommitted waits for the next thing that the state machine must apply.
func (r *Raft) NextCommitted() Committed {
	r.mu.Lock()
	defer r.mu.Unlock()
	for r.lastApplied >= r.commitIndex {
		r.committed.Wait()
	}
	if r.lastApplied < r.snapshot.Index {
		r.lastApplied = r.snapshot.Index
		return Committed{Index: r.lastApplied, Snapshot: r.snapshot.Data}
	}
	r.lastApplied++
	return Committed{Index: r.lastApplied, Command: r.log.entry(r.lastApplied).Command}
}

func (r *Raft) commit(index int) {
	if index > r.commitIndex {
		r.commitIndex = index
		r.committed.Signal()
	}
}

// observeTerm makes this server a follower if a message has a newer term.
func (r *Raft) observeTerm(term int) {
	if term > r.term {
		r.term, r.votedFor, r.role = term, "", follower
		r.persist()
	}
}

// acceptLeader handles the term of a leader's request, and reports whether it is current.
func (r *Raft) acceptLeader(term int) bool {
	r.observeTerm(term)
	if term < r.term {
		return false
	}
	r.role = follower
	r.resetElectionTimer()
	return true
}

func (r *Raft) isMajority(count int) bool { return 2*count > len(r.peers)+1 }
