package narrative

import (
	"fmt"
	"slices"

	"tornpage/faults"
	"tornpage/internal/format"
)

// describePeers names the other servers that for half of a span were down or paused, waited for their disks, or were cut off from some servers.
// If reruns have shown which steps matter, it leaves out the states that other steps brought about.
func (d *facts) describePeers(servers []string, s span, cause *Cause) (clauses []string) {
	for _, role := range d.peerRoles(cause) {
		var states []string
		peersIn := map[string][]string{}
		for _, peer := range role.Servers {
			state := d.stateOf(peer, servers, s, cause)
			if state == "" || slices.Contains(servers, peer) {
				continue
			}
			if slices.Contains(role.Unused, peer) {
				peer += " (at first a spare)"
			}
			states, peersIn[state] = union(states, []string{state}), union(peersIn[state], []string{peer})
		}

		for _, state := range states {
			subject := format.List(peersIn[state])
			if len(role.Servers) > 2 && role.Name != "" && !role.Spares {
				subject = fmt.Sprintf("%d of %d %ss (%s)", len(peersIn[state]), len(role.Servers), role.Name, subject)
			}
			if state == "down" || state == "paused" {
				state = wasOrWere(len(peersIn[state])) + " " + state
			}
			clauses = append(clauses, subject+" "+state+" for most of that time")
		}
	}
	return clauses
}

// peerRoles returns the servers that the design depends on, and then any others that the steps of a cause name.
func (d *facts) peerRoles(cause *Cause) []Role {
	var others Role
	for _, process := range d.Processes {
		hasRole := slices.ContainsFunc(d.Roles, func(r Role) bool { return slices.Contains(r.Servers, process) })
		dependsOnAll := d.Roles == nil && d.FirstWriter == ""
		if d.IsServer(process) && !hasRole && (dependsOnAll || cause != nil && d.isNamed(process, cause)) {
			others.Servers = append(others.Servers, process)
		}
	}
	return append(slices.Clip(d.Roles), others)
}

// isNamed reports whether a step of a cause names a process or its machine. To name its zone is not enough.
func (d *facts) isNamed(process string, cause *Cause) bool {
	names := []string{process}
	if i := slices.IndexFunc(d.Boots, func(b Boot) bool { return b.Process == process }); i >= 0 {
		names = append(names, d.Boots[i].Machine)
	}

	return slices.ContainsFunc(d.stepsOf(cause.Steps()), func(step Step) bool {
		info := faults.Describe(step.Action)
		return slices.Contains(names, info.On.Name) || slices.Contains(names, info.Peer.Name)
	})
}

// stateOf returns "down", "paused" or a predicate for a server that could not serve some askers for half of a span, or "".
func (d *facts) stateOf(server string, askers []string, s span, cause *Cause) string {
	isOfOtherStep := func(o outage) bool {
		return o.Process == server && o.overlaps(s) && cause != nil && o.Step != 0 && !slices.Contains(cause.Steps(), o.Step)
	}
	mayBeCause := cause == nil || d.isNamed(server, cause)
	disk, waitsForDisk := d.longestWait(server, s, func(w Wait) bool { return w.Kind.isBusyDisk() })

	half := s.length() / 2
	switch {
	case slices.ContainsFunc(d.outages, isOfOtherStep):
		return ""
	case d.downFor(server, s) > half:
		return "down"
	case mayBeCause && d.pausedFor(server, s) > half:
		return "paused"
	case mayBeCause && waitsForDisk:
		return fmt.Sprintf("waited for a disk (%s)", disk.Event)
	}

	// A partition can name zones, or only the asker.
	isOnLink := func(step Step) bool { return faults.Describe(step.Action).Peer.Name != "" }
	if !mayBeCause && !slices.ContainsFunc(d.stepsOf(cause.Steps()), isOnLink) {
		return ""
	}
	for _, asker := range askers {
		away := d.downFor(asker, s) + d.pausedFor(asker, s)
		if overlapOf(d.Log.silences[link{asker, server}], s)-away > half {
			return "received nothing that " + asker + " sent"
		} else if overlapOf(d.Log.silences[link{server, asker}], s)-away > half {
			return "could not reach " + asker
		}
	}
	return ""
}
