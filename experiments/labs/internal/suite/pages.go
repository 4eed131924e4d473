package suite

import (
	"bytes"
	"encoding/binary"

	"tornpage/engine/host"
)

// pageChecker implements kit.PageChecker. A page's four values would fit in one
// sector, where they cannot tear; the stamped areas make a solution store whole pages.
//
// The first eight bytes of a stamp are a nonce, from which the others follow.
type pageChecker struct{ m *machine }

func (c pageChecker) Stamp(page int, areas [][]byte) {
	c.m.run.cost.pageFileWrites++
	nonce := c.m.random.Uint64()
	for i, area := range areas {
		c.fill(area, page, i, nonce)
	}
}

func (c pageChecker) Verify(page int, areas [][]byte) {
	nonce := binary.LittleEndian.Uint64(areas[0])
	want := make([]byte, len(areas[0]))
	for i, area := range areas {
		if c.fill(want, page, i, nonce); !bytes.Equal(area, want) {
			c.m.fail("contents", "on boot %d, a torn, damaged or incomplete version of page %d entered the pool", c.m.Boot(), page)
		}
	}
}

func (c pageChecker) fill(area []byte, page, index int, nonce uint64) {
	random := host.NewRand(host.RandKey(c.m.run.env.Plan.Seed^nonce, "lab", uint64(page), "stamp", uint64(index)))
	binary.LittleEndian.PutUint64(area, nonce)
	fillRandom(area[8:], &random)
}
