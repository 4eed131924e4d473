package isolation

import (
	"cmp"
	"fmt"
	"slices"

	"tornpage/checkers"
)

const name = "isolation"

// Check says whether a history can be what transactions at their levels saw.
// The verdict names the anomaly that the fewest transactions show, explains it,
// and lists one of each further class.
func Check(h *History, opt Options) checkers.Verdict {
	v, _ := Explain(h, opt)
	return v
}

// Dependency says that one transaction must precede another.
type Dependency struct {
	From int64  `json:"from"`
	To   int64  `json:"to"`
	Kind string `json:"kind"` // ww, wr, rw, session or realtime
}

// Explain is Check, and also returns the edges of the cycles that the verdict describes.
func Explain(h *History, opt Options) (checkers.Verdict, []Dependency) {
	committed := 0
	for i := range h.Txns {
		if h.Txns[i].Outcome == checkers.Committed {
			committed++
		}
	}

	v, dependencies := findAnomaly(h, opt)
	return v.WithCount(committed, "transaction"), dependencies
}

func findAnomaly(h *History, opt Options) (checkers.Verdict, []Dependency) {
	x := &index{}
	if err := x.build(h, opt); err != nil {
		return checkers.Verdict{Check: name, What: "malformed history: " + err.Error(), Evidence: checkers.Evidence{Malformed: true}}, nil
	}
	f := &findings{x: x}
	s := newSeen(x, f)
	s.look()
	if !slices.Contains(x.in, true) {
		return checkers.Verdict{Check: name, What: "no transaction committed"}, nil
	}
	if opt.Adya != 0 {
		return checkAdya(s)
	}
	reads := s.outerReads()
	v := newVersions(s)
	v.find(reads)
	b := &bonds{versions: v, graph: newGraph(x)}
	b.fill(reads)
	f.circles(b)
	if len(f.all) == 0 {
		search := newSolver(b)
		proof, decided := search.solve()
		if !decided {
			return checkers.Verdict{Check: name, What: "no anomaly was found, but the search for a version order reached its limit; " +
				"use list appends, or read each register before writing it"}, nil
		} else if proof == nil {
			return checkers.Verdict{Check: name, Result: checkers.Holds}, nil
		}
		f.all = append(f.all, search.finding(proof))
	}
	verdict := f.verdict() // sorts the findings
	return verdict, f.dependencies(f.all[0])
}

func (f *findings) dependencies(a finding) (all []Dependency) {
	kinds := map[bond]string{ww: "ww", wr: "wr", rw: "rw", order: "session"}
	if f.x.opt.Order == RealTime {
		kinds[order] = "realtime"
	}
	for _, h := range a.hops {
		d := Dependency{f.x.h.Txns[h.from].ID, f.x.h.Txns[h.to].ID, kinds[h.bond]}
		if slices.Contains(a.txns, h.from) && slices.Contains(a.txns, h.to) && !slices.Contains(all, d) {
			all = append(all, d)
		}
	}
	return all
}

// circles looks for circles, worst first: those of writes alone, those without
// a read that came too early, those of the data, and all.
func (f *findings) circles(b *bonds) {
	if shortest(b.graph, ww|wr|rw|order) == nil {
		return
	}
	for _, mask := range [...]bond{ww, ww | wr, ww | wr | rw, ww | wr | rw | order} {
		circle := shortest(b.graph, mask)
		if circle == nil {
			continue
		}
		found := b.explain(circle)
		if !slices.ContainsFunc(f.all, func(a finding) bool { return a.class == found.class || sameTxns(a.txns, found.txns) }) {
			f.all = append(f.all, found)
		}
	}
}

func sameTxns(a, b []int32) bool {
	return len(a) == len(b) && !slices.ContainsFunc(a, func(t int32) bool { return !slices.Contains(b, t) })
}

// verdict is Broken by the finding that the fewest transactions show.
func (f *findings) verdict() checkers.Verdict {
	slices.SortStableFunc(f.all, func(a, b finding) int { return a.size - b.size })
	first := f.all[0]
	v := checkers.Verdict{Check: name, Result: checkers.Broken, What: f.say(first), Details: first.more}
	v.Evidence.Anomaly = first.class
	for _, t := range first.txns {
		v.Ops = append(v.Ops, f.x.h.Txns[t].ID)
		v.Details = append(v.Details, string(f.x.h.Txns[t].text(nil, first.keys)))
	}
	for _, a := range f.all[1:] {
		v.Details = append(v.Details, "also "+f.say(a))
	}
	return v
}

// say puts a finding in one line, with the level of the guilty transaction.
func (f *findings) say(a finding) string {
	if a.about != "" {
		a.class += " (" + a.about + ")"
	}
	level := f.x.level(a.txns[0]).String()
	if f.x.opt.Adya != 0 {
		level = fmt.Sprint("PL-", f.x.opt.Adya)
	}
	return fmt.Sprintf("%s at %s: %s", a.class, cmp.Or(f.x.opt.LevelName, level), a.what)
}
