package whatif

import (
	"fmt"
	"sort"

	"tornpage/experiments/study/whatif/pgwal"
	"tornpage/internal/format"
)

var checkpointFactors = [...]int{2, 4, 8}

// checkpoints decides which images longer checkpoint intervals would avoid: those
// with no remaining redo point between the page's previous change and the image.
//
// A checkpoint's record comes long after its redo point, so images wait in pending
// until the next such record.
type checkpoints struct {
	redo    []pgwal.LSN // ascending; cycle i ends at redo[i]
	pending []repeatedImage
}

// repeatedImage is the image, at lsn, of a page that was already changed at prev.
type repeatedImage struct {
	removal
	prev, lsn pgwal.LSN
	proof     bool // only a checkpoint can have caused the image
}

func (c *checkpoints) cycle(at pgwal.LSN) int {
	return sort.Search(len(c.redo), func(i int) bool { return c.redo[i] > at })
}

func (c *checkpoints) add(redo pgwal.LSN) {
	if n := len(c.redo); n == 0 || redo > c.redo[n-1] {
		c.redo = append(c.redo, redo)
	}
	c.resolve(false)
}

func (c *checkpoints) addImage(im repeatedImage, pages int64) {
	// A page has at most two images between checkpoint records, unless those were filtered out.
	if c.pending = append(c.pending, im); int64(len(c.pending)) > 3*pages+1000 {
		c.resolve(true)
	}
}

// resolve assigns the pending images to scenarios. With infer, a second image of a
// page within one cycle reveals a checkpoint whose record is not in the input.
func (c *checkpoints) resolve(infer bool) {
	for i := range c.pending {
		im := &c.pending[i]
		from := c.cycle(im.prev)
		if infer && im.proof && from == len(c.redo) {
			c.redo = append(c.redo, im.lsn)
		}
		to := c.cycle(im.lsn)
		for _, factor := range checkpointFactors {
			// A long cycle covers both if it starts few enough cycles before from.
			for before := 0; from < to && before+to-from < factor; before++ {
				im.apply(factor + (from-before)&(factor-1))
			}
		}
	}
	c.pending = c.pending[:0]
}

// cycles returns the first cycle and the number of cycles in the input. A fragment
// at either end counts if it has at least a quarter of the WAL of the longest cycle.
func (c *checkpoints) cycles(info pgwal.Info) (first, n int) {
	var lengths []pgwal.LSN
	var longest pgwal.LSN
	for i, start := 0, info.First; i <= len(c.redo); i++ {
		end := info.Last
		if i < len(c.redo) {
			end = min(max(c.redo[i], start), end)
		}
		lengths, longest, start = append(lengths, end-start), max(longest, end-start), end
	}
	n = len(lengths)
	if lengths[n-1] < longest/4 {
		n--
	}
	if lengths[0] < longest/4 {
		first++
	}
	for lengths[first] < longest/1000 { // idle cycles, as around a restart
		first++
	}
	return first, n - first
}

func (a *analyzer) predictCheckpoints(total int64, info pgwal.Info) (all []Prediction) {
	first, cycles := a.checkpoints.cycles(info)
	for _, factor := range checkpointFactors {
		p, _ := a.predict(total, factor+first%factor)
		p.Setting = fmt.Sprintf("checkpoint interval x%d", factor)
		for phase := range factor {
			other, _ := a.predict(total, factor+phase)
			p.Low, p.High = min(p.Low, other.Low), max(p.High, other.High)
		}
		if p.Low < p.High {
			p.Why = []string{"With longer checkpoint intervals the volume depends on which checkpoints remain. " +
				"The estimate starts an interval where the input starts; the range covers the other choices."}
		}
		if floor, _ := a.predict(total-a.hintCost, fpwOffScenario); cycles < factor && floor.Low < p.Low {
			p.Low = floor.Low
			p.Why = append(p.Why, fmt.Sprintf("The input spans only %s. For longer intervals the estimate understates the saving, "+
				"and the range extends down to the volume without images.", format.Plural(cycles, "checkpoint cycle")))
		}
		all = append(all, p)
	}
	return all
}
