// Package controller is lake's control plane. It owns the cluster map: which
// pageserver has each shard, which safekeepers have each timeline, where
// branches begin and how much history is retained.
//
// The map is one object, replaced by compare-and-swap and published only once
// stored. Running computes commit and read without the controller.
package controller

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"time"

	"tornpage/engine/host"
	"tornpage/engine/internal/codec"
	"tornpage/engine/lake/config"
	"tornpage/engine/lake/internal/proto"
	"tornpage/engine/lake/internal/rpc"
	"tornpage/engine/objects"
)

const mapKey = "cluster-map"

type controller struct {
	m       host.Machine
	cfg     *config.Config
	client  *rpc.Client
	store   *objects.Client
	started time.Duration

	updating *host.Latch
	current  *proto.ClusterMap // published
	proposed *proto.ClusterMap // being stored, or equal to current
	stored   []byte            // the object's content

	nodes     map[string]*node
	timelines map[proto.TimelineID]*timelineState
	round     uint64     // incremented to request heartbeats at once
	wake      *host.Cond // round has changed
	replies   uint64     // heartbeats completed
	changed   *host.Cond // replies or current has changed
}

// node is what heartbeats have shown of a safekeeper or pageserver.
type node struct {
	lastHeard time.Duration
	sentMap   *proto.ClusterMap // the map that reply answers; nil before the first reply
	reply     proto.HeartbeatReply
}

// timelineState is the controller's volatile state for a timeline.
type timelineState struct {
	wanted map[int]string // by slot: safekeepers that an operator asked for
	sync   syncPoint
	retention
}

// Run serves forever, unless the stored cluster map is unusable.
func Run(m host.Machine, cfg *config.Config) error {
	c := &controller{
		m: m, cfg: cfg, client: rpc.NewClient(m, cfg.Port, cfg.Timeout), store: objects.NewClient(m, cfg.Objects),
		updating: host.NewLatch(m, host.WaitWork), wake: m.NewCond(host.WaitWork), changed: m.NewCond(host.WaitWork),
		nodes: map[string]*node{}, timelines: map[proto.TimelineID]*timelineState{},
	}
	if err := c.load(); err != nil {
		return fmt.Errorf("object %q: %w", mapKey, err)
	}
	c.started = m.Now()
	for _, name := range slices.Concat(cfg.Safekeepers, cfg.Pageservers) {
		c.nodes[name] = &node{lastHeard: m.Now()}
		m.Go("heartbeat "+name, func() { c.sendHeartbeats(name) })
	}
	c.listen()
	m.Go("retention", c.runRetention)
	for {
		seen := c.replies
		c.update(func(next *proto.ClusterMap) {
			c.placeShards(next)
			for i := range next.Timelines {
				c.placeTimeline(&next.Timelines[i])
			}
		})
		for seen == c.replies {
			c.changed.Wait()
		}
	}
}

// load reads or creates the map and stores a new version of it, so that a put
// still in flight from an earlier run fails its precondition.
func (c *controller) load() (err error) {
	for {
		if c.stored, err = c.read(); err != nil {
			return err
		}
		next := &proto.ClusterMap{}
		if c.stored == nil {
			next.StripePages, next.Shards = uint32(c.cfg.StripePages), make([]proto.Attachment, c.cfg.Shards)
			addTimeline(next, "main", proto.Main, proto.FirstLSN)
		} else if err := codec.Decode(c.stored, next); err != nil {
			return err
		}
		if err := c.checkNodes(next); err != nil {
			return err
		}
		if err := c.publish(next); !errors.Is(err, objects.ErrPrecondition) {
			return err
		}
	}
}

func (c *controller) checkNodes(m *proto.ClusterMap) error {
	for _, t := range m.Timelines {
		if n := len(t.Membership.Members); n > 0 && n != c.cfg.Quorum.Members {
			return fmt.Errorf("timeline %q has %d members; configure the quorum that it was created with", t.Name, n)
		}
		for _, name := range t.Membership.Nodes() {
			if !slices.Contains(c.cfg.Safekeepers, name) {
				return fmt.Errorf("timeline %q is stored on safekeeper %q; add it to the configuration", t.Name, name)
			}
		}
	}
	for i, a := range m.Shards {
		if a.Node != "" && !slices.Contains(c.cfg.Pageservers, a.Node) {
			return fmt.Errorf("shard %d is attached to pageserver %q; add it to the configuration", i, a.Node)
		}
	}
	return nil
}

