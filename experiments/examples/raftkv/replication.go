package main

import (
	"context"
	"time"
)

const (
	heartbeatInterval = 100 * time.Millisecond
	maxBatch          = 16 // entries per request
)

// AppendRequest carries the entries that follow PrevIndex in the leader's log. A heartbeat may have none.
type AppendRequest struct {
	Term        int
	PrevIndex   int
	PrevTerm    int
	Entries     []Entry
	CommitIndex int
}

// AppendReply answers an AppendRequest or a SnapshotRequest.
type AppendReply struct {
	Term       int
	Success    bool
	RetryIndex int // without Success: the entry from which the leader should send next
}

func (r *Raft) leads(term int) bool { return r.role == leader && r.term == term }

func (r *Raft) sendHeartbeats(term int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for r.leads(term) {
		r.broadcast()
		r.mu.Unlock()
		time.Sleep(heartbeatInterval)
		r.mu.Lock()
	}
}

func (r *Raft) broadcast() {
	for _, p := range r.peers {
		r.replicate(p)
	}
}

// replicate sends a follower what it lacks, without waiting. Several requests to it may be in flight.
func (r *Raft) replicate(p *peer) {
	prev := r.nextIndex[p] - 1
	if prev < r.log.BaseIndex {
		go r.sendSnapshot(p, SnapshotRequest{Term: r.term, Snapshot: r.snapshot})
		return
	}
	entries := r.log.after(prev)
	entries = entries[:min(len(entries), maxBatch)]
	request := AppendRequest{Term: r.term, PrevIndex: prev, PrevTerm: r.log.term(prev), Entries: entries, CommitIndex: r.commitIndex}
	go r.sendEntries(p, request)
}

func (r *Raft) sendEntries(p *peer, request AppendRequest) {
	reply, err := call[AppendRequest, AppendReply](context.Background(), p, "Raft.AppendEntries", request)
	if err != nil {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.observeTerm(reply.Term)
	if !r.leads(request.Term) {
		return
	}
	if reply.Success {
		r.recordMatch(p, request.PrevIndex+len(request.Entries))
	} else if r.nextIndex[p] == request.PrevIndex+1 { // otherwise a later reply has overtaken this one
		r.nextIndex[p] = reply.RetryIndex
	}
}

// recordMatch notes that a follower's log equals the leader's up to index.
func (r *Raft) recordMatch(p *peer, index int) {
	r.matchIndex[p] = max(r.matchIndex[p], index)
	r.nextIndex[p] = r.matchIndex[p] + 1
	r.advanceCommitIndex()
}

// advanceCommitIndex commits the last entry of this term that a majority has, and with it all earlier ones.
// An entry of an earlier term can still be overwritten although a majority has it (figure 8 of the paper).
func (r *Raft) advanceCommitIndex() {
	for index := r.log.lastIndex(); index > r.commitIndex; index-- {
		copies := 1
		for _, p := range r.peers {
			if r.matchIndex[p] >= index {
				copies++
			}
		}
		if r.isMajority(copies) && r.log.term(index) == r.term {
			r.commit(index)
		}
	}
}

// AppendEntries is the RPC with which a leader extends this server's log.
func (r *Raft) AppendEntries(request AppendRequest, reply *AppendReply) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	current := r.acceptLeader(request.Term)
	reply.Term = r.term
	if !current {
		return nil
	}
	if !r.log.contains(request.PrevIndex, request.PrevTerm) {
		reply.RetryIndex = r.retryIndex(request.PrevIndex)
		return nil
	}
	// Truncate only at a conflict. A late request must not remove entries that a newer one has added.
	for i, entry := range request.Entries {
		if !r.log.contains(request.PrevIndex+i+1, entry.Term) {
			r.log.replaceAfter(request.PrevIndex+i, request.Entries[i:])
			r.persist()
			break
		}
	}
	r.commit(min(request.CommitIndex, request.PrevIndex+len(request.Entries)))
	reply.Success = true
	return nil
}

// retryIndex returns where the leader should continue after a mismatch at index. It skips a conflicting term at once.
func (r *Raft) retryIndex(index int) int {
	if index <= r.log.BaseIndex {
		return r.log.BaseIndex + 1
	}
	if index > r.log.lastIndex() {
		return r.log.lastIndex() + 1
	}
	for index > r.log.BaseIndex+1 && r.log.term(index-1) == r.log.term(index) {
		index--
	}
	return index
}
