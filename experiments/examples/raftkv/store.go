package main

import (
	"encoding/json"
	"sync"
	"time"
)

const (
	snapshotInterval = 20 // entries; small, so that short tests take snapshots
	commitTimeout    = 500 * time.Millisecond
)

// Command is a client's request. Client and Sequence identify it, and stay the same when it is sent again.
type Command struct {
	Client   uint64
	Sequence int
	IsPut    bool
	Key      string
	Value    string
}

// Result answers a Command. Without OK, the client must send the command again, perhaps to another server.
type Result struct {
	OK    bool
	Value string
}

// storeState is the replicated state machine, and the content of a snapshot.
type storeState struct {
	Values   map[string]string
	Sessions map[uint64]int // each client's last applied put
}

func newStoreState() storeState {
	return storeState{Values: map[string]string{}, Sessions: map[uint64]int{}}
}

// waiter is a request that waits until its index in the log is applied.
type waiter struct {
	command Command
	result  chan Result
}

// Store is the key-value service on top of Raft. Reads go through the log as writes do.
type Store struct {
	raft *Raft

	mu      sync.Mutex
	state   storeState
	waiters map[int]waiter // by log index
}

// NewStore starts applying the commands that raft commits.
func NewStore(raft *Raft) *Store {
	s := &Store{raft: raft, state: newStoreState(), waiters: map[int]waiter{}}
	go func() {
		for {
			s.apply(raft.NextCommitted())
		}
	}()
	return s
}

// Execute is the RPC with which a client gets or puts a value.
func (s *Store) Execute(command Command, result *Result) error {
	s.mu.Lock()
	index, isLeader := s.raft.Propose(command)
	if !isLeader {
		s.mu.Unlock()
		return nil
	}
	w := waiter{command: command, result: make(chan Result, 1)}
	s.waiters[index] = w
	s.mu.Unlock()
	select {
	case *result = <-w.result:
	case <-time.After(commitTimeout):
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.waiters[index] == w {
		delete(s.waiters, index)
	}
	return nil
}

func (s *Store) apply(c Committed) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if c.Snapshot != nil {
		s.state = newStoreState()
		check(json.Unmarshal(c.Snapshot, &s.state))
		return
	}
	command := c.Command
	if command.IsPut && command.Sequence > s.state.Sessions[command.Client] {
		s.state.Values[command.Key] = command.Value
		s.state.Sessions[command.Client] = command.Sequence
	}
	if w, ok := s.waiters[c.Index]; ok {
		// Another leader may have put a different command at this index.
		w.result <- Result{OK: w.command == command, Value: s.state.Values[command.Key]}
	}
	if c.Index%snapshotInterval == 0 {
		data, err := json.Marshal(s.state)
		check(err)
		s.raft.Compact(c.Index, data)
	}
}
