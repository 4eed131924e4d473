package lake

import (
	"fmt"

	"tornpage/engine/host"
	"tornpage/engine/lake/internal/proto"
	"tornpage/engine/lake/internal/rpc"
	"tornpage/engine/wal"
)

// adminTimeouts is how many request timeouts an Admin call keeps retrying for.
const adminTimeouts = 5

// Admin sends an operator's requests to the controller. Calls block. One that
// times out (host.ErrTimeout) may still take effect, and can be repeated safely.
type Admin struct {
	m      host.Machine
	cfg    *Config
	client *rpc.Client
}

// Timeline describes the main timeline or a branch.
type Timeline struct {
	ID, Parent  TimelineID
	Name        string
	StartLSN    wal.LSN // the branch point
	CutoffLSN   wal.LSN // the oldest LSN that can be read or branched from
	UploadedLSN wal.LSN // layers up to here are in the object store
	Safekeepers []string
}

// NewAdmin returns a client of the controller.
func NewAdmin(m host.Machine, cfg Config) *Admin {
	c := cfg.WithDefaults()
	return &Admin{m, c, rpc.NewClient(m, c.Port, c.Timeout)}
}

func (a *Admin) call(req rpc.Request) (*proto.ClusterMap, error) {
	deadline := a.m.Now() + adminTimeouts*a.cfg.Timeout
	for failures := 0; ; failures++ {
		reply := &proto.ClusterMap{}
		err := a.client.Call(a.cfg.Controller, req, reply, host.WaitWork)
		if err == nil || rpc.CodeOf(err) != rpc.Unavailable {
			return reply, err
		}
		if a.m.Now() >= deadline {
			return nil, fmt.Errorf("%w: %w", host.ErrTimeout, err)
		}
		a.m.Sleep(rpc.Backoff(failures, a.cfg.Timeout))
	}
}

// Timelines lists all timelines, parents first.
func (a *Admin) Timelines() (list []Timeline, err error) {
	m, err := a.call(&proto.GetMap{})
	if err != nil {
		return nil, err
	}
	for _, t := range m.Timelines {
		list = append(list, Timeline{t.ID, t.Parent, t.Name, t.StartLSN, t.CutoffLSN, t.UploadedLSN, t.Membership.Nodes()})
	}
	return list, nil
}

// CreateBranch creates a timeline that shares the parent's records ending at or
// below lsn, which must be committed and retained. No data is copied.
func (a *Admin) CreateBranch(name string, parent TimelineID, lsn wal.LSN) (TimelineID, error) {
	m, err := a.call(&proto.CreateBranch{Name: name, Parent: parent, LSN: lsn &^ 7})
	if err != nil {
		return 0, fmt.Errorf("create branch %.300q: %w", name, err)
	}
	return m.Named(name).ID, nil
}

// DeleteBranch deletes a timeline that has no branches. Its computes stop.
func (a *Admin) DeleteBranch(id TimelineID) error {
	_, err := a.call(&proto.DeleteBranch{Timeline: id})
	return err
}

// MoveShard attaches a shard to a pageserver, whether or not its owner is alive.
func (a *Admin) MoveShard(shard uint32, pageserver string) error {
	_, err := a.call(&proto.MoveShard{Shard: shard, Node: pageserver})
	return err
}

// MoveSafekeepers makes each named safekeeper the timeline's member in its slot,
// through a joint membership, while the compute keeps running.
func (a *Admin) MoveSafekeepers(id TimelineID, safekeepers ...string) error {
	_, err := a.call(&proto.MoveSafekeepers{Timeline: id, Nodes: safekeepers})
	return err
}
