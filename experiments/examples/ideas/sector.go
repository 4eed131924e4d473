package main

import (
	"bytes"

	"tornpage/engine/host"
	storage "tornpage/engine/local"
	"tornpage/engine/page"
	"tornpage/experiments/design/local"
	"tornpage/experiments/scenario"
)

// sectorPolicy logs no image for a change within one sector, which the disk writes atomically.
//
// It is unsafe. Each change also moves the LSN and the checksum in the page's first sector, and
// one write of the page holds many changes. Either way, the write changes several sectors.
func sectorPolicy(env *scenario.Env, m host.Machine) storage.ImagePolicy {
	sectorSize := env.Settings.Disk.TearUnit()
	previous := map[page.ID]*page.Page{}

	return storage.ImagePolicy{OnChange: func(p storage.PageState) bool {
		before := previous[p.ID]
		previous[p.ID] = new(*p.Page)
		m.Charge(host.WorkPageCopy, 1)

		isSmall := before != nil && changedSectors(before, p.Page, sectorSize) <= 1
		return !isSmall && p.LastImage <= p.RedoStart
	}}
}

// changedSectors counts the sectors in which two versions of a page differ, apart from the header.
func changedSectors(before, after *page.Page, sectorSize int) (count int) {
	for start := 0; start < page.Size; start += sectorSize {
		from, to := max(start, page.HeaderSize), min(start+sectorSize, page.Size)
		if !bytes.Equal(before[from:to], after[from:to]) {
			count++
		}
	}
	return count
}

func oneSector() scenario.Design {
	d := local.WithImagePolicy(local.Design(), sectorPolicy)
	d.Name, d.About = "sector", "no page image for a change within one sector (unsafe)"
	return d
}
