package quorum

import (
	"errors"
	"slices"
	"time"

	"tornpage/checkers"
	"tornpage/engine"
	"tornpage/engine/cluster"
	"tornpage/engine/compute"
	"tornpage/engine/host"
	"tornpage/engine/quorum"
	"tornpage/engine/replica"
	"tornpage/experiments/design/internal/ha"
	"tornpage/experiments/scenario"
	"tornpage/faults"
)

const monitorName = ha.MonitorName

// Failover returns several instances on one volume, with a monitor that promotes a
// replica when the writer's lease expires.
func Failover() scenario.Design { return failoverDesign(nil) }

func failoverDesign(fixed *quorums) scenario.Design {
	d := volumeDesign(scenario.Design{
		Name: "failover", About: "a writer and replicas on one quorum volume, with automatic failover (Aurora)",
		Checks: []scenario.Check{ha.LeaseCheck, ha.PromotionCheck,
			{Name: "balance", Rule: "reads spread over the replicas", Violation: "The reader endpoint does not balance."},
		},
		Faults:     func(uses scenario.Features) scenario.Faults { return failoverFaults(uses, fixed) },
		Build:      func(env *scenario.Env) (scenario.Topology, error) { return buildFailover(env, fixed) },
		Variants:   [][]faults.KV{{{Key: "synchronous-commit", Value: string(scenario.CommitAsync)}}},
		ModelledOn: map[string]string{"failover": "Aurora", "failover synchronous-commit=off": "Aurora"},
		CellNotes:  []scenario.CellNote{longForkNote},
	}, fixed, readCluster)

	d.Settings = slices.DeleteFunc(d.Settings, func(s scenario.Setting) bool {
		return s.Key == "quorum.replicas" || s.Key == "quorum.move" || s.Key == "quorum.rebalance"
	})
	d.Settings, d.IneffectiveSettings = append(d.Settings, scenario.Declare(readBalanced)...), nil
	return d
}

// failoverCluster boots the instances of one run.
type failoverCluster struct {
	*volume
	members *ha.Cluster
	roles   uint64 // roles that instances have taken so far
}

func buildFailover(env *scenario.Env, fixed *quorums) (scenario.Topology, error) {
	if _, err := readInstances(env.Values); err != nil {
		return scenario.Topology{}, err
	}

	c := &failoverCluster{volume: newVolume(env, readSettings(env.Values, fixed))}
	cfg := c.settings.cluster
	count, replica := len(cfg.Instances), ""
	if count > 1 {
		replica = cfg.Instances[1]
	}
	if env.Mode&(scenario.Checked|scenario.Real) != 0 {
		count = max(count, targetedInstances)
	}

	var nodes []scenario.Node
	for i, name := range instanceNames(count) {
		nodes = append(nodes, env.ComputeNode(name, zones[i%len(zones)], c.bootInstance))
	}
	t := c.topology(replica, nodes...)
	c.members = ha.New(env, cfg.Instances...)
	c.members.AddTo(&t)
	t.Availability = append(t.Availability, faults.Tolerance{Servers: cfg.Instances, Of: faults.Stopped | faults.Paused, AtOnce: len(cfg.Instances) - 1})
	t.Instances = instanceNames(count) // a drawn switchover may name an idle one, and then has no effect
	if readBalanced(env.Values) {
		c.addReaderEndpoint(&t)
	}
	return t, checkRebuild(env)
}

func (c *failoverCluster) bootInstance(m host.Machine) {
	s := c.env.Settings
	for !slices.Contains(c.settings.cluster.Instances, m.Name()) {
		m.Sleep(time.Hour)
	}

	patience := c.env.ReplicaPatience(20 * time.Millisecond)
	cfg := s.Compute
	if len(cfg.Feedback.Writers) > 0 {
		cfg.Feedback.Writers = c.settings.cluster.Instances
	}
	var writer *observedWriter
	c.members.Join(m).Run(cluster.Instance{
		Compute: cfg,
		Replica: replica.Config{Patience: patience, Reach: s.Timeout / 4, Opened: c.env.ReplicaOpened(m)},
		Writer: func(m host.Machine, cfg *compute.Config) cluster.Writer {
			writer = c.newWriter(m, cfg)
			return writer
		},
		Follower: c.newFollower,
		Serve:    c.members.Serve,
		Opened: func(e *compute.Engine) {
			if c.env.Mode == scenario.Measured {
				c.writer = writer.writer
			}
			if writer.Opened(e); c.settings.quorum.Rebuild > 0 {
				writer.writer.OnStop(e.Stop)
			}
		},
		Ended: func(_ cluster.Role, why error) {
			c.env.Recorder.Exit(m, why)
			if c.settings.quorum.Rebuild > 0 && (errors.Is(why, engine.ErrFenced) || errors.Is(why, quorum.ErrStranded)) {
				c.members.WriterFenced(m.Name())
			}
		},
	})
}

// nextRole returns the volume's configuration for an instance that changes role.
func (c *failoverCluster) nextRole() quorum.Config {
	c.roles++
	q := c.settings.quorum
	q.Writers, q.Turn = c.settings.cluster.Instances, c.roles
	return q
}

