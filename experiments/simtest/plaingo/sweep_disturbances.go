//go:build linux && (amd64 || arm64) && !tornpage_guest

package plaingo

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"tornpage/experiments/simtest/plaingo/internal/kernel"
	"tornpage/faults"
)

// disturbance is an episode at one of the marks of a point.
type disturbance struct{ mark, episode string }

// isBasic reports whether a disturbance is a crash or an error. Those find the most mistakes, and so come first.
func (d disturbance) isBasic() bool {
	basic := []string{"power-off", "kill", "restart-in-the-past", "reset", "read-error", "write-error", "no-space", "fail-sync", "accept-error"}
	return slices.Contains(basic, d.episode)
}

// disturbancesOf derives what can happen at a visit from the marks and faults of its call. The first finds the most common mistakes.
func disturbancesOf(v *visit) (all []disturbance) {
	add := func(applies bool, marks []string, episodes ...string) {
		for _, mark := range marks {
			for _, episode := range episodes {
				if applies && v.reached(mark) {
					all = append(all, disturbance{mark, episode})
				}
			}
		}
	}
	call := v.Call
	has := func(f kernel.Fault) bool { return call.Faults&f != 0 }
	first, midway, last := []string{cmp.Or(call.Begins, call.Ends)}, []string{call.Midway}, []string{call.Ends}
	partly := []string{call.Midway, first[0]}

	// A crash before a call leaves what a crash after the previous one does, and a kill leaves the same
	// before and after a sync. Linux sends all that a killed process has written to a socket.
	add(true, last, "power-off")
	add(call == kernel.Sync, first, "power-off")
	add(call != kernel.Sync, last, "kill")
	add(call == kernel.Write, midway, "kill")
	add(call == kernel.Send, midway, "power-off")

	add(has(kernel.Reset), partly, "reset")
	add(has(kernel.ReadError), first, "read-error")
	add(has(kernel.WriteError), partly, "write-error")
	add(has(kernel.NoDescriptor), first, "no-descriptor")
	add(has(kernel.AcceptError), first, "accept-error")
	add(slices.Contains([]*kernel.Call{kernel.Create, kernel.Write, kernel.Allocate, kernel.Link}, call), partly, "no-space")
	add(call == kernel.Sync, first, "fail-sync", "fail-sync-then-crash")
	add(has(kernel.Pause), first, "short-goroutine-pause", "long-goroutine-pause", "goroutine-pause-then-crash")

	// Until a server listens, no request can overtake a call, and no other machine can tell its calls apart.
	if !v.listening {
		return all
	}
	add(has(kernel.Delay), []string{cmp.Or(call.Midway, first[0])}, "short-delay", "long-delay")
	add(has(kernel.Stall), first, "short-stall", "long-stall")
	add(has(kernel.Stall) && call.Ends != "", first, "stall-then-crash")
	add(call == kernel.Sync || call == kernel.Rename || call == kernel.Send, last,
		"restart-in-the-past", "lose-answers", "lagging-client", "split-clients",
		"long-crash", "total-crash", "cut-off")
	return all
}

// allows reports whether an episode has any step in this scenario.
func (x *simulation) allows(episode string) bool {
	g := x.newBuilder(faults.Plan{}, 0)
	g.addEpisode(episode, faults.At(0), g.members[0])
	return len(g.plan.Steps) > 0
}

// disturb returns the plan of a target with one more episode. Up to that, it runs exactly as the target's parent does.
func (s *sweep) disturb(t target, d disturbance) *tinyPlan {
	parent, anchor := t.parent, t.anchors[d.mark]
	g := s.newBuilder(parent.Plan, s.random.Uint64())
	g.plan.Steps = slices.DeleteFunc(slices.Clone(parent.Steps), func(s faults.Step) bool { return s.Action == faults.Quiet{} })
	g.plan.Comment = append(slices.Clip(parent.Comment), "episode: "+d.episode)

	// A random loss would spare what a missing sync has left in half of the plans, and a point may get only one.
	// An earlier power failure must stay as it was, or the run would not reach the anchor.
	isPowerFailure := func(s faults.Step) bool { return slices.Contains(s.Action.Kinds(), faults.KindPowerOff) }
	if (d.mark == kernel.Sync.Ends || d.mark == kernel.Send.Ends) && d.episode == "power-off" && !slices.ContainsFunc(parent.Steps, isPowerFailure) {
		g.configure(unsyncedSetting, "lost")
	}

	first := len(g.plan.Steps)
	length := g.addEpisode(d.episode, anchor.trigger, t.server)
	if parent.depth == 0 && len(parent.absent) > 0 && anchor.at > parent.servedAt {
		length = max(length, g.swapMajority(anchor.trigger, t.server, parent.absent))
	}
	if first < len(g.plan.Steps) {
		description, _, _ := strings.Cut(t.name, "\n")
		g.plan.Steps[first].Comment = []string{description}
	}

	child := *parent
	child.depth, child.disturbedAt, child.recorded = parent.depth+1, anchor.at, false
	child.healedAt = max(parent.healedAt, anchor.at+length)

	// The clients go on while the servers recover, and a second disturbance can strike then.
	end := (child.healedAt + s.RecoveryTime/5).Truncate(time.Microsecond)
	g.add(faults.At(end), 0, faults.Quiet{})
	child.bursts = max(int((end-parent.servedAt)/parent.period), 0) + 1
	g.plan.Params = faults.WithValues(g.plan.Params, child.ops())
	child.Plan = g.plan
	return &child
}

// swapMajority brings the absent servers back, and cuts off those that were in a majority with a server.
// Only that server then has the acknowledged writes. It returns for how long.
func (g *planBuilder) swapMajority(t faults.Trigger, server string, absent []string) time.Duration {
	for _, a := range absent {
		for _, b := range g.others(a) {
			g.add(t, 0, faults.Heal{Ends: bothWays(a, b)})
		}
	}

	majority, length := append(slices.Clone(absent), server), g.RecoveryTime/3
	for _, a := range majority {
		for _, b := range g.members {
			if !slices.Contains(majority, b) {
				g.add(t, length, faults.Cut{Ends: bothWays(a, b)})
			}
		}
	}
	return length
}
