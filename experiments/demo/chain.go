package demo

import (
	"fmt"
	"strings"
	"time"

	"tornpage/experiments/demo/recording"
	"tornpage/experiments/design/lake"
)

// ChainView shows the versions of one page on a pageserver: each image, and the chain of deltas that follows it.
type ChainView struct {
	Chains []Chain `json:"chains"` // the oldest first
}

// Chain is an image of a page and the deltas stored after it.
type Chain struct {
	Origin  string          `json:"origin"` // where the image came from
	ImageAt time.Duration   `json:"image_ns"`
	Deltas  []time.Duration `json:"deltas_ns"` // when each was stored
}

// chainsOf splits the history of the page that lake.ChainGauge follows at each image.
// The first chain starts with the empty page; origin says where later images came from.
func chainsOf(r *recording.Recording, origin string) (chains []Chain) {
	for _, sample := range r.Gauge("", lake.ChainGauge).Between(0, r.WorkloadEnd) {
		if n := len(chains); n > 0 && int(sample.Value) > len(chains[n-1].Deltas) {
			chains[n-1].Deltas = append(chains[n-1].Deltas, sample.At)
			continue
		}
		next := Chain{Origin: origin, ImageAt: sample.At, Deltas: []time.Duration{}}
		if n := len(chains); n == 0 {
			next.Origin = "new page"
		} else { // deltas that arrived while the image was being built belong to the new chain
			older := chains[n-1].Deltas
			split := len(older) - int(sample.Value)
			chains[n-1].Deltas, next.Deltas = older[:split:split], append(next.Deltas, older[split:]...)
		}
		chains = append(chains, next)
	}
	return chains
}

// chainView plays the growth of the first few chains, and returns the time at which it ends.
func chainView(label string, chains []Chain) (*View, time.Duration) {
	const shown = 5
	chains = chains[:min(len(chains), shown)]
	last := chains[len(chains)-1]
	end := last.ImageAt
	if n := len(last.Deltas); n > 0 {
		end = max(end, last.Deltas[n-1])
	}
	return &View{Title: "Page 0 on its pageserver: " + label, From: chains[0].ImageAt, Chain: &ChainView{chains}}, end
}

// longestChain returns the largest number of deltas that followed one image.
func longestChain(chains []Chain) (deltas int) {
	for _, c := range chains {
		deltas = max(deltas, len(c.Deltas))
	}
	return deltas
}

// sketch draws the chains on one line of a terminal.
func (v *ChainView) sketch(width int) string {
	var b strings.Builder
	for _, c := range v.Chains {
		chain := "[image]" + strings.Repeat("d", len(c.Deltas))
		if len(chain) > width {
			count := fmt.Sprintf("... (%d deltas)", len(c.Deltas))
			chain = chain[:width-len(count)] + count
		}
		if b.Len()+len(chain) > width {
			break
		}
		b.WriteString(chain + " ")
	}
	return strings.TrimSpace(b.String())
}
