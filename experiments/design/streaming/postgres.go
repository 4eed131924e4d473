package streaming

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"tornpage/checkers"
	"tornpage/engine/compute"
	"tornpage/engine/db"
	"tornpage/engine/host"
	"tornpage/engine/standby"
	"tornpage/engine/wal"
	"tornpage/experiments/scenario"
	"tornpage/faults"
	"tornpage/sim"
)

// The setting that chooses between the two behaviours of package standby.
const (
	likeKey      = "streaming.like"
	likeStrict   = "strict"
	likePostgres = "postgres"
)

func readLikePostgres(v *scenario.Values) bool {
	field := v.Config(likeKey, "postgres has the anomalies of PostgreSQL's streaming replication; strict rules them out")
	return field.Runtime().Choice(likePostgres, likePostgres, likeStrict) == likePostgres
}

// extendForPostgres adds to a hunt what only PostgreSQL's behaviour has.
func extendForPostgres(layout *scenario.Values, f *scenario.Faults) {
	if !readLikePostgres(layout) {
		return
	}

	// A standby that rarely writes a page keeps an old minimum recovery point, and after a restart
	// it has much WAL to replay, which it reads from a slow disk.
	f.Profile = f.Profile.With(faults.Profile{Cancels: true, Variants: []faults.Variant{{Config: []faults.KV{
		{Key: "standby.pool.pages", Value: "256"}, {Key: "checkpoint.records", Value: "2000"}, {Key: "wal.segment", Value: "16KiB"},
		{Key: "disk.cache", Value: "1"}, {Key: "disk.profile", Value: "gp3"}, {Key: "value.bytes", Value: "900"},
	}}}})
}

// standbyLag records how far a synchronous standby is behind what clients have seen, on one timeline.
// The pair uses it to explain a failover's losses to the checks.
type standbyLag struct {
	writerName string
	timeline   uint64
	writer     *standby.Writer // the latest boot's
	flushedLSN wal.LSN         // the most that the standby has ever synced; 0 until it has joined this timeline

	// These matter under remote_write.
	writtenLSN wal.LSN // the highest LSN that earlier boots of the standby have written
	droppedLSN wal.LSN // writtenLSN when the standby last lost its page cache
}

// weakenGuarantees returns what is left of the strict design's guarantees, and tells the checks what to excuse.
func (p *pair) weakenGuarantees(g scenario.Guarantees) scenario.Guarantees {
	env, cfg := p.env, &p.cfg
	if env.LikePostgres = cfg.LikePostgres; env.LikePostgres {
		g &^= scenario.ConsistentPrefix
	}
	if cfg.Synchronous == 0 || !cfg.LikePostgres && !cfg.Write {
		return g
	}

	if env.Mode == scenario.Checked {
		p.lag.writerName, p.boots = p.writer, map[string]*serverBoot{}
		env.ExcuseLoss = p.excuseLoss
		env.OnServe(p.beginServing)
	}
	return g &^ (scenario.DurableAfterFailover | scenario.Linearizable | scenario.ReadYourWrites)
}

// newWriter returns the storage of one boot of a writer, and prepares its engine.
func (p *pair) newWriter(m host.Machine, eng *compute.Engine, onWake func()) *standby.Writer {
	cfg := p.config(m)
	var writer *standby.Writer
	writer = standby.NewWriter(scenario.OnMark(m, func(mark string) {
		if mark == "standby.log-gone" && p.env.Mode == scenario.Checked {
			p.checkRetention(m.Name(), writer)
		}
	}), cfg, eng.Pool())
	if earlier := p.lag.writer; earlier != nil {
		p.retention.earlierEnd = max(p.retention.earlierEnd, earlier.Storage.End())
	}
	p.lag.writer = writer
	p.env.Recorder.Narrative.KeepsWAL(m.Name(), func() string {
		if p.writer != m.Name() || p.retention.newerEnd >= writer.Control().Redo {
			return ""
		}
		return "the standby " + peerOf(m.Name()) + " (see wal.held)"
	})

	if cfg.LikePostgres {
		eng.PublishOnWake(onWake)
	}
	if cfg.LikePostgres && cfg.Synchronous > 0 {
		eng.WaitForStandbys(writer)
	}
	if cfg.LikePostgres && p.env.Mode == scenario.Served { // the checks know only of the cancels in a plan
		eng.AllowCancel(writer.CancelWait)
	}
	return writer
}

