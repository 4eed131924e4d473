package controller

import (
	"fmt"
	"slices"

	"tornpage/engine/lake/internal/proto"
	"tornpage/engine/lake/internal/rpc"
	"tornpage/engine/wal"
)

// These limits bound the cluster map, which every heartbeat carries.
const (
	maxTimelines  = 256
	maxNameLength = 255
)

func (c *controller) listen() {
	s := rpc.Listen(c.m, c.cfg.Port)
	rpc.Handle(s, func(_ *proto.GetMap, r rpc.Responder) { r.Reply(c.current, nil) })
	rpc.Handle(s, c.handleLease)
	rpc.HandleBlocking(s, c.createBranch)
	rpc.HandleBlocking(s, c.deleteBranch)
	rpc.HandleBlocking(s, c.moveShard)
	rpc.HandleBlocking(s, c.moveSafekeepers)
}

func addTimeline(m *proto.ClusterMap, name string, parent proto.TimelineID, start wal.LSN) {
	m.Timelines = append(m.Timelines, proto.Timeline{
		ID: m.NextTimeline, Parent: parent, Name: name, StartLSN: start, CutoffLSN: start, UploadedLSN: start, ArchiveLSN: start,
	})
	m.NextTimeline++
}

// createBranch adds an entry to the map and copies no data.
func (c *controller) createBranch(req *proto.CreateBranch) (_ *proto.ClusterMap, err error) {
	c.update(func(next *proto.ClusterMap) {
		parent, existing := next.Owner(req.Parent, req.LSN), next.Named(req.Name)
		switch {
		case req.Name == "" || len(req.Name) > maxNameLength:
			err = fmt.Errorf("%w: a branch name must have 1 to %d bytes", rpc.Invalid, maxNameLength)
		case parent == nil:
			err = fmt.Errorf("%w: %d", rpc.NotFound, req.Parent)
		case existing != nil:
			if existing.ID == proto.Main || existing.Parent != parent.ID || existing.StartLSN != req.LSN {
				err = fmt.Errorf("%w: a different timeline is already named %q", rpc.Invalid, req.Name)
			}
		case len(next.Timelines) >= maxTimelines:
			err = fmt.Errorf("%w: the limit is %d timelines; delete a branch first", rpc.Invalid, maxTimelines)
		case req.LSN < parent.CutoffLSN:
			err = fmt.Errorf("%w: timeline %q retains history from %v, not %v", rpc.TooOld, parent.Name, parent.CutoffLSN, req.LSN)
		case !c.committed(parent, req.LSN):
			c.heartbeatNow()
			err = fmt.Errorf("%v is not known to be committed on timeline %q", req.LSN, parent.Name)
		default:
			addTimeline(next, req.Name, parent.ID, req.LSN)
			c.m.Mark("controller.branch-created")
		}
	})
	return c.current, err
}

// committed reports whether pageservers can reach lsn even if t's compute never returns.
func (c *controller) committed(t *proto.Timeline, lsn wal.LSN) bool {
	return lsn <= t.UploadedLSN || t.Membership.Quorum(c.cfg.Quorum.Size, func(member proto.Member) bool {
		s := c.reportedCopy(member.Node, t)
		return s != nil && s.Member == member && s.CommitLSN >= lsn
	})
}

func (c *controller) deleteBranch(req *proto.DeleteBranch) (_ *proto.ClusterMap, err error) {
	deleted := c.update(func(next *proto.ClusterMap) {
		switch {
		case req.Timeline >= next.NextTimeline:
			err = fmt.Errorf("%w: %d", rpc.NotFound, req.Timeline)
		case req.Timeline == proto.Main:
			err = fmt.Errorf("%w: the main timeline cannot be deleted", rpc.Invalid)
		case len(next.BranchPoints(req.Timeline)) > 0:
			err = fmt.Errorf("%w: timeline %d has branches; delete them first", rpc.Invalid, req.Timeline)
		default:
			next.Timelines = slices.DeleteFunc(next.Timelines, func(t proto.Timeline) bool { return t.ID == req.Timeline })
		}
	})
	if deleted {
		delete(c.timelines, req.Timeline)
		c.m.Mark("controller.branch-deleted")
	}
	return c.current, err
}

func (c *controller) moveShard(req *proto.MoveShard) (*proto.ClusterMap, error) {
	if shards := len(c.current.Shards); req.Shard >= uint32(shards) || !slices.Contains(c.cfg.Pageservers, req.Node) {
		return nil, fmt.Errorf("%w: choose a shard below %d and a pageserver from %q", rpc.Invalid, shards, c.cfg.Pageservers)
	}
	c.update(func(next *proto.ClusterMap) { c.attach(&next.Shards[req.Shard], req.Node) })
	if c.current.Shards[req.Shard].Node != req.Node {
		return nil, fmt.Errorf("pageserver %s is offline", req.Node)
	}
	return c.current, nil
}

func (c *controller) moveSafekeepers(req *proto.MoveSafekeepers) (*proto.ClusterMap, error) {
	wanted, slots := map[int]string{}, c.cfg.Quorum.Members
	for _, name := range req.Nodes {
		i := slices.Index(c.cfg.Safekeepers, name)
		if i < 0 || wanted[i%slots] != "" {
			return nil, fmt.Errorf("%w: choose from %q, at most one for each of the %d slots", rpc.Invalid, c.cfg.Safekeepers, slots)
		}
		wanted[i%slots] = name
	}
	t := c.current.Timeline(req.Timeline)
	if t == nil {
		return nil, fmt.Errorf("%w: %d", rpc.NotFound, req.Timeline)
	}
	c.stateOf(t.ID).wanted = wanted
	members := t.Membership.Nodes()
	if t.Membership.Joint() || slices.ContainsFunc(req.Nodes, func(name string) bool { return !slices.Contains(members, name) }) {
		c.heartbeatNow()
		return nil, fmt.Errorf("the move of timeline %q to %q has not finished", t.Name, req.Nodes)
	}
	return c.current, nil
}
