package isolation

import (
	"fmt"
	"slices"
	"strings"
)

// hop is what a circle says of one transaction and the next.
type hop struct {
	from, to int32 // transactions
	left     int32 // the node at which it left the first
	what     int32 // the write of the second that it is about, or that the second saw; or none
	bond     bond
}

// hops leaves out relays, and steps within a transaction.
func (g *graph) hops(circle []edge) []hop {
	leaves := func(e edge) bool { return g.owner[e.from] != none && e.bond != step }
	first := slices.IndexFunc(circle, leaves)
	var all []hop
	for _, e := range slices.Concat(circle[first:], circle[:first]) {
		if leaves(e) {
			all = append(all, hop{from: g.owner[e.from], left: e.from, bond: e.bond})
		}
		if n := len(all) - 1; g.owner[e.to] != none && e.bond != step {
			all[n].to, all[n].what = g.owner[e.to], e.what
		}
	}
	return all
}

// classify names a circle by Adya's classes. Bonds of sessions and time make
// variants of them.
func (g *graph) classify(hops []hop) (class, about string) {
	reads, adjacent, timed, writes := 0, false, false, true
	for i, h := range hops {
		if h.bond == rw {
			reads++
			adjacent = adjacent || hops[(i+1)%len(hops)].bond == rw
		}
		timed = timed || h.bond == order
		writes = writes && h.bond&(ww|order) != 0
	}
	switch {
	case reads == 0 && writes:
		class, about = "G0", "write cycle"
	case reads == 0:
		class, about = "G1c", "circular information flow"
	case reads == 1 && timed:
		class, about = "G-single", "stale read"
	case reads == 1 && g.overwritten(hops):
		return lostClass, ""
	case reads == 1 && g.turnedBack(hops):
		class, about = "G-monotonic", "a read missed what another had seen"
	case reads == 1:
		class, about = "G-single", "read skew"
	case !adjacent:
		class, about = "G-nonadjacent", "no snapshots fit"
	case len(hops) == 2:
		class, about = "G2-item", "write skew"
	default:
		class, about = "G2-item", "no serial order fits"
	}
	switch {
	case timed && g.opt.Order == RealTime:
		class += "-realtime"
	case timed:
		class += "-session"
	}
	return class, about
}

// overwritten reports whether a transaction read a key and wrote it after
// another one had done so.
func (g *graph) overwritten(hops []hop) bool {
	return len(hops) == 2 && hops[0].bond|hops[1].bond == rw|ww && g.ops[hops[0].what].key == g.ops[hops[1].what].key
}

// turnedBack reports whether the one transaction that read too little is at read
// committed, where only an earlier statement can have seen more.
func (g *graph) turnedBack(hops []hop) bool {
	i := slices.IndexFunc(hops, func(h hop) bool { return h.bond == rw })
	return g.level(hops[i].from) == ReadCommitted && hops[i].left != g.commit(hops[i].from)
}

// say puts a hop in words.
func (g *graph) say(h hop) string {
	a, b := g.name(h.from), g.name(h.to)
	switch h.bond {
	case ww:
		return fmt.Sprintf("%s wrote key %d before %s", a, g.op(h.what).Key, g.deed(h.what))
	case wr:
		return fmt.Sprintf("%s saw %s", b, g.deedAt(h.what))
	case rw:
		return fmt.Sprintf("%s read key %d before %s", a, g.op(h.what).Key, g.deed(h.what))
	}
	if g.opt.Order == RealTime {
		return g.apart(h.from, h.to)
	}
	return fmt.Sprintf("%s came before %s in session %d", a, b, g.h.Txns[h.from].Session)
}

// apart says that one transaction was over when the other began.
func (x *index) apart(a, b int32) string {
	return fmt.Sprintf("%s had ended (event %d) when %s was called (event %d)",
		x.name(a), x.h.Txns[a].Return, x.name(b), x.h.Txns[b].Call)
}

// shown bounds how many transactions of a circle are told.
const shown = 12

// explain makes a finding of a circle.
func (b *bonds) explain(circle []edge) finding {
	hops := b.hops(circle)
	// A read that came too early reads best at the beginning.
	if i := slices.IndexFunc(hops, func(h hop) bool { return h.bond == rw }); i > 0 {
		hops = slices.Concat(hops[i:], hops[:i])
	}
	f := finding{size: len(hops), hops: hops}
	f.class, f.about = b.classify(hops)
	var lines, names []string
	for _, h := range hops[:min(len(hops), shown)] {
		f.txns, names = append(f.txns, h.from), append(names, b.name(h.from))
		lines = append(lines, b.say(h))
		if h.what != none {
			f.keys = append(f.keys, b.op(h.what).Key)
		}
	}
	if last := len(lines) - 1; len(hops) <= shown {
		lines[last] = "yet " + lines[last]
	} else {
		names = append(names, fmt.Sprintf("and %d more", len(hops)-shown))
	}
	f.what = strings.Join(lines, ", ")
	if len(lines) > 3 {
		f.what = strings.Join(names, ", ") + ": each came before the next, and the last before the first"
		f.more = lines
	}
	for _, h := range hops[:len(lines)] {
		if why := b.because(h, f.txns); why != "" && !slices.Contains(f.more, why) {
			f.more = append(f.more, why)
		}
	}
	return f
}

// because says who knows the order of two versions, if that is none of the
// transactions in the circle.
func (b *bonds) because(h hop, circle []int32) string {
	if h.bond != ww && h.bond != rw {
		return ""
	}
	k := b.ops[h.what].key
	if b.list[k] {
		if r := b.reader[k]; b.place[h.what] > 0 && !slices.Contains(circle, b.ops[r].txn) {
			return fmt.Sprintf("%s read key %d as %s", b.name(b.ops[r].txn), b.keys[k], elements(b.longest[k]))
		}
		return ""
	}
	before := b.held(h, k)
	p, q := b.run[b.of[before]], b.run[b.of[h.what]]
	first, last := &b.runs[p], &b.runs[q]
	if b.opt.Order != RealTime || p == q || int(before) >= len(b.ops) || first.ended >= last.begun {
		return ""
	}
	return fmt.Sprintf("key %d held %d before %d: %s", b.keys[k], b.op(before).Value, b.op(h.what).Value, b.apart(first.endedBy, last.begunBy))
}

// held is the version of a register that the first transaction of a hop read or
// wrote.
func (b *bonds) held(h hop, k int32) int32 {
	for o := b.from[h.from]; o < b.from[h.from+1]; o++ {
		switch op := b.op(o); {
		case b.ops[o].key != k:
		case h.bond == ww && op.Kind == Write:
			return b.ops[o].wroteLast
		case h.bond == rw && op.Kind == Read && b.until(o) == h.left:
			if w := b.writes.get(k, op.Value); w != none && b.of[w] != none {
				return w
			}
		}
	}
	return b.initial(k)
}
