package plan

import (
	"fmt"

	"tornpage/engine/page"
	"tornpage/experiments/harness/setting"
	"tornpage/experiments/study/internal/describe"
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

// ForLayerCycles returns a run of lake that is scaled down, with its layers, until the pageservers' cycles of flushes,
// compactions and image layers can be simulated. walBytes is the WAL of a transaction. ok is false if that costs too much.
func (r Run) ForLayerCycles(walBytes float64) (layered Run, ok bool) {
	const wantedFlush, cycles, mostTransactions = 1 << 20, 3, 600_000
	s, factor := r.Server, max(r.Scale, 1)
	for s.Number("lake.flush")/factor > wantedFlush && s.ToleratesScale(2*factor) {
		factor *= 2
	}

	layered = Run{Config: s.DividedWithLayers(factor), Server: s, Scale: factor}
	for _, kv := range describe.Settings("window=fixed window.settle=0 duration=2s warmup=0s " + describe.AgeKey + "=0") {
		layered.Set(kv.Key, kv.Value)
	}
	layered.Set("window.limit", fmt.Sprint(2*mostTransactions))

	cycleBytes := layered.Number("lake.flush") * s.Number("lake.compaction") * s.Number("lake.image-layer")
	return layered, cycles*cycleBytes/walBytes <= mostTransactions
}
