package narrative

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// serversDown returns the servers that were down together for the longest part of a span, and the length of that part.
func (t *teller) serversDown(s span) (servers []string, longest time.Duration) {
	var outages []outage
	changes := []time.Duration{s.from, s.to}
	for _, o := range t.outages {
		if t.IsServer(o.Process) && o.overlaps(s) {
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
				down = append(down, o.Process)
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
	var subjects []string
	others := slices.Clone(servers)
	for _, role := range t.Roles {
		inRole := func(server string) bool { return slices.Contains(role.Servers, server) }
		first := slices.IndexFunc(others, inRole)
		if first < 0 || len(role.Servers) == 1 {
			continue
		}

		name, before := others[first], len(others)
		others = slices.DeleteFunc(others, inRole)
		subject := fmt.Sprintf("%d of %d %ss", before-len(others), len(role.Servers), role.Name)
		if role.Spares {
			subject += " (counting spares)"
		} else if before-len(others) == 1 {
			subject += " (" + name + ")"
		}
		subjects = append(subjects, subject)
	}
	if len(others) > 0 {
		subjects = append(subjects, shortList(others, "other server"))
	}
	return strings.Join(subjects, " and ") + " " + wasOrWere(len(servers))
}
