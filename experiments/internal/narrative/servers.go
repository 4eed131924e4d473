package narrative

import (
	"fmt"
	"slices"
	"time"
)

// serversDown returns the servers that were down together for the longest part of a span, and the length of that part.
func (t *teller) serversDown(s span) (servers []string, longest time.Duration) {
	var outages []processSpan
	changes := []time.Duration{s.from, s.to}
	for _, o := range t.Log.outages {
		if t.IsServer(o.process) && o.overlaps(s) {
			outages = append(outages, o)
			changes = append(changes, max(o.from, s.from), min(o.to, s.to))
		}
	}
	slices.Sort(changes)

	total := map[string]time.Duration{} // by set of servers
	for i, from := range changes[:len(changes)-1] {
		var down []string
		for _, o := range outages {
			if o.from <= from && from < o.to {
				down = append(down, o.process)
			}
		}
		slices.Sort(down)

		key := fmt.Sprint(down)
		total[key] += changes[i+1] - from
		if len(down) > 0 && total[key] > longest {
			servers, longest = down, total[key]
		}
	}
	return servers, longest
}

// describeServers returns the subject and verb of a clause: "3 of 6 storage nodes and replica were".
func (t *teller) describeServers(servers []string) string {
	members, affected := map[string]int{}, map[string]int{}
	for _, role := range t.Roles {
		members[role]++
	}

	var roles, names []string
	for _, server := range servers {
		role := t.Roles[server]
		if members[role] < 2 {
			names = append(names, server)
		} else if affected[role]++; affected[role] == 1 {
			roles = append(roles, role)
		}
	}

	var subjects []string
	for _, role := range roles {
		subjects = append(subjects, fmt.Sprintf("%d of %d %ss", affected[role], members[role], role))
	}
	return shortList(append(subjects, names...), "other") + " " + wasOrWere(len(servers))
}
