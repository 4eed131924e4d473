//go:build linux && (amd64 || arm64)

package mistakes

import "tornpage/faults/zoo"

// mistake is an edit of the store's source. testdata/NAME.plan is a plan under which it fails.
type mistake struct {
	name string
	edit zoo.Edit
}

var mistakes = []mistake{
	{
		// The leader answers a get from its own state. It may have been deposed, or not have applied all commits yet.
		name: "local-reads",
		edit: zoo.Edit{File: "store.go", Old: `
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
`},
	},
	{
		// The election restriction compares only lengths, so a deposed leader's uncommitted entries win over committed ones.
		name: "longest-log",
		edit: zoo.Edit{File: "election.go", Old: `
	if request.LastTerm != r.log.lastTerm() {
		return request.LastTerm > r.log.lastTerm()
	}
`, New: "\n"},
	},
	{
		// A vote is not saved, so a server that restarts can vote twice in one term.
		name: "forgotten-vote",
		edit: zoo.Edit{File: "disk.go", Old: "VotedFor: r.votedFor, ", New: ""},
	},
	{
		// A follower truncates its log without a conflict, so a late request removes entries that it has acknowledged.
		name: "unconditional-truncation",
		edit: zoo.Edit{File: "replication.go", Old: `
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
`},
	},
	{
		// A candidate counts a vote from its previous election, and leads a term that another server has won.
		name: "stale-reply",
		edit: zoo.Edit{File: "election.go", Old: "reply.Granted && r.term == request.Term", New: "reply.Granted"},
	},
	{
		// A leader commits an entry of an earlier term by counting its copies.
		name: "old-term-commit",
		edit: zoo.Edit{File: "replication.go", Old: "r.isMajority(copies) && r.log.term(index) == r.term", New: "r.isMajority(copies)"},
	},
	{
		// Snapshots omit the client sessions, so a server that loads one applies a repeated put again.
		name: "snapshot-without-sessions",
		edit: zoo.Edit{File: "store.go", Old: "Sessions map[uint64]int //", New: "Sessions map[uint64]int `json:\"-\"` //"},
	},
	{
		// The shortened log is saved before the snapshot, so a crash between the two loses the entries.
		name: "log-before-snapshot",
		edit: zoo.Edit{File: "snapshot.go", Old: `
	save(snapshotFile, s)
	r.persist()
`, New: `
	r.persist()
	save(snapshotFile, s)
`},
	},
}
