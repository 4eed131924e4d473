package whatif

import (
	"math"
	"sort"

	"tornpage/engine/page"
)

// Chains describes the delta chains on a page server: how many records it replays
// to serve a page, if every page is read once after each delta.
type Chains struct {
	FPWOff     bool    `json:"fpw_off"`         // false: with the images of the input
	Threshold  int     `json:"image_threshold"` // storage builds an image after this many deltas; 0 is never
	Mean       float64 `json:"mean"`
	P99        int     `json:"p99"`
	Max        int64   `json:"max"`
	Images     int64   `json:"images"` // built by storage
	ImageBytes int64   `json:"image_bytes"`
}

// chainLengths counts completed chains by their number of deltas.
type chainLengths map[int64]int64

// advance applies a record to a page's chain, which an image ends.
func (c chainLengths) advance(deltas *uint32, isImage, isDelta bool) {
	if isImage && *deltas > 0 {
		c[int64(*deltas)]++
		*deltas = 0
	} else if !isImage && isDelta && *deltas < math.MaxInt32 {
		*deltas++
	}
}

func (a *analyzer) chains(thresholds []int) []Chains {
	for _, rel := range a.relations {
		for _, e := range rel.extents {
			for i := range e {
				a.captured.advance(&e[i].captured, true, false)
				a.noFPWs.advance(&e[i].noFPWs, true, false)
			}
		}
	}
	all := []Chains{a.captured.summarize(false, 0)}
	for _, k := range thresholds {
		all = append(all, a.noFPWs.summarize(true, k))
	}
	return all
}

func (c chainLengths) summarize(fpwOff bool, threshold int) Chains {
	s := Chains{FPWOff: fpwOff, Threshold: threshold}
	if k := int64(threshold); k > 0 {
		split := chainLengths{}
		for length, n := range c {
			s.Images += length / k * n
			split[length%k] += n
		}
		if s.Images > 0 {
			split[k] = s.Images
		}
		c, s.ImageBytes = split, s.Images*page.Size
	}
	var reads, replayed int64
	for length, n := range c {
		reads, replayed, s.Max = reads+length*n, replayed+length*(length+1)/2*n, max(s.Max, length)
	}
	s.Mean = float64(replayed) / float64(max(1, reads))
	s.P99 = sort.Search(int(s.Max), func(limit int) bool {
		var within int64
		for length, n := range c {
			within += min(length, int64(limit)) * n
		}
		return within*100 >= reads*99
	})
	return s
}
