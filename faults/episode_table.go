package faults

import (
	"fmt"
	"slices"
	"time"

	"tornpage/internal/faultinfo"
	"tornpage/sim/draw"
)

// episode is a few steps that start at the generator's anchor and concern its subject.
type episode struct {
	name string
	// weight is how often Correlated draws the episode. With 0, only a caller of AddEpisode chooses it.
	weight  int
	applies func(*generator) bool
	add     func(*generator)
}

// episodes is the table from which every strategy but swarm and pct takes its faults.
// The plans of Correlated depend on the order of the rows that have a weight.
var episodes = slices.Concat([]episode{
	{"crash", 2, always, (*generator).crash},
	{"crash-in-recovery", 1, always, (*generator).crashInRecovery},
	{"backlog-then-crash", 1, always, (*generator).backlogThenCrash},
	{"isolate", 1, always, (*generator).isolate},
	{"client-crash", 1, always, (*generator).clientCrash},
	{"disk-error", 2, hasStorage, (*generator).diskError},
	{"disk-full", 1, hasStorage, (*generator).diskFull},
	{"disk-damage", 2, hasDamageableDisk, (*generator).damageDisk},
	{"partition", 1, hasPeers, (*generator).partition},
	{"blackout", 1, hasPeers, (*generator).blackout},
	{"fall-behind", 1, hasPeers, (*generator).fallBehind},
	{"partial-broadcast", 1, hasPeers, (*generator).partialBroadcast},
	{"starve-then-crash", 4, hasGroups, (*generator).starveThenCrash},
	{"quorum-loss", 1, hasGroups, (*generator).quorumLoss},
	{"rolling-restart", 1, hasGroups, (*generator).rollingRestart},
	{"diverge", 1, hasGroups, (*generator).diverge},
	{"damaged-voter", 3, func(g *generator) bool { return hasGroups(g) && hasDamageableDisk(g) }, (*generator).damagedVoter},
	{"isolate-leader", 3, func(g *generator) bool { return len(g.leaders) > 1 }, (*generator).isolateLeader},
	{"cancel-waits", 4, func(g *generator) bool { return g.space.Profile.Cancels }, (*generator).cancelWaits},

	// These start exactly at the anchor, which may be a point within a call.
	{"power-off", 0, always, func(g *generator) { g.add(0, g.brief(), PowerOff{g.machineOf(g.subject)}) }},
	{"kill", 0, always, func(g *generator) { g.add(0, g.brief(), Kill{g.subject}) }},
	{"restart", 0, always, func(g *generator) { g.add(0, g.brief(), g.anyCrash(g.subject)) }},
	{"restart-in-the-past", 1, func(g *generator) bool { return g.space.Profile.StaleViews && allowing(KindSkew)(g) }, (*generator).restartInThePast},
	{"crash-in-backlog", 0, always, (*generator).crashInBacklog},
	{"fail-sync", 0, hasStorage, func(g *generator) { g.add(0, 0, FailSync{g.subjectDisk(), 1}) }},
	{"fail-sync-then-crash", 0, allowing(KindFailSync), (*generator).failSyncThenCrash},
	{"read-error", 0, always, callFault(CallFaults{EIORead: true}, (*generator).window)},
	{"write-error", 0, always, callFault(CallFaults{EIOWrite: true}, (*generator).window)},
	{"no-space", 0, hasStorage, func(g *generator) { g.add(0, g.window(), Disk{g.subjectDisk(), DiskFaults{Full: true}}) }},
	{"no-descriptor", 0, allowing(KindEIOWrite, KindFull), callFault(CallFaults{NoDescriptor: true}, (*generator).window)},
	// A server may exit after this error, so it is only for those that claim to survive a kill.
	{"accept-error", 0, allowing(KindEIOWrite, KindFull, KindKill), callFault(CallFaults{AcceptError: true}, (*generator).window)},
	{"reset", 0, always, callFault(CallFaults{Cut: true}, (*generator).brief)},
	{"lose-answers", 1, hasStaleClients, func(g *generator) { g.loseAnswers(0, g.long(), g.subject) }},
	{"lagging-client", 1, hasStaleClients, (*generator).laggingClient},
	{"long-crash", 0, hasPeers, func(g *generator) { g.add(0, g.long(), g.anyCrash(g.subject)) }},
	{"total-crash", 0, hasPeers, (*generator).totalCrash},
	{"pause", 0, hasPeers, func(g *generator) { g.add(time.Microsecond, g.long(), Pause{g.subject}) }},
	{"cut-off", 0, hasPeers, func(g *generator) { g.cutOff(g.long(), bothWays) }},
	{"cut-off-instead", 0, hasPeers, (*generator).cutOffInstead},
	{"mute", 0, hasPeers, func(g *generator) { g.cutOff(g.long(), towards) }},
	{"split-clients", 1, func(g *generator) bool { return hasPeers(g) && hasStaleClients(g) }, (*generator).splitClients},
},
	holdEpisodes("stall", KindStall, CallFaults{Stall: true}),
	holdEpisodes("delay", KindDelay, CallFaults{Delay: true}),
	holdEpisodes("goroutine-pause", KindPause, CallFaults{Pause: true}),
)

