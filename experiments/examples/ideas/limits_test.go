package main

import (
	"time"

	"tornpage/engine/host"
	storage "tornpage/engine/local"
	"tornpage/engine/page"
	"tornpage/engine/wal"
	"tornpage/experiments/design/lake"
	"tornpage/experiments/design/local"
	"tornpage/experiments/design/remote"
	"tornpage/experiments/scenario"
)

type newPolicy = func(*scenario.Env, host.Machine) storage.ImagePolicy

// limitedDesigns returns policies with a limit that only a large server reaches, and policies that are never asked.
func limitedDesigns() (designs []scenario.Design) {
	add := func(name string, base scenario.Design, policy newPolicy) {
		d := local.WithImagePolicy(base, policy)
		d.Name = name
		designs = append(designs, d)
	}

	add("slots", local.Design(), slotsPolicy)
	add("budget", local.Design(), budgetPolicy)
	add("high-blocks", local.Design(), highBlocksPolicy)
	add("forgetful", local.Design(), forgetfulPolicy)
	add("distance", local.Design(), distancePolicy)
	add("timer", local.Design(), timerPolicy)
	add("unused-lake", lake.Design(), highBlocksPolicy)
	add("unused-remote", remote.Design(), highBlocksPolicy)
	return designs
}

func needsImage(p storage.PageState) bool { return p.LastImage <= p.RedoStart }

// slotsPolicy remembers its images in 1,024 slots, and takes a page in the same slot for the same page. It is unsafe.
func slotsPolicy(*scenario.Env, host.Machine) storage.ImagePolicy {
	imagedFor := map[page.ID]wal.LSN{}
	return storage.ImagePolicy{OnChange: func(p storage.PageState) bool {
		slot := page.ID{Rel: p.ID.Rel, Block: p.ID.Block % 1024}
		if !needsImage(p) || imagedFor[slot] == p.RedoStart+1 {
			return false
		}
		imagedFor[slot] = p.RedoStart + 1
		return true
	}}
}

// budgetPolicy logs at most 16 MiB of images after each checkpoint. It is unsafe.
func budgetPolicy(*scenario.Env, host.Machine) storage.ImagePolicy {
	var redoStart wal.LSN
	var spent int
	return storage.ImagePolicy{OnChange: func(p storage.PageState) bool {
		if p.RedoStart != redoStart {
			redoStart, spent = p.RedoStart, 0
		}
		if !needsImage(p) || spent >= 16<<20 {
			return false
		}
		spent += page.Size
		return true
	}}
}

// highBlocksPolicy has a bitmap for only 4,096 pages of each relation. It is unsafe.
func highBlocksPolicy(*scenario.Env, host.Machine) storage.ImagePolicy {
	return storage.ImagePolicy{OnChange: func(p storage.PageState) bool { return p.ID.Block < 4096 && needsImage(p) }}
}

// forgetfulPolicy remembers its images in 2,048 slots, and logs an image again if it has forgotten one. It is safe.
func forgetfulPolicy(*scenario.Env, host.Machine) storage.ImagePolicy {
	var slots [2048]page.ID
	return storage.ImagePolicy{OnChange: func(p storage.PageState) bool {
		slot := &slots[host.Mix(uint64(p.ID.Rel)<<32|uint64(p.ID.Block))%uint64(len(slots))]
		isKnown := *slot == p.ID
		*slot = p.ID
		return !isKnown || needsImage(p)
	}}
}

// distancePolicy moves the redo start only after 96 MiB of WAL. It is safe.
func distancePolicy(*scenario.Env, host.Machine) storage.ImagePolicy {
	return storage.ImagePolicy{OnChange: needsImage, RedoStart: func(starts []wal.LSN) wal.LSN {
		if latest := starts[len(starts)-1]; latest-starts[0] >= 96<<20 {
			return latest
		}
		return starts[0]
	}}
}

// timerPolicy logs images only for 4 seconds after the redo start has moved. It is unsafe.
func timerPolicy(env *scenario.Env, _ host.Machine) storage.ImagePolicy {
	var redoStart wal.LSN
	var movedAt time.Duration
	return storage.ImagePolicy{OnChange: func(p storage.PageState) bool {
		if p.RedoStart != redoStart {
			redoStart, movedAt = p.RedoStart, env.World.Now()
		}
		return needsImage(p) && env.World.Now()-movedAt < 4*time.Second
	}}
}
