package main

import (
	"encoding/json"
	"errors"
	"io/fs"
	"os"
)

const (
	stateFile    = "state.json"
	snapshotFile = "snapshot.json"
)

// persistentState is what a server must have on disk before it answers a request.
type persistentState struct {
	Term     int
	VotedFor string
	Log      Log
}

// persist saves the term, the vote and the log. Snapshots keep the log short enough to rewrite it each time.
func (r *Raft) persist() {
	save(stateFile, persistentState{Term: r.term, VotedFor: r.votedFor, Log: r.log})
}

// restore loads what earlier processes have saved.
func (r *Raft) restore() {
	state := load[persistentState](stateFile)
	r.term, r.votedFor, r.log = state.Term, state.VotedFor, state.Log
	// A crash may have come between saving the snapshot and the log. The files may also be only in
	// the page cache, if the last process was killed before its fsync. Saving both again repairs either.
	r.saveSnapshot(load[Snapshot](snapshotFile))
}

// save replaces a file atomically and durably.
func save[T any](name string, value T) {
	file, err := os.Create(name + ".tmp")
	check(err)
	check(json.NewEncoder(file).Encode(value))
	check(file.Sync())
	check(file.Close())
	check(os.Rename(file.Name(), name))
	dir, err := os.Open(".")
	check(err)
	check(dir.Sync())
	check(dir.Close())
}

// load reads a file that save wrote. It returns the zero value if there is none.
func load[T any](name string) (value T) {
	data, err := os.ReadFile(name)
	if errors.Is(err, fs.ErrNotExist) {
		return value
	}
	check(err)
	check(json.Unmarshal(data, &value))
	return value
}
