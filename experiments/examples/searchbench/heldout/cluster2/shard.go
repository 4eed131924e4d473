package main

import (
	"context"
	"errors"
	"maps"
	"sync"

	"tornpage/experiments/examples/searchbench/heldout/cluster2/api"
	"tornpage/experiments/examples/searchbench/internal/node"
)

// These limits are small, so that short tests reach them.
const (
	requestsPerBusyReport = 8
	maxJournalRecords     = 32
)

var errStaleStep = errors.New("the migration is no longer running on this shard")

// record is a change of one slot in the journal.
type record struct {
	Slot, Epoch int
	IsServing   bool
	ClearsRows  bool // before Rows are applied
	Rows        rows
}

type slot struct {
	epoch     int // of the latest migration that has changed the slot on this shard
	isServing bool
	rows      rows

	// These are not saved. A restart therefore aborts a migration that has not yet fenced the slot.
	exportEpoch int
	changes     rows // since the export; nil without one
	requests    int
}

// shard is safe for concurrent use. The controller's steps may arrive late or more than once.
type shard struct {
	controller *node.Peer

	mu      sync.Mutex
	journal node.Journal[record]
	slots   [api.Slots]slot
}

func openShard(controller *node.Peer, isFirst bool) *shard {
	s := &shard{controller: controller}
	for i := range s.slots {
		s.slots[i] = slot{isServing: isFirst, rows: rows{}}
	}

	for _, r := range s.journal.Read() {
		s.apply(r)
	}
	s.checkpoint()
	return s
}

func (s *shard) access(request api.Request) (api.Reply, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	number := api.SlotOf(request.Key)
	slot := &s.slots[number]
	if !slot.isServing {
		return api.Reply{IsRefused: true}, nil
	}

	slot.requests++
	if slot.requests%requestsPerBusyReport == 0 {
		go busyMethod.Call(context.Background(), s.controller, number)
	}
	if !request.IsWrite {
		return api.Reply{Value: slot.rows[request.Key]}, nil
	}

	s.commit(record{Slot: number, Epoch: slot.epoch, IsServing: true, Rows: rows{request.Key: request.Value}})
	if slot.changes != nil {
		slot.changes[request.Key] = request.Value
	}
	return api.Reply{}, nil
}

// export returns a copy of the source's slot, and begins to collect the later writes.
func (s *shard) export(request step) (rows, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	slot := &s.slots[request.Slot]
	if request.Epoch <= slot.epoch {
		return nil, errStaleStep
	}

	slot.exportEpoch = request.Epoch
	slot.changes = rows{}
	return maps.Clone(slot.rows), nil
}

// importCopy saves the copy on the target, which does not serve it yet.
func (s *shard) importCopy(request step) (struct{}, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if request.Epoch <= s.slots[request.Slot].epoch {
		return struct{}{}, errStaleStep
	}

	s.commit(record{Slot: request.Slot, Epoch: request.Epoch, ClearsRows: true, Rows: request.Rows})
	return struct{}{}, nil
}

// fence stops the source from serving the slot, and returns the writes since the export.
func (s *shard) fence(request step) (rows, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	slot := &s.slots[request.Slot]
	if slot.changes == nil || slot.exportEpoch != request.Epoch {
		return nil, errStaleStep
	}

	s.commit(record{Slot: request.Slot, Epoch: request.Epoch, IsServing: false})
	changes := slot.changes
	slot.changes = nil
	return changes, nil
}

// activate completes the target's copy, and begins to serve it.
func (s *shard) activate(request step) (struct{}, error) {
	s.mu.Lock()
	defer s.mu.Unlock()

	slot := &s.slots[request.Slot]
	if slot.epoch == request.Epoch && !slot.isServing {
		s.commit(record{Slot: request.Slot, Epoch: request.Epoch, IsServing: true, Rows: request.Rows})
	}
	return struct{}{}, nil
}

// clean frees the source's rows, unless a later migration has brought the slot back.
func (s *shard) clean(request step) (struct{}, error) {
	s.mu.Lock()
	defer s.mu.Unlock()

	slot := &s.slots[request.Slot]
	if slot.epoch == request.Epoch {
		s.commit(record{Slot: request.Slot, Epoch: slot.epoch, IsServing: slot.isServing, ClearsRows: true})
	}
	return struct{}{}, nil
}

// resume aborts a migration on the source. Its new epoch makes the source reject that migration's delayed steps.
func (s *shard) resume(request step) (struct{}, error) {
	s.mu.Lock()
	defer s.mu.Unlock()

	slot := &s.slots[request.Slot]
	if slot.epoch <= request.Epoch {
		s.commit(record{Slot: request.Slot, Epoch: request.Epoch, IsServing: true})
		slot.changes = nil
	}
	return struct{}{}, nil
}

// commit makes a change durable, and applies it.
func (s *shard) commit(r record) {
	s.journal.Append(r)
	s.journal.Sync()
	s.apply(r)

	if s.journal.Len() > maxJournalRecords {
		s.checkpoint()
	}
}

func (s *shard) apply(r record) {
	slot := &s.slots[r.Slot]
	slot.epoch = r.Epoch
	slot.isServing = r.IsServing

	if r.ClearsRows {
		clear(slot.rows)
	}
	maps.Copy(slot.rows, r.Rows)
	maps.DeleteFunc(slot.rows, func(_, value string) bool { return value == "" })
}

func (s *shard) checkpoint() {
	var records []record
	for i, slot := range s.slots {
		records = append(records, record{Slot: i, Epoch: slot.epoch, IsServing: slot.isServing, Rows: slot.rows})
	}
	s.journal.Rewrite(records)
}
