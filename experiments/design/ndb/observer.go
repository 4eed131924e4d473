package ndb

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"tornpage/checkers"
	"tornpage/engine/db"
	"tornpage/engine/ndb"
	"tornpage/experiments/design/internal/violation"
	"tornpage/experiments/scenario"
)

// Gauges of the design, for demos and the playground.
const (
	UnsavedCommits = "commits only in memory"
	LostCommits    = "commits lost"
	DurableEpoch   = "durable epoch"
	Member         = "member" // 1 on each active data node
)

// observer accounts for what system restarts lose, and feeds the checker of a checked run.
type observer struct {
	env   *scenario.Env
	cfg   *ndb.Config
	check *checker // nil outside checked runs

	view    ndb.ViewID
	members ndb.NodeSet
	active  ndb.NodeSet
	split   *violation.First // replaces the checker in a measured run
	lagging string           // a node that should have complete replicas, and is not active
	saved   ndb.Epoch
	unsaved map[ndb.Epoch]epochCommits
	isLate  bool // a global checkpoint is overdue
}

// epochCommits is the acknowledged commits of one epoch.
type epochCommits struct {
	count       int
	first, last time.Duration
}

func newObserver(env *scenario.Env, cfg *ndb.Config) *observer {
	o := &observer{env: env, cfg: cfg, unsaved: map[ndb.Epoch]epochCommits{}, split: violation.NewFirst(env, "partition", "view")}
	if env.Mode == scenario.Checked {
		o.check = newChecker(env, cfg)
	}
	return o
}

func (o *observer) events() ndb.Events {
	e := ndb.Events{Acknowledged: o.acknowledged, Activated: o.activated, Saved: o.epochSaved}
	if o.env.Metrics != nil {
		e.Logged = o.env.Metrics.Logged
	}
	if c := o.check; c != nil {
		e.Served, e.Prepared, e.Applied, e.Installed, e.Decided = c.served, c.prepared, c.applied, c.installed, c.decided
		e.Sending, e.Handling = c.sending, c.handling
		e.Started = func(node ndb.NodeID, inUse func() []string) { o.env.WatchLeaks(o.cfg.DataNodes[node], inUse) }
	}
	return e
}

func (o *observer) verdicts() (all []checkers.Verdict) {
	for _, result := range o.check.results {
		all = append(all, result.Verdict())
	}
	return all
}

// checkSplit reports two halves that both continue. Only a cluster without an arbitrator allows that.
func (o *observer) checkSplit(view ndb.View) {
	o.split.Count(1)
	isRival := o.active != 0 && view.Active&o.active == 0 && view.ID.Generation() == o.view.Generation()
	if isRival && len(o.cfg.ManagementNodes) == 0 {
		o.split.Fail("both %v and %v continued as the cluster"+withoutArbitration, o.cfg.NamesOf(o.active), o.cfg.NamesOf(view.Active))
	}
	o.active = view.Active
}

func (o *observer) acknowledged(txn ndb.TxnID, token db.Token, latency time.Duration) {
	rec := o.env.Recorder
	if o.env.Metrics != nil {
		o.env.Metrics.Committed(latency)
	}
	if o.check != nil {
		o.check.acknowledged(txn, token)
	}
	if e := ndb.EpochOf(token); rec.Rollbacks.Lost(token) { // the reply was delayed beyond the restart
		rec.Rollbacks[len(rec.Rollbacks)-1].Commits++
	} else if e > o.saved {
		c := o.unsaved[e]
		if c.count, c.last = c.count+1, rec.Now(); c.count == 1 {
			c.first = c.last
		}
		o.unsaved[e] = c
		o.noteLateCheckpoint()
	}
	o.showUnsaved()
}

// noteLateCheckpoint tells the statements once that commits are acknowledged although none becomes durable.
func (o *observer) noteLateCheckpoint() {
	if log, limit := o.env.Recorder.Narrative, 5*o.cfg.GCPInterval; log != nil && !o.isLate && o.loss().Span > limit {
		o.isLate = true
		log.Acted("the cluster", fmt.Sprintf("fell behind with global checkpoints: commits were acknowledged, but none had become durable for %v", limit))
	}
}

func (o *observer) epochSaved(saved ndb.Epoch) {
	if o.isLate {
		o.isLate = false
		o.env.Recorder.Narrative.Acted("the cluster", fmt.Sprintf("completed a global checkpoint again: %d acknowledged commits had not been durable", o.loss().Commits))
	}
	if o.check != nil {
		o.check.requireCheckpointSynced(saved)
		o.check.saved(saved)
	}
	o.forgetUpTo(saved)
}

func (o *observer) forgetUpTo(saved ndb.Epoch) {
	o.saved = max(o.saved, saved)
	o.env.Gauge("", DurableEpoch, int64(o.saved.Number()))
	maps.DeleteFunc(o.unsaved, func(e ndb.Epoch, _ epochCommits) bool { return e <= saved })
	o.showUnsaved()
}

func (o *observer) showUnsaved() {
	if o.env.OnGauge != nil {
		o.env.Gauge("", UnsavedCommits, int64(o.loss().Commits))
	}
}

// loss returns what a system restart to the last saved epoch loses.
func (o *observer) loss() (r checkers.Rollback) {
	epochs := slices.Sorted(maps.Keys(o.unsaved))
	for _, e := range epochs {
		r.Commits += o.unsaved[e].count
		r.Epochs, r.Span = len(epochs), max(r.Span, o.unsaved[e].last-o.unsaved[epochs[0]].first)
	}
	return r
}

func (o *observer) activated(view ndb.View, restored ndb.Epoch) {
	if o.env.Mode == scenario.Measured {
		o.checkSplit(view)
	}
	for id := range (o.members &^ view.Members()).All {
		o.env.Recorder.Narrative.Acted(o.cfg.DataNodes[id], "got excluded from the cluster: the other data nodes had lost contact with it")
	}
	o.members, o.lagging = view.Members(), ""

	// A real process cannot tell whether another one served before it.
	if view.ID.Generation() > max(o.view.Generation(), 1) && (o.view != 0 || o.env.Mode == scenario.Real) {
		o.forgetUpTo(restored)
		r := o.loss()
		r.From, r.Until = (restored + 1).Start(), ndb.FirstToken(view.ID)
		o.env.Recorder.Rollback(r)
		o.forgetUpTo(ndb.EpochOf(r.Until))
		o.env.Gauge("", LostCommits, int64(o.env.Recorder.Rollbacks.Commits()))
	}
	o.view = max(o.view, view.ID)
	for i, name := range o.cfg.DataNodes {
		o.env.Gauge(name, Member, int64(view.Active>>i&1))
		if i < int(view.Groups)*o.cfg.Replicas && !view.Active.Has(ndb.NodeID(i)) {
			o.lagging = name
		}
	}
	if o.check != nil {
		o.check.activated(view)
	}
}
