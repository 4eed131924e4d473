package story

import (
	"fmt"

	"tornpage/engine/page"
)

// reach draws how far the log was durable, and how far clients were told that it
// is. Where the second is beyond the first, something acknowledged is gone.
func (d *diagram) reach() {
	if len(d.Reached) == 0 {
		return
	}
	low, high := d.Reached[0].LSN, d.Reached[0].LSN
	for _, r := range d.Reached {
		low, high = min(low, r.LSN), max(high, r.LSN)
	}
	top, bottom := d.foot+18, d.height()-18
	y := func(lsn uint64) int {
		if high == low {
			return (top + bottom) / 2
		}
		return bottom - int(uint64(bottom-top)*(lsn-low)/(high-low))
	}
	d.add(`<rect class="sea" x="0" y="%d" width="%d" height="%d"/>`, d.foot, d.width, reachHeight)
	var durable, said steps
	for i := 0; i <= len(d.Reached); i++ {
		x := d.width
		if i < len(d.Reached) {
			x = d.of(d.Reached[i].Event)
		}
		if d.lossAt(durable, said) {
			d.add(`<rect class="loss" x="%d" y="%d" width="%d" height="%d"><title>acknowledged but missing from the WAL</title></rect>`,
				max(durable.x, said.x), y(said.lsn), max(0, x-max(durable.x, said.x)), y(durable.lsn)-y(said.lsn))
		}
		if i == len(d.Reached) {
			break
		}
		line := &durable
		if d.Reached[i].What == "acknowledged" {
			line = &said
		}
		line.to(x, y(d.Reached[i].LSN), d.Reached[i].LSN)
	}
	for _, l := range []struct {
		*steps
		name string
	}{{&durable, "durable"}, {&said, "acknowledged"}} {
		if l.path != "" {
			d.add(`<path class="reach %s" d="%sH%d"/>`, l.name, l.path, d.width)
		}
	}
	d.labels(durable, said, y)
}

// steps is a line that goes on at one height until the next step.
type steps struct {
	path string
	lsn  uint64
	x    int
}

func (s *steps) to(x, y int, lsn uint64) {
	if s.path == "" {
		s.path = fmt.Sprintf("M%d %d", x, y)
	} else {
		s.path += fmt.Sprintf("H%dV%d", x, y)
	}
	s.x, s.lsn = x, lsn
}

func (d *diagram) lossAt(durable, said steps) bool {
	return durable.path != "" && said.path != "" && said.lsn > durable.lsn
}

// labels names the lines at their right ends.
func (d *diagram) labels(durable, said steps, y func(uint64) int) {
	name := func(s *steps, class, text string, dy int) {
		if s.path != "" {
			d.add(`<text class="reach-name %s" x="%d" y="%d">%s %s</text>`, class, d.width-6, y(s.lsn)+dy, text, page.LSN(s.lsn).String())
		}
	}
	if said.lsn > durable.lsn || durable.path == "" {
		name(&said, "acknowledged", "acknowledged LSN", -5)
		name(&durable, "durable", "end of WAL", 12)
		return
	}
	name(&durable, "durable", "flush LSN", -5)
	name(&said, "acknowledged", "acknowledged LSN", 13)
}
