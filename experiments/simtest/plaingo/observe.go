//go:build linux && (amd64 || arm64) && !tornpage_guest

package plaingo

import (
	"cmp"
	"slices"
	"time"

	"tornpage/experiments/harness/run"
	"tornpage/experiments/simtest/plaingo/internal/kernel"
	"tornpage/faults"
)

// observation is what one short run shows about the servers.
type observation struct {
	ready   time.Duration // by when they serve clients, with a margin
	timeout time.Duration // after which a server acts on the silence of its peers, or a guess if none did

	// calls has each sort of call that they made, and how often all of them together did during observedOps operations.
	calls map[*kernel.Call]int
}

// observedOps is about how many operations the client has time for between its first answer and the cut.
const observedOps = 32

// observeServers lets the servers start and work for a moment, and then cuts all their links. It needs no knowledge of their
// protocol: a server that only answers its peers falls silent then, until its timeout makes it call an election or the like.
func (x *simulation) observeServers(sc run.Scenario) observation {
	g := x.newBuilder(faults.Plan{Scenario: sc.Name, Seed: 1}, 1)
	working := x.RecoveryTime / 10
	g.plan.Params = []faults.KV{
		{Key: "clients", Value: "1"}, {Key: "ops", Value: "1000"}, {Key: "think", Value: faults.FormatDuration(4 * working / observedOps)},
		{Key: "timeout", Value: faults.FormatDuration(x.RecoveryTime / 5)},
	}
	hosts := append(slices.Clone(g.members), run.TargetedClients()[0])
	for i, a := range hosts {
		for _, b := range hosts[i+1:] {
			g.add(afterServed(working), 0, faults.Cut{Ends: bothWays(a, b)})
		}
	}
	r := x.record(sc, x.limitKeys(g.finish(x.RecoveryTime)))

	o := observation{ready: (r.servedAt * 5 / 4).Round(time.Millisecond) + time.Millisecond, calls: map[*kernel.Call]int{}}
	cut := r.servedAt + working
	contacts := map[string][]time.Duration{} // by server: when it sent to a peer
	for _, v := range r.visits {
		if isFirst := o.calls[v.Call] == 0; isFirst || r.servedAt <= v.at && v.at < cut {
			o.calls[v.Call]++
		}
		if (v.Call == kernel.Send || v.Call == kernel.Connect) && slices.Contains(x.names, v.Peer) && v.at >= r.servedAt {
			contacts[v.server] = append(contacts[v.server], v.at)
		}
	}
	for _, times := range contacts {
		o.timeout = max(o.timeout, silenceAfter(cut, times))
	}
	o.timeout = cmp.Or(o.timeout, working).Round(time.Millisecond)
	return o
}

// silenceAfter returns how long a server is silent once its links are cut, given the times of its messages. It returns 0
// unless that is much longer than any earlier silence, because a server that sends heartbeats shows only their interval.
func silenceAfter(cut time.Duration, times []time.Duration) time.Duration {
	next, _ := slices.BinarySearch(times, cut+time.Millisecond) // an answer may have been under way
	if next < 2 || next == len(times) {
		return 0
	}

	silence := times[next] - times[next-1]
	for i := 1; i < next; i++ {
		if 2*(times[i]-times[i-1]) > silence {
			return 0
		}
	}
	return silence
}