// observedWriter is a cluster.Writer whose storage calls pass through the checks.
type observedWriter struct {
	scenario.ObservedStorage
	cluster.Changes
	writer *quorum.Writer
}

func (w *observedWriter) Stop(why error) { w.writer.Stop(why) }

func (c *failoverCluster) newWriter(m host.Machine, cfg *compute.Config) *observedWriter {
	q, w := c.nextRole(), &observedWriter{}
	w.writer = quorum.NewWriter(scenario.OnMark(m, func(mark string) {
		if mark == recoveredMark {
			w.TookOver(w.writer.Epoch(), w.writer.Durable())
		}
	}), q)
	w.Changes = w.writer
	w.ObservedStorage = c.env.Observe(scenario.WithBoot(m, q.Turn), cfg, w.writer)
	return w
}

func (c *failoverCluster) newFollower(m host.Machine, _ *replica.Config) cluster.Follower {
	q := c.nextRole()
	c.env.Recorder.Boot(checkers.Boot{Host: m.Name(), Boot: q.Turn, Follower: true})
	f := quorum.NewFollower(m, q)
	return observedFollower{c.env.Follow(m, f), f, f.Stop}
}

// observedFollower is a cluster.Follower whose calls pass through the checks.
type observedFollower struct {
	engine.Follower
	cluster.Changes
	stop func(error)
}

func (f observedFollower) Stop(why error) { f.stop(why) }

func failoverFaults(uses scenario.Features, fixed *quorums) scenario.Faults {
	f := volumeFaults(uses, fixed, failoverProfile(fixed), instanceAt(0), instanceAt(1), instanceAt(2), monitorName)
	f.Layouts = append(f.Layouts, ha.Layout(),
		faults.Vary("cluster.instances", "3", "3", "3", "3", "2", "4", "6", "16"), faults.Vary("cluster.order", "ascending", "descending"))
	f.Extend = func(layout *scenario.Values, f *scenario.Faults) {
		extendVolume(layout, fixed, f)
		targetInstances(layout, f)
		ha.ExtendFaults(layout, f)
	}
	f.Aimed = strikeWriters
	f.Config = append(f.Config, scenario.Dims(declare(fixed, readCluster))...)
	f.Marks = append(f.Marks, "cluster.decided", "cluster.opened", "cluster.renamed", "cluster.missed")
	f.RequiredMarks = append(f.RequiredMarks, "cluster.decided", "cluster.missed", "cluster.opened", "cluster.renamed", "quorum.replica-dropped", "quorum.stopped")
	if !uses.Has(scenario.Tables) {
		f.RequiredMarks = append(f.RequiredMarks, "cluster.warm", "cluster.lease-awaited")
	}
	return f
}

// strikeWriters draws what makes a cluster fail over while clients work: the first
// writer, and then any instance, is dead, asleep, or cut off, for a while that is
// mostly longer than a lease. Just before, the others may have lost its log. Where the
// old writer lives, some clients look for a writer anew and the rest stays with it.
func strikeWriters(seed uint64) (steps []faults.Step) {
	r := host.NewRand(host.RandKey(seed, "failover", 0, "aimed", 0))
	us := func(least, more uint64) time.Duration { return time.Duration(least+r.N(more)) * time.Microsecond }
	at, i := 120*time.Millisecond, uint64(0)
	for range 2 {
		at += us(0, 300_000)
		target, length := instanceAt(int(i)), us(20_000, 230_000)
		strike := func(from time.Duration, a faults.Action) {
			steps = append(steps, faults.Step{Trigger: faults.At(from), For: length, Action: a})
		}
		apart := func(from time.Duration, other faults.End, both bool) {
			strike(from, faults.Cut{Ends: faults.Ends{From: faults.HostEnd(target), To: other, Both: both}})
		}
		move := func() {
			for _, c := range scenario.TargetedClients() {
				steps = append(steps, faults.Step{Trigger: faults.At(at + us(20_000, 60_000)), For: time.Millisecond, Action: faults.Kill{Host: c}})
			}
		}
		if r.Chance(1, 2) {
			before := at - us(0, 15_000)
			apart(before, faults.HostEnd(instanceAt(int(i+1)%targetedInstances)), false)
			apart(before, faults.HostEnd(instanceAt(int(i+2)%targetedInstances)), false)
		}
		switch r.N(6) {
		case 0, 1:
			strike(at, faults.Kill{Host: target})
		case 2:
			apart(at, faults.ZoneEnd("app"), true)
		case 3: // nobody but its clients can reach it
			length += 200 * time.Millisecond
			apart(at, faults.HostEnd(monitorName), true)
			for _, z := range zones {
				apart(at, faults.ZoneEnd(z), true)
			}
			move()
		default: // it wakes before its clients have given up
			length = us(70_000, 70_000)
			strike(at, faults.Pause{Host: target})
			length += 30 * time.Millisecond
			apart(at, faults.HostEnd(monitorName), true) // nobody tells it then
			move()
		}
		i = r.N(targetedInstances)
	}
	return steps
}
