package run

import (
	"path"
	"slices"
	"strings"
)

// Frames of a stack that say nothing about a panic, and those that say something
// only if there are no others.
var (
	schedulerFrames = []string{"runtime.", "runtime/", "panic(", "iter.", "testing.", "created by ", "tornpage/engine/host/coop."}
	harnessFrames   = []string{"tornpage/sim.", "tornpage/sim/", "tornpage/experiments/simtest/kvtest.(*",
		"tornpage/experiments/harness/run.", "tornpage/experiments/harness/userrun.", "tornpage/experiments/dbrun.",
		"tornpage/experiments/dbrun/bench.", "tornpage/experiments/harness/search.", "tornpage/experiments/dbrun/runner."}
)

// panicFrames returns the innermost calls on a stack that belong to the code under
// test, each with its file and line.
func panicFrames(stack string) []string {
	var own, harness []string
	lines := strings.Split(stack, "\n")
	for i, call := range lines[:len(lines)-1] {
		from := func(prefix string) bool { return strings.HasPrefix(call, prefix) }
		arguments := strings.LastIndex(call, "(")
		if from("panic(") { // the frames so far recovered the panic
			own, harness = nil, nil
		}
		if from("tornpage/experiments/simtest/plaingo") { // the message has the frames of the real process
			return nil
		}
		if from("tornpage/sim.(*World).Run(") { // the remaining frames started the run
			break
		}
		if from("\t") || !strings.HasSuffix(call, ")") || arguments < 0 || slices.ContainsFunc(schedulerFrames, from) {
			continue
		}
		frame := "in " + call[:arguments]
		if location, ok := strings.CutPrefix(lines[i+1], "\t"); ok {
			location, _, _ = strings.Cut(path.Base(location), " +0x")
			frame += " at " + location
		}
		if slices.ContainsFunc(harnessFrames, from) {
			harness = append(harness, frame)
		} else {
			own = append(own, frame)
		}
	}
	if len(own) == 0 {
		return harness[:min(len(harness), 1)]
	}
	return own[:min(len(own), maxDetails)]
}
