package calibrate

import (
	"cmp"
	"math"
	"slices"
	"sort"

	"gonum.org/v1/gonum/mat"
	"gonum.org/v1/gonum/stat/combin"

	"tornpage/model/estimate"
)

// span is a part of a checkpoint cycle, in writing transactions since its start, and the images logged in it.
type span struct{ from, to, images float64 }

// spans places the intervals in their checkpoint cycles. writeShare is the share of transactions that write.
func (r *recording) spans(writeShare float64) (spans []span) {
	rate, begin := writeShare*throughputOf(r.intervals), r.intervals[0].begin()
	isFirst := map[int]bool{} // of a cycle, by index
	var earlier float64       // start of the cycle in which the watch began
	for _, start := range r.checkpointStarts() {
		if start < begin {
			earlier = start
		} else {
			isFirst[r.firstOfCycle(start)] = true
		}
	}
	// The load before the watch is unknown, so a cycle that began long before it is a last resort.
	const shortly = 5
	inCycle := begin-earlier < shortly || len(isFirst) == 0
	position, at := 0.0, earlier // writing transactions of the cycle up to a time
	for i, in := range r.intervals {
		position += rate * (in.begin() - at) // what was not watched
		if isFirst[i] {
			position, inCycle = 0, true
		}
		writes := writeShare * in.counters[transactions]
		if inCycle && writes > 0 {
			spans = append(spans, span{position, position + writes, in.counters[walImages]})
		}
		position, at = position+writes, in.end
	}
	return spans
}

// firstOfCycle returns the index of the first interval of a cycle. Its start is only known to a
// second or two, and statistics are late, so a jump in the images per transaction decides if there is one.
func (r *recording) firstOfCycle(start float64) int {
	const before, after, leastJump = 2, 3, 1.3
	nominal := sort.Search(len(r.intervals), func(i int) bool { return r.intervals[i].end > start+0.5 })
	from, to := max(nominal-before, 0), min(nominal+after, len(r.intervals))
	images := func(from, to int) float64 {
		sum := total(r.intervals[max(from, 0):min(to, len(r.intervals))])
		return sum[walImages] / max(sum[transactions], 1)
	}
	low, high := images(from-after, from), 0.0
	for i := from; i < to; i++ {
		high = max(high, images(i, i+2))
	}
	for i := from; i < to && from > 0 && high > leastJump*low; i++ {
		if images(i, i+1) > (low+high)/2 {
			return i
		}
	}
	return nominal
}

// mostClasses is the number of page classes that the workload observed has.
const mostClasses = 3

// fitClasses returns classes of pages, hottest first, that explain how images become rarer
// during a cycle. They have at most mostPages together. It returns nil if none do.
//
// A class whose pages are each changed once in L transactions logs images at a rate that
// falls as exp(-n/L). All combinations of up to three L are tried, each with a linear
// least-squares fit of the rates. Many explain the watched cycles about equally well and
// differ for longer ones, where a single class always predicts the fewest images. The result
// is therefore the median prediction for a cycle four times as long, weighted by likelihood.
func fitClasses(spans []span, mostPages float64) []estimate.PageGroup {
	const fewestSpans, longerCycle = 10, 4
	if len(spans) < fewestSpans {
		return nil
	}
	type candidate struct {
		classes                 []estimate.PageGroup
		squares, images, weight float64
	}
	var all []candidate
	c, leastError := newCurves(spans), math.Inf(1)
	for count := 1; count <= mostClasses; count++ {
		combinations := combin.Combinations(len(c.lifetimes), count)
		for _, chosen := range combinations {
			classes, squares := c.fit(chosen)
			if classes != nil && distinctPages(classes, math.Inf(1)) <= mostPages {
				images := distinctPages(classes, longerCycle*c.longest)
				all = append(all, candidate{classes, squares, images, 1 / float64(len(combinations))})
				leastError = min(leastError, squares)
			}
		}
	}
	variance := leastError/float64(len(spans)) + 1e-9
	var weight float64
	for i := range all {
		all[i].weight *= math.Exp((leastError - all[i].squares) / (2 * variance))
		weight += all[i].weight
	}
	slices.SortStableFunc(all, func(a, b candidate) int { return cmp.Compare(a.images, b.images) })
	// Of the candidates near the median, the one that fits best is taken.
	var best *candidate
	var below float64
	for i := range all {
		above := below + all[i].weight
		if above >= 0.4*weight && below <= 0.6*weight && (best == nil || all[i].squares < best.squares) {
			best = &all[i]
		}
		below = above
	}
	if best == nil {
		return nil
	}
	return best.classes
}

// distinctPages returns how many different pages some transactions change.
func distinctPages(classes []estimate.PageGroup, transactions float64) (pages float64) {
	for _, g := range classes {
		pages += g.Distinct(transactions)
	}
	return pages
}

// curves holds the normal equations for all candidate classes.
type curves struct {
	longest   float64       // transactions in the longest cycle
	lifetimes []float64     // transactions between two changes of a page, ascending
	products  *mat.SymDense // of the candidates' images in the spans; the last row is for the observed images
}

func newCurves(spans []span) (c curves) {
	for _, s := range spans {
		c.longest = max(c.longest, s.to)
	}
	// Hotter pages look the same, and imitating their changes would only make sessions wait for each other.
	for lifetime := c.longest / 30; lifetime < 60*c.longest; lifetime *= 1.12 {
		c.lifetimes = append(c.lifetimes, lifetime)
	}
	n := len(c.lifetimes)
	c.products = mat.NewSymDense(n+1, nil)
	images := mat.NewVecDense(n+1, nil)
	for _, s := range spans {
		for i, lifetime := range c.lifetimes {
			class := estimate.PageGroup{Pages: lifetime, Touches: 1}
			images.SetVec(i, class.Distinct(s.to)-class.Distinct(s.from))
		}
		images.SetVec(n, s.images)
		c.products.SymRankOne(c.products, 1/(s.to-s.from), images) // the variance grows with the transactions
	}
	return c
}

// fit returns the least-squares classes with the chosen lifetimes and their squared error, or nil if one would be empty.
func (c curves) fit(chosen []int) (classes []estimate.PageGroup, squares float64) {
	observed := len(c.lifetimes)
	var products mat.SymDense
	products.SubsetSym(c.products, chosen)
	right := mat.NewVecDense(len(chosen), nil)
	for i, candidate := range chosen {
		right.SetVec(i, c.products.At(candidate, observed))
	}
	var factors mat.Cholesky
	var changes mat.VecDense
	if !factors.Factorize(&products) || factors.SolveVecTo(&changes, right) != nil || mat.Min(&changes) <= 0 {
		return nil, 0
	}
	for i, candidate := range chosen {
		classes = append(classes, estimate.PageGroup{Pages: changes.AtVec(i) * c.lifetimes[candidate], Touches: changes.AtVec(i)})
	}
	return classes, max(c.products.At(observed, observed)-mat.Dot(&changes, right), 0)
}
