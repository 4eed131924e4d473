package faults

import (
	"slices"
	"strings"
)

// topology is a Space's hosts sorted by role, with defaults for what its
// Profile leaves out.
type topology struct {
	names    Names
	machines map[string]string // by host
	roles    []Role            // every server is in one
	groups   []Role            // roles of several hosts
	leaders  []string
	servers  []string
	clients  []string
	storage  []string // servers with disks
	spares   []string
}

func topologyOf(s Space) topology {
	t := topology{names: s.Names, machines: s.MachineOf}
	for _, h := range s.Hosts {
		if s.Markers != nil && !slices.Contains(s.Markers, h) && t.machineOf(h) == "" {
			t.clients = append(t.clients, h)
			continue
		}
		t.servers = append(t.servers, h)
		if len(t.disksOf(h)) > 0 {
			t.storage = append(t.storage, h)
		}
	}
	rest := t.servers
	add := func(r Role) {
		if r.Hosts = except(r.Hosts, except(r.Hosts, rest...)...); len(r.Hosts) == 0 {
			return
		}
		r.Spares = except(r.Spares, except(r.Spares, rest...)...)
		rest, t.roles = except(rest, r.Hosts...), append(t.roles, r)
		if r.Leader {
			t.leaders = append(t.leaders, r.Hosts...)
		}
		if len(r.Hosts) > 1 {
			t.groups = append(t.groups, r)
		}
		if len(r.Spares) > 0 { // they form no quorum of their own
			rest, t.roles = except(rest, r.Spares...), append(t.roles, Role{Hosts: r.Spares})
			t.spares = append(t.spares, r.Spares...)
		}
	}
	for _, r := range s.Profile.Roles {
		add(r)
	}
	for _, h := range append([]string{s.Hub}, t.servers...) {
		if t.leaders == nil {
			add(Role{Hosts: []string{h}, Leader: true})
		}
	}
	if t.leaders == nil {
		t.leaders = t.servers
	}
	add(Role{Hosts: t.storage})
	for _, h := range rest {
		add(Role{Hosts: []string{h}})
	}
	return t
}

// machineOf returns the machine that a host runs on, or "" if it is unknown.
func (t *topology) machineOf(host string) string {
	if m := t.machines[host]; slices.Contains(t.names.Machines, m) {
		return m
	}
	for _, m := range t.names.Machines {
		if strings.TrimSuffix(m, "-m") == host {
			return m
		}
	}
	return ""
}

func (t *topology) disksOf(host string) []DiskName {
	machine := t.machineOf(host)
	return slices.DeleteFunc(slices.Clone(t.names.Disks), func(d DiskName) bool { return d.Machine != machine })
}

func (t *topology) roleOf(server string) Role {
	return t.roles[slices.IndexFunc(t.roles, func(r Role) bool { return slices.Contains(r.Hosts, server) })]
}

// redundant reports whether a server belongs to a quorum that can write without it.
func (t *topology) redundant(server string) bool {
	r := t.roleOf(server)
	return 0 < r.WriteQuorum && r.WriteQuorum < len(r.Hosts)
}

// dispensable returns the servers that writes are not known to need.
func (t *topology) dispensable() []string {
	return slices.DeleteFunc(except(t.servers, t.leaders[0]), func(h string) bool { return t.roleOf(h).WriteQuorum > 0 && !t.redundant(h) })
}

// reaching returns the hosts that reach a mark.
func (t *topology) reaching(mark string) []string {
	hosts, longest := t.leaders, 0
	for _, r := range t.roles {
		for _, prefix := range r.Marks {
			if len(prefix) > longest && strings.HasPrefix(mark, prefix) {
				hosts, longest = r.Hosts, len(prefix)
			}
		}
	}
	return hosts
}

// except returns a copy of hosts without the others.
func except(hosts []string, others ...string) []string {
	return slices.DeleteFunc(slices.Clone(hosts), func(h string) bool { return slices.Contains(others, h) })
}
