package dbrun

import (
	"maps"
	"slices"

	"tornpage/experiments/scenario"
	"tornpage/faults"
)

// Margins has a smallest set of failures for each kind of harm. Only servers with disks of their own count.
type Margins struct {
	// Disks are servers, and Zones are zones, whose lost disks can take an acknowledged commit with them.
	// Both are empty if crashes or a failover can lose a commit by themselves.
	Disks []string `json:"lost_disks"`
	Zones []string `json:"lost_zones"`
	// Servers are those whose failure can stop new commits or the writer's recovery, at least until a repair.
	Servers []string `json:"failed_servers"`
}

// Margins derives them from the topology's guarantees, dependencies and tolerances.
func (x *Run) Margins() Margins {
	servers, byZone := []string{}, map[string][]string{}
	for _, n := range x.Topology.Nodes {
		isOwn := func(d faults.DiskName) bool { return d.Machine == scenario.MachineOf(n.Name) }
		if slices.ContainsFunc(x.LosableDisks(), isOwn) {
			servers, byZone[n.Zone] = append(servers, n.Name), append(byZone[n.Zone], n.Name)
		}
	}

	m := Margins{Disks: []string{}, Zones: []string{}, Servers: smallestSet(servers, x.stopsCommits)}
	if x.losesCommitsToCrashes() {
		return m
	}

	m.Disks = smallestSet(servers, x.losesCommits)
	m.Zones = smallestSet(slices.Sorted(maps.Keys(byZone)), func(zones []string) bool {
		var lost []string
		for _, zone := range zones {
			lost = append(lost, byZone[zone]...)
		}
		return x.losesCommits(lost)
	})
	return m
}

func (x *Run) losesCommitsToCrashes() bool {
	declared, canMiss := x.Declared(), x.Spec.Design.CanMissCommits
	losesAtFailover := !declared.Has(scenario.DurableAfterFailover) && x.Inapplicable(scenario.DurableAfterFailover) == ""
	return !declared.Has(scenario.DurableAfterCrash) || losesAtFailover || canMiss != nil && canMiss(x.Env.Values)
}

func (x *Run) losesCommits(lost []string) bool {
	isUnmet := func(d scenario.Dependency) bool { return d.IsLostWith(lost) }
	return !x.Declared().Has(scenario.DurableAfterDiskLoss) || slices.ContainsFunc(x.Topology.Dependencies, isUnmet)
}

func (x *Run) stopsCommits(failed []string) bool {
	var kills []faults.Action
	for _, server := range failed {
		kills = append(kills, faults.Kill{Host: server})
	}

	withoutRepair := slices.DeleteFunc(slices.Clone(x.Topology.Availability), func(t faults.Tolerance) bool { return t.Repair > 0 })
	_, isTolerated := withoutRepair.Covers(kills, func(e faults.End) []string { return []string{e.Name} })
	return !isTolerated
}

// smallestSet returns the fewest names, and at least one, that do harm. If no set does, it returns all names.
func smallestSet(names []string, harms func([]string) bool) []string {
	const mostNames = 20 // a quorum has at most 12 members, and further servers only repeat their roles
	names = names[:min(len(names), mostNames)]

	var extend func(set []string, from, size int) []string
	extend = func(set []string, from, size int) []string {
		if len(set) == size && harms(set) {
			return set
		}
		for i := from; i < len(names) && len(set) < size; i++ {
			if found := extend(append(set, names[i]), i+1, size); found != nil {
				return found
			}
		}
		return nil
	}

	for size := 1; size < len(names); size++ {
		if found := extend(nil, 0, size); found != nil {
			return found
		}
	}
	return names
}