// read blocks until the store returns the map, or nil if there is none.
func (c *controller) read() ([]byte, error) {
	for failures := 0; ; failures++ {
		b, err := c.store.Get(mapKey)
		if errors.Is(err, objects.ErrNotFound) {
			return nil, nil
		} else if !errors.Is(err, objects.ErrUnavailable) {
			return b, err
		}
		c.m.Sleep(rpc.Backoff(failures, c.cfg.Timeout))
	}
}

// publish stores next as the new version and then makes it visible.
func (c *controller) publish(next *proto.ClusterMap) error {
	next.Version++
	c.proposed = next
	content := codec.Append(nil, next)
	for c.compareAndSwap(content) != nil {
		found, err := c.read()
		if err != nil {
			return err
		} else if bytes.Equal(found, content) {
			break
		} else if !bytes.Equal(found, c.stored) {
			return fmt.Errorf("%w (is a second controller running?)", objects.ErrPrecondition)
		}
	}
	c.m.Mark("controller.map-stored")
	c.current, c.stored = next, content
	c.changed.Broadcast()
	return nil
}

func (c *controller) compareAndSwap(content []byte) error {
	if c.stored == nil {
		return c.store.PutIfAbsent(mapKey, content)
	}
	return c.store.PutIfMatch(mapKey, content, objects.ETagOf(c.stored))
}

// update publishes the map as edited and reports whether it changed. edit must not block.
func (c *controller) update(edit func(next *proto.ClusterMap)) bool {
	c.updating.Lock()
	defer c.updating.Unlock()
	next := c.current.Clone()
	edit(next)
	if bytes.Equal(codec.Append(make([]byte, 0, len(c.stored)), next), c.stored) {
		return false
	}
	if err := c.publish(next); err != nil {
		c.m.Exit(fmt.Errorf("controller: cannot replace object %q: %w", mapKey, err))
	}
	c.heartbeatNow()
	return true
}

func (c *controller) heartbeatNow() {
	c.round++
	c.wake.Broadcast()
}

func (c *controller) sendHeartbeats(name string) {
	n, failures := c.nodes[name], 0
	for {
		sent, round, pause := c.current, c.round, c.cfg.Heartbeat
		var reply proto.HeartbeatReply
		if err := c.client.Call(name, &proto.Heartbeat{Map: *sent, Directives: c.directives(name)}, &reply, host.WaitWork); err != nil {
			pause = rpc.Backoff(failures, c.cfg.Timeout)
			failures++
		} else {
			n.lastHeard, n.sentMap, n.reply, failures = c.m.Now(), sent, reply, 0
			c.recordUploads(reply.Progress)
		}
		c.replies++
		c.changed.Broadcast()
		rpc.Await(c.m, c.wake, pause, func() bool { return c.round != round })
	}
}

func (c *controller) online(name string) bool {
	n := c.nodes[name]
	return n != nil && c.m.Now()-n.lastHeard < c.cfg.Offline+c.cfg.Heartbeat
}

func (c *controller) stateOf(id proto.TimelineID) *timelineState {
	if c.timelines[id] == nil {
		c.timelines[id] = &timelineState{}
	}
	return c.timelines[id]
}

// placeShards reattaches the shards of pageservers that restarted or are offline.
// It need not wait for the old owner to stop: generations keep the two apart.
func (c *controller) placeShards(next *proto.ClusterMap) {
	servers := c.cfg.Pageservers
	for i := range next.Shards {
		name := next.Shards[i].Node
		for try := 0; try < len(servers) && !c.online(name); try++ {
			name = servers[(i+try)%len(servers)]
		}
		c.attach(&next.Shards[i], name)
	}
}

// attach assigns a shard to the current run of a pageserver, if that is online.
func (c *controller) attach(a *proto.Attachment, name string) {
	n := c.nodes[name]
	if !c.online(name) || n.sentMap == nil || a.Node == name && a.Incarnation == n.reply.Incarnation {
		return
	}
	if a.Node != "" && a.Node != name {
		c.m.Mark("controller.shard-moved")
	}
	*a = proto.Attachment{Node: name, Incarnation: n.reply.Incarnation, Generation: a.Generation + 1}
}
