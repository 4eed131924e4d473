package quorum

import (
	"slices"
	"time"

	"tornpage/faults"
)

const faulty = faults.AnyImpairment &^ faults.SlowDisk

// availability declares the lasting faults of the storage nodes, and of what repairs them, that the volume serves through.
func (v *volume) availability() faults.Availability {
	cfg := &v.settings.quorum
	declared := faults.Availability{{Servers: cfg.Node.Nodes, Of: faulty, Holds: v.hasQuorums, While: "a write and a read quorum are healthy"}}
	if cfg.Rebuild == 0 {
		return declared
	}

	// The first attempts may fail, on a bad spare or a slow register, and each is followed by a longer pause.
	repair := time.Second + 8*cfg.Rebuild
	return append(faults.Availability{
		{Servers: cfg.Node.Nodes, Of: faults.Stopped | faults.Paused | faults.HungDisk, Holds: v.canRebuild, Repair: repair,
			While: "each group keeps a read quorum, and has enough spares"},
		{Servers: storageMonitors, Of: faults.Stopped | faults.Paused, AtOnce: len(storageMonitors) - 1},
		{Servers: []string{metadataName}, Of: faults.LateSyncs, AtOnce: 1, Repair: 4 * time.Second},
	}, declared...)
}

// hasQuorums reports whether every group has a healthy write quorum and read quorum, whichever nodes are its members.
func (v *volume) hasQuorums(impaired faults.Impaired) bool {
	q := v.settings.quorums
	down := nodesWhere(v.settings.quorum.Node.Nodes, func(name string) bool { return impaired[name]&faulty != 0 })
	return q.shortfall(q.stopsService, down) > 0
}

// canRebuild reports whether every group has a healthy read quorum, and enough healthy spares for a write quorum.
func (v *volume) canRebuild(impaired faults.Impaired) bool {
	nodes, q := v.settings.quorum.Node.Nodes, v.settings.quorums

	// A monitor sees only its own links, and takes a node that keeps restarting for healthy.
	if impaired.Count(faults.BadLink|faults.SlowLink|faults.LateSyncs|faults.FailingDisk, nodes...) > 0 {
		return false
	}

	healthy := len(nodes) - impaired.Count(faulty, nodes...)
	isLost := func(members []string) bool { return !q.isRebuildable(impaired.Count(faulty, members...)) }
	return healthy > q.scheme.Size()-q.stopsWrites.smallest && !slices.ContainsFunc(v.memberships(), isLost)
}

// memberships returns the nodes of each group. While one is being replaced, there is a list with it and one with its successor.
// Before the volume exists, any node but a spare may be among them.
func (v *volume) memberships() (groups [][]string) {
	cfg := &v.settings.quorum
	if v.protocol == nil || len(v.protocol.volume.groups) == 0 {
		return [][]string{cfg.Node.Nodes[:len(cfg.Node.Nodes)-cfg.Spares]}
	}

	for _, g := range v.protocol.volume.groups {
		for _, set := range g.shown.members.Sets {
			var names []string
			for _, m := range set {
				names = append(names, cfg.Node.Nodes[m.Node])
			}
			groups = append(groups, names)
		}
	}
	return groups
}