// cancel implements scenario.Topology.Cancel. It does nothing on a server that is not serving as the writer.
func (p *pair) cancel(c faults.Cancel) (endedWait bool) {
	world := p.env.World
	isServing := c.Host == p.writer && c.Host == p.lag.writerName && world.Up(c.Host) && world.Boots(c.Host) == p.servingBoot
	if !isServing {
		return false
	}

	before := p.lag.writer.Released()
	p.lag.writer.CancelWaits()
	released := checkers.LSNRange{After: before, UpTo: p.lag.writer.Released()}
	p.cancelledAt = p.env.Recorder.Now()
	p.env.Recorder.Released = append(p.env.Recorder.Released, released)
	return released.UpTo > before
}

// beginServing is called when a writer has opened. If it was promoted, the old standby's losses are explained by now.
func (p *pair) beginServing(m host.Machine, _ db.Backend) {
	p.servingBoot = p.env.World.Boots(m.Name())
	if p.lag.timeline != p.timeline {
		p.lag = standbyLag{writerName: p.writer, timeline: p.timeline, writer: p.lag.writer}
		p.env.Recorder.EarlierReleased = len(p.env.Recorder.Released)
	}
}

// serverBoot is what the pair remembers of a server's latest boot.
type serverBoot struct {
	at       time.Duration
	received standby.Stats // while it was the standby
}

// noteBoot records whether a server may have lost unsynced WAL since its last boot.
func (p *pair) noteBoot(server string) {
	if p.env.ExcuseLoss == nil {
		return
	}
	world, lag := p.env.World, &p.lag
	last := cmp.Or(p.boots[server], &serverBoot{})
	p.boots[server] = &serverBoot{at: world.Now()}
	lag.writtenLSN = max(lag.writtenLSN, last.received.Written)

	// A kill leaves the page cache intact. A server exits when a sync fails, which drops dirty data.
	lostPower := slices.ContainsFunc(world.Crashes(), func(c sim.Crash) bool {
		return c.Machine == scenario.MachineOf(server) && c.At >= last.at
	})
	if server != lag.writerName && (lostPower || errors.Is(world.LastExit(server), host.ErrIO)) {
		lag.droppedLSN = lag.writtenLSN
	}
}

// watchStandby makes a standby keep p.lag up to date.
func (p *pair) watchStandby(server string, c *standby.Config) {
	if p.env.LossyFailover && p.env.Mode == scenario.Checked {
		c.Stats = &standby.Stats{}
		p.received = append(p.received, c.Stats)
	}
	if p.env.ExcuseLoss == nil {
		return
	}
	c.Stats = &p.boots[server].received
	c.Synced = func(lsn wal.LSN) {
		p.env.Recorder.Durable(lsn)
		p.lag.flushedLSN = max(p.lag.flushedLSN, lsn) // a standby that loses synced WAL has no excuse
	}
}

// standbyIsEligible reports whether the operator may promote a synchronous standby that can lag behind what
// clients have seen. It must have joined the writer's timeline, or else it would bring lost commits back.
// It must also have the workload's tables and first rows, which no client would create again.
func (p *pair) standbyIsEligible() bool {
	if p.env.ExcuseLoss == nil {
		return true
	}
	hasJoined := p.lag.timeline == p.timeline && p.lag.flushedLSN > 0
	return hasJoined && !p.hasSetupAbove(p.lag.flushedLSN)
}

// hasSetupAbove reports whether a commit above an LSN was shown before the workload's first operation.
func (p *pair) hasSetupAbove(lsn wal.LSN) bool {
	history := &p.env.Recorder.History
	isLacking := func(c checkers.Commit) bool {
		return c.LSN > lsn && (len(history.Ops) == 0 || c.Visible < history.Ops[0].Call)
	}
	return p.env.Settings.Compute.Relational && slices.ContainsFunc(history.Commits, isLacking)
}

// excuseLoss implements scenario.Env.ExcuseLoss.
func (p *pair) excuseLoss(commit wal.LSN, recovered bool, loss *checkers.StandbyLoss) bool {
	switch {
	case commit <= p.lag.flushedLSN: // the standby had it
		return false
	case recovered && p.env.LikePostgres:
		loss.Recovered++
	case p.env.Recorder.Released[p.env.Recorder.EarlierReleased:].Contains(commit):
		loss.Cancelled++
	case commit <= p.lag.droppedLSN && p.cfg.Write:
		loss.Unsynced++
	default:
		return false
	}
	return true
}
