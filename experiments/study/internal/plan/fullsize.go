package plan

import (
	"fmt"

	"tornpage/engine/page"
	"tornpage/experiments/harness/setting"
)

// PolicyFactor returns how many times larger than the run is the server that its image policy can be shown.
// That is the run's scale factor, unless the policy's calls would take too long or its state too much memory.
func (r Run) PolicyFactor() float64 {
	const mostCalls, mostBytes, cycles = 4e8, 8 << 30, 10
	if !r.HasPolicy() {
		return 1
	}

	l, factor := r.Server.Load, max(r.Scale, 1)
	calls := (cycles*r.Server.CycleWrites() + l.AgeingWrites()) * l.Records
	for factor > 1 && (calls*factor/r.Scale > mostCalls || l.Pages*page.Size*factor/r.Scale > mostBytes) {
		factor /= 2
	}
	return factor
}

// WithFullSizePolicy returns the run in which the image policy sees a server that is PolicyFactor times as large.
func (r Run) WithFullSizePolicy() Run {
	if factor := r.PolicyFactor(); factor > 1 {
		r.Set(setting.PolicyScaleKey, fmt.Sprint(factor))
		r.DivideOwnSettings(r.Server.Config, r.Scale/factor)
	}
	return r
}
