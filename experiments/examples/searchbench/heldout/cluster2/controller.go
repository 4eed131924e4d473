package main

import (
	"context"
	"time"

	"tornpage/experiments/examples/searchbench/heldout/cluster2/api"
	"tornpage/experiments/examples/searchbench/internal/node"
)

const retryInterval = 100 * time.Millisecond

// topology is the controller's durable state.
type topology struct {
	Owners    [api.Slots]int // indexes of shards
	Epoch     int            // of the latest migration
	Migration *migration     // that has not ended, or nil
}

type migration struct {
	Slot, Source, Target int

	// Once IsCommitted is saved, the target may be serving the slot, so the source must never serve it again.
	IsCommitted bool
	Changes     rows // that the target's copy lacks
}

// controller runs one migration at a time. Only the goroutine of run uses its state.
type controller struct {
	shards    []*node.Peer
	busySlots chan int
	journal   node.Journal[topology]
	topology
}

func openController(shards []*node.Peer) *controller {
	c := &controller{shards: shards, busySlots: make(chan int, 1)}
	for _, saved := range c.journal.Read() {
		c.topology = saved
	}
	c.save()
	return c
}

func (c *controller) save() {
	c.journal.Rewrite([]topology{c.topology})
}

func (c *controller) noteBusy(slot int) (struct{}, error) {
	select {
	case c.busySlots <- slot:
	default: // the shard will report the slot again
	}
	return struct{}{}, nil
}

func (c *controller) run() {
	if c.Migration != nil {
		c.finish(c.Migration)
	}

	for slot := range c.busySlots {
		source := c.Owners[slot]
		m := &migration{Slot: slot, Source: source, Target: (source + 1) % len(c.shards)}
		c.Epoch++
		c.Migration = m
		c.save()

		if changes, err := c.prepare(m); err == nil {
			m.IsCommitted = true
			m.Changes = changes
			c.save()
		}
		c.finish(m)
	}
}

// prepare copies the slot to the target and then fences the source. It returns the writes that came during the copy.
func (c *controller) prepare(m *migration) (changes rows, err error) {
	ctx := context.Background()
	request := step{Slot: m.Slot, Epoch: c.Epoch}

	copied, err := exportMethod.Call(ctx, c.shards[m.Source], request)
	if err != nil {
		return nil, err
	}
	if _, err := importMethod.Call(ctx, c.shards[m.Target], step{Slot: m.Slot, Epoch: c.Epoch, Rows: copied}); err != nil {
		return nil, err
	}
	return fenceMethod.Call(ctx, c.shards[m.Source], request)
}

// finish lets the target serve the slot if the migration has committed, and otherwise the source.
func (c *controller) finish(m *migration) {
	source, target := c.shards[m.Source], c.shards[m.Target]
	request := step{Slot: m.Slot, Epoch: c.Epoch}

	if m.IsCommitted {
		deliver(activateMethod, target, step{Slot: m.Slot, Epoch: c.Epoch, Rows: m.Changes})
		c.Owners[m.Slot] = m.Target
		go deliver(cleanMethod, source, request)
	} else {
		deliver(resumeMethod, source, request)
	}

	c.Migration = nil
	c.save()
}

// deliver repeats a step until the shard confirms it.
func deliver(method node.Method[step, struct{}], shard *node.Peer, request step) {
	for {
		if _, err := method.Call(context.Background(), shard, request); err == nil {
			return
		}
		time.Sleep(retryInterval)
	}
}
