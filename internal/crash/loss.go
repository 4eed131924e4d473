package crash

import "slices"

// loss says for each pending effect whether a crash lost it.
type loss []bool

// blocks reports whether an effect is lost because another one is.
func (l loss) blocks(e *effect) bool {
	return e.touch != nil && l.has(e.touch) || slices.ContainsFunc(e.needs, l.has)
}

func (l loss) has(e *effect) bool { return !e.settled && l[e.position] }

// intact returns the image at the current point in which nothing is lost.
func (d *device) intact() candidate { return d.image(d.noLoss()) }

func (d *device) noLoss() loss { return make(loss, len(d.pending)) }

// lose returns the loss of the chosen effects and of all that need them.
func (d *device) lose(chosen func(*effect) bool) loss {
	lost := make(loss, len(d.pending))
	for i, e := range d.pending {
		lost[i] = lost.blocks(e) || e.canBeLost() && chosen(e)
	}
	return lost
}

// losses yields every possible loss, starting with none.
func (d *device) losses(yield func(loss) bool) {
	for lost := make(loss, len(d.pending)); yield(lost); {
		last := len(lost) - 1
		for last >= 0 && (lost[last] || !d.pending[last].canBeLost()) {
			last--
		}
		if last < 0 {
			return
		}
		lost = d.lose(func(e *effect) bool { return e.position == last || e.position < last && lost[e.position] })
	}
}

// build returns the state after a crash. Names come first, so that writes to files
// without a name can be skipped.
func (d *device) build(lost loss) *State {
	s := d.durable.Clone()
	var content []*effect
	for i, e := range d.pending {
		if !lost[i] && e.op.changesNames() {
			s.apply(e.op)
		}
	}
	for i, e := range d.pending {
		if !lost[i] && !e.op.changesNames() && s.Inode(e.op.Inode).Links > 0 {
			content = append(content, e)
		}
	}
	applyAll(s, content)

	// The hash ignores a time that a write has set, so without this an image with an old time could pass for one with the new.
	if s.separateTimes {
		s.hash++
	}
	return s
}

// applyAll applies effects in order. For each write it sets the size once, and merges
// adjacent sectors.
func applyAll(s *State, effects []*effect) {
	for len(effects) > 0 {
		o, n, size := effects[0].op, 0, int64(0)
		for ; n < len(effects) && effects[n].op == o; n++ {
			if effects[n].grows {
				size = max(size, effects[n].end)
			}
		}
		if o.Kind != OpWrite {
			s.apply(o)
		} else if size > s.Inode(o.Inode).Size {
			s.resize(o.Inode, size)
		}
		var run Range
		for _, e := range effects[:n] {
			if e.storesData() && e.start == run.End {
				run.End = e.end
			} else if e.storesData() {
				s.writePart(o, run)
				run = Range{e.start, e.end}
			}
		}
		s.writePart(o, run)
		if o.Kind == OpWrite && !effects[0].barrier {
			s.noteModified(o.Inode, o.ModTime)
		}
		if n == 1 && effects[0].onlyTime {
			s.noteTimeAhead(o.Inode)
		}
		effects = effects[n:]
	}
}

func (s *State) writePart(o *Op, part Range) {
	if part.End > part.Start {
		s.write(o.Inode, part.Start, o.Data[part.Start-o.Offset:part.End-o.Offset])
	}
}