func always(*generator) bool              { return true }
func hasStorage(g *generator) bool        { return len(g.storage) > 0 }
func hasPeers(g *generator) bool          { return len(g.servers) > 1 }
func hasGroups(g *generator) bool         { return len(g.groups) > 0 }
func hasStaleClients(g *generator) bool   { return g.space.Profile.StaleViews && len(g.clients) > 0 }
func hasDamageableDisk(g *generator) bool { return slices.ContainsFunc(g.names.Disks, g.damageable) }

// allowing returns the condition that the space has all of some kinds of fault.
func allowing(kinds ...Kind) func(*generator) bool {
	return func(g *generator) bool {
		return g.space.Kinds == nil || !slices.ContainsFunc(kinds, func(k Kind) bool { return !slices.Contains(g.space.Kinds, k) })
	}
}

// weighted lists those episodes of a table that the topology allows, each as often as its weight.
func (g *generator) weighted(table []episode) (all []func()) {
	for _, e := range table {
		if e.weight > 0 && e.applies(g) {
			all = append(all, slices.Repeat([]func(){func() { e.add(g) }}, e.weight)...)
		}
	}
	return all
}

// EpisodeSteps returns the steps of one episode that starts at an anchor, and the time until the last
// of them ends. It returns none if the space does not allow the episode. It serves the strategies of
// package plaingo; the type of e is internal, and may change.
func EpisodeSteps(s Space, anchor Trigger, e faultinfo.Episode) (steps []Step, length time.Duration) {
	i := slices.IndexFunc(episodes, func(row episode) bool { return row.name == e.Name })
	if i < 0 {
		panic(fmt.Sprintf("faults: no episode is named %q", e.Name))
	}

	g := newGenerator(Plan{}, s)
	g.Stream = draw.New(e.Seed, "faults.episode")
	g.subject = e.Subject
	g.latency, g.timeouts, g.busy = defaultLatency, []time.Duration{e.Timeout}, e.Workload
	if !episodes[i].applies(g) {
		return nil, 0
	}
	episodes[i].add(g)

	// The episode was drawn at time 0, for servers with the speed of the built-in designs.
	for _, step := range g.plan.Steps {
		action := step.Action.descriptor().edit(step.Action)
		for _, f := range action.fields {
			if f.dur != nil {
				*f.dur = e.Stretch(*f.dur)
			}
		}
		steps = append(steps, Step{Trigger: anchor.After(e.Stretch(step.Trigger.Time)), For: e.Stretch(step.For), Action: action.action()})
	}
	return steps, e.Stretch(g.length)
}
