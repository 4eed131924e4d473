package main

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"tornpage/experiments/examples/searchbench/failoverlog/api"
	"tornpage/experiments/examples/searchbench/internal/node"
)

const replicateMethod node.Method[batch, struct{}] = "replicate"

// batch is what a primary sends to the other replica.
type batch struct {
	Epoch      int
	IsFullCopy bool // Entries replace the receiver's log, whose end may be from an earlier primary
	Start      int  // the number of entries before Entries
	Entries    []string
}

// replica is one copy of the log.
//
// It acts as the primary only in an epoch that it has started itself, and stops after any failed call.
// It must then start another epoch, in which the monitor and the standby reject its delayed requests.
type replica struct {
	name           string
	other, monitor *node.Peer

	mu         sync.Mutex
	entries    []string
	journal    node.Journal[string]
	epoch      int // the highest that this process has seen; 0 until the monitor has answered
	isPrimary  bool
	hasStandby bool
}

func openReplica(name, other, monitor string) *replica {
	r := &replica{
		name:    name,
		other:   &node.Peer{Host: other, Timeout: callTimeout},
		monitor: &node.Peer{Host: monitor, Timeout: callTimeout},
	}

	r.entries = r.journal.Read()
	r.journal.Rewrite(r.entries)
	return r
}

func (r *replica) append(entry string) (api.Reply, error) {
	r.mu.Lock()
	defer r.mu.Unlock()

	if !r.isPrimary {
		return api.Reply{NotPrimary: true}, nil
	}

	start := len(r.entries)
	r.store([]string{entry})
	if r.hasStandby {
		return api.Reply{}, r.sendFrom(start)
	}
	return api.Reply{}, nil
}

func (r *replica) read(struct{}) (api.Reply, error) {
	r.mu.Lock()
	defer r.mu.Unlock()

	if !r.isPrimary {
		return api.Reply{NotPrimary: true}, nil
	}

	// An empty batch proves that the standby has not taken over. Without a standby, no other replica can.
	var err error
	if r.hasStandby {
		err = r.sendFrom(len(r.entries))
	}
	return api.Reply{Entries: slices.Clone(r.entries)}, err
}

// store appends entries durably. The caller holds mu.
func (r *replica) store(entries []string) {
	if len(entries) == 0 {
		return
	}

	for _, entry := range entries {
		r.journal.Append(entry)
	}
	r.journal.Sync()
	r.entries = append(r.entries, entries...)
}

// sendFrom sends the end of the log to the other replica. The caller holds mu.
func (r *replica) sendFrom(start int) error {
	_, err := replicateMethod.Call(context.Background(), r.other, batch{Epoch: r.epoch, Start: start, Entries: r.entries[start:]})
	if err != nil {
		r.isPrimary = false
	}
	return err
}

// replicate stores a batch from the primary.
func (r *replica) replicate(b batch) (struct{}, error) {
	r.mu.Lock()
	defer r.mu.Unlock()

	// An earlier process of this replica may have been promoted, which only the monitor remembers.
	if r.epoch == 0 {
		return struct{}{}, errors.New("the current epoch is not known yet")
	}
	if b.Epoch < r.epoch {
		return struct{}{}, errStaleEpoch
	}
	r.observeEpoch(b.Epoch)

	switch {
	case b.IsFullCopy:
		r.journal.Rewrite(b.Entries)
		r.entries = b.Entries
	case b.Start == len(r.entries):
		r.store(b.Entries)
	default:
		return struct{}{}, errors.New("the batch does not continue the log")
	}
	return struct{}{}, nil
}

// observeEpoch ends this replica's time as the primary if a later epoch has begun. The caller holds mu.
func (r *replica) observeEpoch(epoch int) {
	if epoch > r.epoch {
		r.epoch = epoch
		r.isPrimary = false
	}
}

// followMonitor sends heartbeats for ever, and takes up the role that the monitor assigns.
func (r *replica) followMonitor() {
	for ; ; time.Sleep(heartbeatInterval) {
		current, err := heartbeatMethod.Call(context.Background(), r.monitor, r.name)
		if err != nil {
			continue
		}

		r.mu.Lock()
		r.observeEpoch(current.View.Epoch)
		if current.View.Primary == r.name && !r.isPrimary {
			r.startEpoch(current.View.Epoch, "")
		}
		needsStandby := r.isPrimary && !r.hasStandby
		r.mu.Unlock()

		if needsStandby && current.OtherIsAlive {
			r.addStandby()
		}
	}
}

// startEpoch asks the monitor to end an epoch, and to start one with this replica as the primary. The caller holds mu.
func (r *replica) startEpoch(previous int, standby string) {
	next, err := changeViewMethod.Call(context.Background(), r.monitor, view{Epoch: previous, Primary: r.name, Standby: standby})
	if err != nil {
		r.isPrimary = false
		return
	}

	r.epoch = next.Epoch
	r.isPrimary = true
	r.hasStandby = standby != ""
}

// addStandby copies the log to the other replica while clients go on, and then makes it the standby.
func (r *replica) addStandby() {
	r.mu.Lock()
	full := batch{Epoch: r.epoch, IsFullCopy: true, Entries: slices.Clone(r.entries)}
	r.mu.Unlock()

	_, err := replicateMethod.Call(context.Background(), r.other, full)

	r.mu.Lock()
	defer r.mu.Unlock()
	if err != nil {
		r.isPrimary = false
		return
	}

	// The monitor may promote a standby at once, so it first needs the entries that came during the copy.
	if len(r.entries) > len(full.Entries) {
		if r.sendFrom(len(full.Entries)) != nil {
			return
		}
	}
	r.startEpoch(full.Epoch, r.other.Host)
}
