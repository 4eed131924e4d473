package main

import (
	"context"
	"log"
)

// Snapshot is the state machine's state after the entry with this index and term.
type Snapshot struct {
	Index int
	Term  int
	Data  []byte
}

// SnapshotRequest replaces entries that a follower lacks and the leader has discarded.
type SnapshotRequest struct {
	Term     int
	Snapshot Snapshot
}

// Compact replaces the log up to index with the state machine's state at that index.
func (r *Raft) Compact(index int, data []byte) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if index > r.snapshot.Index { // the leader may have sent a newer snapshot meanwhile
		r.saveSnapshot(Snapshot{Index: index, Term: r.log.term(index), Data: data})
	}
}

func (r *Raft) saveSnapshot(s Snapshot) {
	r.snapshot = s
	r.log.compact(s)
	// The snapshot must be on disk before the entries that it covers are gone from there.
	save(snapshotFile, s)
	r.persist()
	r.commit(s.Index)
}

func (r *Raft) sendSnapshot(p *peer, request SnapshotRequest) {
	reply, err := call[SnapshotRequest, AppendReply](context.Background(), p, "Raft.InstallSnapshot", request)
	if err != nil {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.observeTerm(reply.Term)
	if reply.Success && r.leads(request.Term) {
		r.recordMatch(p, request.Snapshot.Index)
	}
}

// InstallSnapshot is the RPC with which a leader sends its snapshot.
func (r *Raft) InstallSnapshot(request SnapshotRequest, reply *AppendReply) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	reply.Success = r.acceptLeader(request.Term)
	reply.Term = r.term
	if reply.Success && request.Snapshot.Index > r.commitIndex {
		log.Printf("installs a snapshot at index %d", request.Snapshot.Index)
		r.saveSnapshot(request.Snapshot)
	}
	return nil
}
