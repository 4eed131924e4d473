//go:build linux && (amd64 || arm64) && !tornpage_guest

package plaingo

import (
	"fmt"
	"slices"
	"time"

	"tornpage/experiments/harness/run"
	"tornpage/faults"
	"tornpage/internal/faultinfo"
	"tornpage/sim/draw"
)

// planBuilder makes a plan of a workload and of episodes at anchors. The episodes are those of
// package faults. Its times are final, and are not stretched again.
type planBuilder struct {
	*simulation
	draw.Stream
	plan faults.Plan

	members []string      // the servers that run from the start
	end     time.Duration // of the workload, after markServed
	// timeout is a guess at when the servers give up on a peer. The lengths of outages follow from it.
	timeout time.Duration
}

// newBuilder returns a builder that adds to a plan. Its long outages outlast the timeouts of TCP, clients and servers.
func (x *simulation) newBuilder(p faults.Plan, seed uint64) *planBuilder {
	return &planBuilder{
		simulation: x, Stream: draw.New(seed, "builder"), plan: p,
		members: x.members(), end: x.RecoveryTime / 2, timeout: x.RecoveryTime / 4,
	}
}

// afterServed counts time from the first answer to a client, so that no fault is spent on a cluster that still starts.
func afterServed(d time.Duration) faults.Trigger { return faults.OnMark(1, markServed, "").After(d) }

// chooser is the source of a builder's draws.
type chooser interface{ N(uint64) uint64 }

func oneOf[T any](g chooser, choices ...T) T { return choices[g.N(uint64(len(choices)))] }

// weighted draws one of some rows, each with a chance in proportion to its weight.
func weighted[Row any](g *planBuilder, rows []Row, weight func(Row) int) Row {
	var all []Row
	for _, row := range rows {
		all = append(all, slices.Repeat([]Row{row}, weight(row))...)
	}
	return oneOf(g, all...)
}

// upTo returns a time below limit. All are equally likely.
func (g *planBuilder) upTo(limit time.Duration) time.Duration {
	return time.Duration(g.N(uint64(limit) + 1)).Truncate(10 * time.Microsecond)
}

// between returns a time from low to high. Each doubling is equally likely.
func (g *planBuilder) between(low, high time.Duration) time.Duration {
	var octaves []time.Duration
	for ; low < high; low *= 2 {
		octaves = append(octaves, low)
	}
	low = oneOf(g, octaves...)
	return (low + g.upTo(min(low, high-low))).Round(10 * time.Microsecond)
}

func (g *planBuilder) configure(key, value string) {
	g.plan.Config = faults.WithValues(g.plan.Config, faults.KV{Key: key, Value: value})
}

// workload is what the clients of a plan do. Each starts a burst of operations in every period.
type workload struct {
	clients, burst, bursts int
	keys                   int
	writes, deletes        int // percent of the operations, and of the writes
}

func (w workload) ops() faults.KV {
	return faults.KV{Key: "ops", Value: fmt.Sprint(w.clients * w.burst * w.bursts)}
}

// setWorkload spreads a workload over the time up to g.end, and returns its period.
func (g *planBuilder) setWorkload(w workload, timeout time.Duration) (period time.Duration) {
	period = (g.end / time.Duration(w.bursts)).Truncate(time.Microsecond)
	g.configure(burstSetting, fmt.Sprint(w.burst))
	g.configure(periodSetting, faults.FormatDuration(period))
	if w.deletes > 0 && g.Delete != nil {
		g.configure(deleteSetting, fmt.Sprint(w.deletes))
	}

	g.plan.Params = []faults.KV{
		{Key: "clients", Value: fmt.Sprint(w.clients)},
		w.ops(),
		{Key: "keys", Value: fmt.Sprint(min(int64(w.keys), g.mostKeys()))},
		{Key: "writes", Value: fmt.Sprint(w.writes)},
		{Key: "think", Value: "0s"},
		{Key: "timeout", Value: faults.FormatDuration(min(timeout, time.Minute))}, // the most that the setting accepts
	}
	return period
}

// addEpisode adds an episode about a server, as far as the scenario allows it. It returns the episode's length.
func (g *planBuilder) addEpisode(name string, anchor faults.Trigger, server string) time.Duration {
	space := g.space
	if clients, _ := faults.Lookup(g.plan.Params, "clients"); clients == "1" { // faults aim at the first two
		space.Hosts = slices.DeleteFunc(slices.Clone(space.Hosts), func(host string) bool { return host == run.TargetedClients()[1] })
	}

	steps, length := faults.EpisodeSteps(space, anchor, faultinfo.Episode{
		Name: name, Seed: g.Uint64(), Subject: server,
		Timeout: g.unscale(g.timeout), Workload: g.unscale(g.end), Stretch: g.scale,
	})
	g.plan.Steps = append(g.plan.Steps, steps...)
	return length
}

// add adds a step, unless the scenario skips that fault.
func (g *planBuilder) add(t faults.Trigger, length time.Duration, a faults.Action) {
	if !slices.ContainsFunc(a.Kinds(), func(k faults.Kind) bool { return g.skips(k.String()) }) {
		g.plan.Steps = append(g.plan.Steps, faults.Step{Trigger: t, For: length, Action: a})
	}
}

// addActions runs each of the user's operator actions some times before a limit.
func (g *planBuilder) addActions(limit time.Duration, times ...int) {
	for _, a := range g.Actions {
		for range oneOf(g, times...) {
			g.add(afterServed(g.upTo(limit)), 0, faults.Operator{Name: a.Name, Host: oneOf(g, g.serversOf(a)...)})
		}
	}
}

// finish returns the plan. Its faults end with the workload, or after a further wait if no server answers.
func (g *planBuilder) finish(wait time.Duration) faults.Plan {
	g.plan.Steps = slices.DeleteFunc(g.plan.Steps, func(s faults.Step) bool { return s.Trigger.Delay >= g.end })
	g.add(afterServed(g.end), 0, faults.Quiet{})
	g.add(faults.At(g.end+wait), 0, faults.Quiet{})
	return g.plan
}

func (g *planBuilder) others(server string) []string {
	return slices.DeleteFunc(slices.Clone(g.members), func(name string) bool { return name == server })
}

// bothWays returns both directions of a link. It orders the ends, so that one link has one name in a plan.
func bothWays(a, b string) faults.Ends {
	return faults.Ends{From: faults.HostEnd(min(a, b)), To: faults.HostEnd(max(a, b)), Both: true}
}

func oneWay(from, to string) faults.Ends {
	return faults.Ends{From: faults.HostEnd(from), To: faults.HostEnd(to)}
}

func diskOf(server string) faults.DiskName {
	return faults.DiskName{Machine: machineOf(server), Disk: diskName}
}
