package study

import (
	"slices"
	"strings"

	"tornpage/experiments/study/internal/describe"
	"tornpage/internal/format"
)

// The inputs on which speed and recovery time rest, besides describe.WALKeys.
var (
	speedInputs    = []string{"rate", "cores", "cpu.statement", "disk.layout", "disk.sync", "disk.mbps", "disk.iops"}
	recoveryInputs = []string{"disk.mbps", "disk.iops", "disk.profile"}
)

// assumedAmong returns the inputs that some arm takes from an assumption.
func (r *Result) assumedAmong(inputs []string) []string {
	return slices.DeleteFunc(slices.Clone(inputs), func(key string) bool {
		return !slices.ContainsFunc(r.Arms, func(a *Arm) bool { return a.server.TakesAssumption(key) })
	})
}

// assumedInputs is the sentence of the summary that says which figures rest on assumed inputs.
func (r *Result) assumedInputs() string {
	if r.Baseline == nil || !r.Baseline.predictsWAL {
		return ""
	}

	wal := r.assumedAmong(describe.WALKeys)
	for _, a := range r.Arms {
		method := a.run.Value("wal.compression")
		share, compresses := r.study.Server.file().CompressedShare(method)
		unknown := share == 0 || slices.Contains(r.study.Server.file().Assumed, BaselinePrefix+method)
		if input := "how well pages compress with " + method; compresses && unknown && !slices.Contains(wal, input) {
			wal = append(wal, input)
		}
	}

	var clauses []string
	if len(wal) > 0 {
		clauses = append(clauses, "all figures rest on "+format.List(wal))
	}
	if speed := r.assumedAmong(speedInputs); len(speed) > 0 && r.predictsSpeed() {
		clauses = append(clauses, "throughput and latency rest on "+format.List(speed))
	}
	if len(clauses) == 0 {
		return ""
	}
	return "Assumed, not observed: " + strings.Join(clauses, "; ") + "."
}

// recoveryTimes is the sentence of the summary on the server's recovery time.
func (r *Result) recoveryTimes() string {
	if r.Baseline == nil || r.withholds(Recovery) {
		return ""
	}
	phrases := r.groupArms(func(a *Arm) string {
		if s := a.Metrics[Recovery]; s.N > 0 {
			return formatQuantity(s.Estimate, "ms")
		}
		return ""
	})
	if len(phrases) == 0 {
		return "Recovery time: not measured; a study without --estimate gives it for each arm that restarts."
	}

	text := "Recovery time after a power cut in the middle of a checkpoint cycle: " + strings.Join(phrases, "; ") + "."
	if assumed := r.assumedAmong(recoveryInputs); len(assumed) > 0 {
		text += " That can be off by a factor of two or more, because the speed of the data disk is assumed (" + format.List(assumed) + ")."
	}
	return text
}
