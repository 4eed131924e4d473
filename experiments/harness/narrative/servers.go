package narrative

import (
	"fmt"
	"slices"
	"time"

	"tornpage/checkers"
)

// serversDown returns the servers that were down together for the longest part of a span, and the length of that part.
func serversDown(outages []outage, s span) (servers []string, longest time.Duration) {
	changes := []time.Duration{s.from, s.to}
	for _, o := range outages {
		changes = append(changes, max(o.from, s.from), min(o.to, s.to))
	}
	slices.Sort(changes)

	var sets [][]string                 // by change
	total := map[string]time.Duration{} // by set of servers
	for i, from := range changes[:len(changes)-1] {
		var down []string
		for _, o := range outages {
			if o.from <= from && from < o.to {
				down = append(down, o.Process)
			}
		}
		slices.Sort(down)

		key := fmt.Sprint(down)
		total[key] += changes[i+1] - from
		if len(down) > 0 && total[key] > longest {
			servers, longest = down, total[key]
		}
		sets = append(sets, down)
	}

	// They also count as down while others were too.
	longest = 0
	for i, down := range sets {
		if servers != nil && !slices.ContainsFunc(servers, func(server string) bool { return !slices.Contains(down, server) }) {
			longest += changes[i+1] - changes[i]
		}
	}
	return servers, longest
}

// isOnlyReplica reports whether a server has only ever served reads, and stores nothing that the writer needs.
func (d *facts) isOnlyReplica(server string) bool {
	writes := slices.ContainsFunc(d.writerBoots(), func(b checkers.Boot) bool { return b.Host == server })
	follows := slices.ContainsFunc(d.History.Boots, func(b checkers.Boot) bool { return b.Host == server && b.Follower })
	hasRole := slices.ContainsFunc(d.Roles, func(role Role) bool { return slices.Contains(role.Servers, server) })
	return d.FirstWriter != "" && follows && !writes && !hasRole
}
