package whatif

import (
	"fmt"

	"tornpage/experiments/study/whatif/pgwal"
	"tornpage/internal/format"
)

// A scenario is a rule for which images go away. Scenario 0 is FPW off; scenario
// factor+phase keeps every factor-th checkpoint, for the factors 2, 4 and 8.
const fpwOffScenario, scenarios = 0, 16

// group holds the block references of one relation that have the same record type
// and role. Those without an image, the peers, show what an image replaces.
type group struct {
	typ      *pgwal.Type
	block    uint8
	movesRow bool
	peers    summary
	removed  *[scenarios]removals // nil until an image is removed

	compressed, nextSample int64
	sample                 pgwal.Omitted // stands in for compressed images until the next sample
}

type summary struct{ n, sum, min, max int64 }

func (s *summary) add(v int) {
	if s.n == 0 || int64(v) < s.min {
		s.min = int64(v)
	}
	s.n, s.sum, s.max = s.n+1, s.sum+int64(v), max(s.max, int64(v))
}

func (rel *relation) group(r *pgwal.Record, b *pgwal.Block) *group {
	typ, movesRow := r.Type.Base, r.MovesRow()
	for _, g := range rel.groups {
		if g.typ == typ && g.block == b.ID && g.movesRow == movesRow {
			return g
		}
	}
	g := &group{typ: typ, block: b.ID, movesRow: movesRow}
	rel.groups = append(rel.groups, g)
	return g
}

// measure returns the data that b's image replaced. Decompression costs far more
// than the rest of the analysis, so it samples ever more thinly after the first images.
func (g *group) measure(r *pgwal.Record, b *pgwal.Block, codec *pgwal.Codec) (pgwal.Omitted, error) {
	const unsampled = 512
	if b.Image.Compression == pgwal.Uncompressed || b.Image.Bytes == nil || r.OmitsNothing(b) {
		return r.Omitted(b, &b.Image), nil
	}
	if g.compressed++; g.compressed < g.nextSample {
		return g.sample, nil
	}
	plain, err := codec.Decompress(b.Image)
	o, before := r.Omitted(b, &plain), g.sample
	g.sample, g.nextSample = o, g.compressed+1+g.compressed/unsampled
	if g.compressed > 1 {
		g.sample.Low, g.sample.High = min(o.Low, before.Low), max(o.High, before.High)
	}
	return o, err
}

// removal is the effect of not writing one image.
type removal struct {
	group         *group
	cost, payload int
	omitted       pgwal.Omitted
}

// removals sums the removed images of a group, by pgwal.Basis.
type removals [pgwal.Guessed + 1]struct{ n, cost, payload, bytes, low, high int64 }

func (r *removal) apply(scenario int) {
	if r.group.removed == nil {
		r.group.removed = new([scenarios]removals)
	}
	s := &r.group.removed[scenario][r.omitted.Basis]
	s.n++
	s.cost += int64(r.cost)
	s.payload += int64(r.payload)
	s.bytes += int64(r.omitted.Bytes)
	s.low += int64(r.omitted.Low)
	s.high += int64(r.omitted.High)
}

func (p *Prediction) shift(bytes, low, high int64) {
	p.WALBytes, p.Low, p.High = p.WALBytes+bytes, p.Low+low, p.High+high
}

// predict returns the volume in a scenario, and for how many removed images the
// data that takes their place is an estimate.
func (a *analyzer) predict(total int64, scenario int) (p Prediction, estimated int64) {
	const minPeersForRange = 20
	p.shift(total, total, total)
	for _, rel := range a.relations {
		for _, g := range rel.groups {
			if g.removed == nil {
				continue
			}
			for basis, s := range g.removed[scenario] {
				fromPeers := func(each float64) int64 { return min(max(int64(each*float64(s.n))-s.payload, s.low), s.high) }
				if basis := pgwal.Basis(basis); basis == pgwal.Guessed && g.peers.n > 0 || basis == pgwal.Derived && g.peers.n > s.n {
					s.bytes = fromPeers(float64(g.peers.sum) / float64(g.peers.n))
					if g.peers.n >= minPeersForRange {
						s.low, s.high = fromPeers(float64(g.peers.min)), fromPeers(float64(g.peers.max))
					}
				}
				if s.low < s.high {
					estimated += s.n
				}
				p.shift(s.bytes-s.cost, s.low-s.cost, s.high-s.cost)
			}
		}
	}
	return p, estimated
}

func (a *analyzer) predictFPWOff(total int64, info pgwal.Info) Prediction {
	p, estimated := a.predict(total, fpwOffScenario)
	p.Setting = "full_page_writes=off"
	explain := func(applies bool, format string, args ...any) {
		if applies {
			p.Why = append(p.Why, fmt.Sprintf(format, args...))
		}
	}
	explain(estimated > 0, "A record with a page image omits its row or item data. For %s that data was estimated from the page or from similar records.",
		format.Plural(int(estimated), "image"))
	explain(estimated > 0 && info.Format == "text", "Segment files give a narrower range than text, because rows can be measured in the images.")
	explain(a.forcedBytes > 0, "%s of images remain with FPW off: index builds, table rewrites and base backups force them.", size(a.forcedBytes))
	explain(a.sawFPWOff, "full_page_writes was already off for some or all of this log.")
	p.shift(0, -a.genericKept, a.genericDropped)
	explain(a.genericKept+a.genericDropped > 0, "Generic records of extensions do not say whether an image is forced; images of appended pages were assumed to be.")
	switch hints := a.hintCost; {
	case hints == 0:
	case info.Version == 14:
		explain(true, "PostgreSQL 14 writes hint-bit images (%s here) even with FPW off; later versions do not.", size(hints))
	case info.Version > 14 || info.Since15:
		p.shift(-hints, -hints, -hints)
	default:
		assumed := "14"
		if p.Low -= hints; !info.Probably14 {
			p.WALBytes, assumed = p.WALBytes-hints, "15 or later"
		}
		explain(true, "Only PostgreSQL 14 writes hint-bit images (%s here) with FPW off, and the text does not name its version. "+
			"The estimate assumes %s; set --pg-version.", size(hints), assumed)
	}
	return p
}
