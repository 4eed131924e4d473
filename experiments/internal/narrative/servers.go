package narrative

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"tornpage/checkers"
	"tornpage/internal/format"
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
func (t *teller) isOnlyReplica(server string) bool {
	writes := slices.ContainsFunc(t.writerBoots(), func(b checkers.Boot) bool { return b.Host == server })
	follows := slices.ContainsFunc(t.History.Boots, func(b checkers.Boot) bool { return b.Host == server && b.Follower })
	hasRole := slices.ContainsFunc(t.Roles, func(role Role) bool { return slices.Contains(role.Servers, server) })
	return t.FirstWriter != "" && follows && !writes && !hasRole
}

// describeOutages returns clauses about the servers that were down in a span. down and downFor are as serversDown returns them.
func (t *teller) describeOutages(outages []outage, s span, down []string, downFor time.Duration) (clauses []string) {
	least := s.length() / 10 // a restart in a moment explains nothing
	if downFor >= least {
		clauses = append(clauses, fmt.Sprintf("%s down for %s of that time", t.describeServers(down), format.Duration(downFor)))
	}

	var others []string
	for _, o := range outages {
		if o.overlap(s) < least {
			continue
		}
		if isNamed := downFor >= least && slices.Contains(down, o.Process); !isNamed && !slices.Contains(others, o.Process) {
			others = append(others, o.Process)
		}
	}
	if others != nil {
		clauses = append(clauses, t.describeServers(others)+" down for a part of it")
	}
	return clauses
}

// describeServers returns the subject and verb of a clause: "2 of 6 storage nodes (s1 and s2) and replica were".
func (t *teller) describeServers(servers []string) string {
	var subjects []string
	others := slices.Clone(servers)
	for _, role := range t.Roles {
		inRole := func(server string) bool { return slices.Contains(role.Servers, server) }
		members := slices.DeleteFunc(slices.Clone(others), func(server string) bool { return !inRole(server) })
		if len(members) == 0 || len(role.Servers) == 1 {
			continue
		}
		others = slices.DeleteFunc(others, inRole)

		names := format.List(members)
		if role.Spares {
			names += "; counting spares"
		}
		subjects = append(subjects, fmt.Sprintf("%d of %d %ss (%s)", len(members), len(role.Servers), role.Name, names))
	}
	if len(others) > 0 {
		subjects = append(subjects, format.List(others))
	}
	return strings.Join(subjects, " and ") + " " + wasOrWere(len(servers))
}
