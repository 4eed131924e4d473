package main

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"tornpage/experiments/examples/searchbench/heldout/cluster/api"
	"tornpage/experiments/examples/searchbench/internal/node"
)

// shardRecord has one of its fields set.
type shardRecord struct {
	Values  map[string]string `json:",omitempty"` // of a checkpoint
	Prepare *preparation      `json:",omitempty"`
	Finish  *decision         `json:",omitempty"`
}

// shard stores a part of the keys. A prepared transaction has exclusive locks on the keys that it reads or writes.
type shard struct {
	mu       sync.Mutex
	journal  node.Journal[shardRecord]
	values   map[string]string
	prepared map[transactionID]preparation
	locked   map[string]bool
	released chan struct{} // is closed and replaced whenever locks are released
}

func openShard() *shard {
	s := &shard{
		values:   map[string]string{},
		prepared: map[transactionID]preparation{},
		locked:   map[string]bool{},
		released: make(chan struct{}),
	}
	for _, r := range s.journal.Read() {
		s.apply(r)
	}

	s.checkpoint()
	return s
}

// prepare locks the keys, runs the reads, and promises that the writes can commit.
func (s *shard) prepare(p preparation) (reads []string, err error) {
	timeout := time.After(lockTimeout)
	isLocked := func(statement api.Statement) bool { return s.locked[statement.Key] }

	s.mu.Lock()
	for slices.ContainsFunc(p.Statements, isLocked) {
		released := s.released
		s.mu.Unlock()
		select {
		case <-released:
		case <-timeout:
			return nil, errors.New("lock timeout")
		}
		s.mu.Lock()
	}
	defer s.mu.Unlock()

	ownWrites := map[string]string{}
	for _, statement := range p.Statements {
		if statement.Value != "" {
			ownWrites[statement.Key] = statement.Value
		} else if value, ok := ownWrites[statement.Key]; ok {
			reads = append(reads, value)
		} else {
			reads = append(reads, s.values[statement.Key])
		}
	}

	s.log(shardRecord{Prepare: &p})
	return reads, nil
}

// finish commits or aborts a prepared transaction. It may be repeated.
func (s *shard) finish(d decision) (struct{}, error) {
	s.mu.Lock()
	defer s.mu.Unlock()

	if _, ok := s.prepared[d.ID]; ok {
		s.log(shardRecord{Finish: &d})
	}
	return struct{}{}, nil
}

// log makes a change durable and applies it. The caller holds mu.
func (s *shard) log(r shardRecord) {
	s.journal.Append(r)
	s.journal.Sync()
	s.apply(r)

	if s.journal.Len() > len(s.prepared)+checkpointRecords {
		s.checkpoint()
	}
}

func (s *shard) apply(r shardRecord) {
	switch {
	case r.Prepare != nil:
		s.prepared[r.Prepare.ID] = *r.Prepare
		for _, statement := range r.Prepare.Statements {
			s.locked[statement.Key] = true
		}

	case r.Finish != nil:
		for _, statement := range s.prepared[r.Finish.ID].Statements {
			if r.Finish.Outcome == committed && statement.Value != "" {
				s.values[statement.Key] = statement.Value
			}
			delete(s.locked, statement.Key)
		}
		delete(s.prepared, r.Finish.ID)
		close(s.released)
		s.released = make(chan struct{})

	default:
		maps.Copy(s.values, r.Values)
	}
}

func (s *shard) checkpoint() {
	records := []shardRecord{{Values: s.values}}
	for _, p := range s.prepared {
		records = append(records, shardRecord{Prepare: &p})
	}
	s.journal.Rewrite(records)
}

// resolveInDoubt asks the coordinator about each transaction that has stayed prepared for a whole interval.
func (s *shard) resolveInDoubt(coordinator *node.Peer) {
	var earlier map[transactionID]preparation
	for range time.Tick(recoveryInterval) {
		s.mu.Lock()
		current := maps.Clone(s.prepared)
		s.mu.Unlock()

		for id := range current {
			if _, isOld := earlier[id]; !isOld {
				continue
			}
			answer, err := outcomeMethod.Call(context.Background(), coordinator, id)
			if err == nil && answer != undecided {
				s.finish(decision{ID: id, Outcome: answer})
			}
		}
		earlier = current
	}
}
