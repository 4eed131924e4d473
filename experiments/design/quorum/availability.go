package quorum

import (
	"slices"
	"time"

	"tornpage/engine/quorum/member"
	"tornpage/faults"
)

// availability declares the lasting faults of the storage nodes, and of what repairs them, that the volume serves through.
func (v *volume) availability() faults.Availability {
	cfg := &v.settings.quorum
	declared := faults.Availability{{Servers: cfg.Node.Nodes, Of: faults.AnyImpairment &^ faults.SlowDisk, AtOnce: dispensable(cfg.Scheme)}}
	if cfg.Rebuild == 0 {
		return declared
	}

	// The first attempts may fail, on a bad spare or a slow register, and each is followed by a longer pause.
	repair := time.Second + 8*cfg.Rebuild
	return append(faults.Availability{
		{Servers: cfg.Node.Nodes, Of: faults.Stopped | faults.Paused | faults.HungDisk, Holds: v.canRebuild, Repair: repair},
		{Servers: storageMonitors, Of: faults.Stopped | faults.Paused, AtOnce: len(storageMonitors) - 1},
		{Servers: []string{metadataName}, Of: faults.LateSyncs, AtOnce: 1, Repair: 4 * time.Second},
	}, declared...)
}

// canRebuild reports whether every group has a healthy read quorum, and enough healthy spares for a write quorum.
func (v *volume) canRebuild(impaired faults.Impaired) bool {
	cfg := &v.settings.quorum
	nodes, scheme := cfg.Node.Nodes, cfg.Scheme
	const faulty = faults.AnyImpairment &^ faults.SlowDisk

	// A monitor sees only its own links, and takes a node that keeps restarting for healthy.
	if impaired.Count(faults.BadLink|faults.SlowLink|faults.LateSyncs|faults.FailingDisk, nodes...) > 0 {
		return false
	}

	healthy := len(nodes) - impaired.Count(faulty, nodes...)
	return healthy >= writeQuorum(scheme) && !slices.ContainsFunc(v.memberships(), func(members []string) bool {
		// A rebuild fills at most two spares. With full+tail, three copies can be without pages.
		lost := impaired.Count(faulty, members...)
		needed := lost - scheme.Spare()
		return needed > 2 || needed > 0 && (scheme == member.FullAndTail || scheme.Size()-lost < readQuorumSize(scheme))
	})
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
