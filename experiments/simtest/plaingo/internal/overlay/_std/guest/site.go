package tornpage

import "runtime"

// sites numbers the visits of locks and channels that are reported to the simulator.
var sites struct {
	count   int64
	awaited []int64
}

// reportSite reports a visit if it is in the program's own code. It returns true if the goroutine
// now waits for the simulator. The others go on at once, so reporting them changes no schedule.
func reportSite(t *thread) (waits bool) {
	if !inOwnCode(t.g) {
		return false
	}
	sites.count++
	for _, number := range sites.awaited {
		waits = waits || number == sites.count
	}

	h := Header{Kind: Site}
	if waits {
		lastCall++
		h.ID, calls[lastCall] = lastCall, t
	}
	var stack []byte
	if start.flags&FlagSteps != 0 {
		stack = callers(t.g)
	}
	output.Add(h, stack)
	return waits
}

// inOwnCode reports whether the lock or channel that a goroutine is about to use belongs neither to
// the standard library nor to package plaingo.
func inOwnCode(g runtime.SimG) bool {
	var pcs [12]uintptr
	for frames, more := runtime.CallersFrames(pcs[:g.Callers(pcs[:])]), true; more; {
		var f runtime.Frame
		f, more = frames.Next()
		if !InFolder(f.Function, "runtime") && !InFolder(f.Function, "sync") && !InFolder(f.Function, "internal") {
			const plaingo = "tornpage/experiments/simtest/plaingo."
			return !IsStandard(f.Function) && f.Function[:min(len(f.Function), len(plaingo))] != plaingo
		}
	}
	return false
}
