package mistakes

import (
	"tornpage/experiments/examples/internal/mistake"
	"tornpage/faults/zoo"
)

// Program is the store with its mistakes. Under each one's plan, clients see a history that is not linearizable.
var Program = mistake.Program{
	Name:     "raftkv",
	Dir:      "raftkv",
	TestDir:  "raftkv",
	TestName: "TestRaftStore",
	PlanDir:  "raftkv/mistakes/testdata",
	Mistakes: mistakes,
}

var mistakes = []mistake.Mistake{
	{
		// The leader answers a get from its own state. It may have been deposed, or not have applied all commits yet.
		Name:  "local-reads",
		Check: "linear",
		Edits: []zoo.Edit{{File: "store.go", Old: `
	index, isLeader := s.raft.Propose(command)
`, New: `
	if !command.IsPut {
		s.raft.mu.Lock()
		*result = Result{OK: s.raft.role == leader, Value: s.state.Values[command.Key]}
		s.raft.mu.Unlock()
		s.mu.Unlock()
		return nil
	}
	index, isLeader := s.raft.Propose(command)
`}},
	},
	{
		// The election restriction compares only lengths, so a deposed leader's uncommitted entries win over committed ones.
		Name:  "longest-log",
		Check: "linear",
		Edits: []zoo.Edit{{File: "election.go", Old: `
	if request.LastTerm != r.log.lastTerm() {
		return request.LastTerm > r.log.lastTerm()
	}
`, New: "\n"}},
	},
	{
		// A vote is not saved, so a server that restarts can vote twice in one term.
		Name:  "forgotten-vote",
		Check: "linear",
		Edits: []zoo.Edit{{File: "disk.go", Old: "VotedFor: r.votedFor, ", New: ""}},
	},
	{
		// A follower truncates its log without a conflict, so a late request removes entries that it has acknowledged.
		Name:  "unconditional-truncation",
		Check: "linear",
		Edits: []zoo.Edit{{File: "replication.go", Old: `
	for i, entry := range request.Entries {
		if !r.log.contains(request.PrevIndex+i+1, entry.Term) {
			r.log.replaceAfter(request.PrevIndex+i, request.Entries[i:])
			r.persist()
			break
		}
	}
`, New: `
	if len(request.Entries) > 0 || r.log.lastIndex() > request.PrevIndex {
		r.log.replaceAfter(request.PrevIndex, request.Entries)
		r.persist()
	}
`}},
	},
	{
		// A candidate counts a vote from its previous election, and leads a term that another server has won.
		Name:  "stale-reply",
		Check: "linear",
		Edits: []zoo.Edit{{File: "election.go", Old: "reply.Granted && r.term == request.Term", New: "reply.Granted"}},
	},
	{
		// A leader commits an entry of an earlier term by counting its copies.
		Name:  "old-term-commit",
		Check: "linear",
		Edits: []zoo.Edit{{File: "replication.go", Old: "r.isMajority(copies) && r.log.term(index) == r.term", New: "r.isMajority(copies)"}},
	},
	{
		// Snapshots omit the client sessions, so a server that loads one applies a repeated put again.
		Name:  "snapshot-without-sessions",
		Check: "linear",
		Edits: []zoo.Edit{{File: "store.go", Old: "Sessions map[uint64]int //", New: "Sessions map[uint64]int `json:\"-\"` //"}},
	},
	{
		// The shortened log is saved before the snapshot, so a crash between the two loses the entries.
		Name:  "log-before-snapshot",
		Check: "linear",
		Edits: []zoo.Edit{{File: "snapshot.go", Old: `
	save(snapshotFile, s)
	r.persist()
`, New: `
	r.persist()
	save(snapshotFile, s)
`}},
	},
}
