//go:build linux && (amd64 || arm64)

package kernel

import (
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"

	"tornpage/internal/format"
)

// goroutine is one entry of a stack dump.
type goroutine struct {
	id, state string
	frames    []frame // innermost first
}

type frame struct{ function, location string }

var (
	goroutineHeader = regexp.MustCompile(`(?m)^goroutine (\d+) [^\[\n]*\[([^,(\]]*)`)
	stackFrame      = regexp.MustCompile(`(?m)^(\S.*)\([^()]*\)\n\t(\S+:\d+)`)
	overlayFrame    = regexp.MustCompile(`^(runtime\.([sS]im|goexit)|internal/tornpage)`)
	plumbing        = regexp.MustCompile(`^(panic$|(runtime|internal|sync|syscall|testing)[./]|tornpage/experiments/simtest/plaingo\.)`)
	harnessWait     = regexp.MustCompile(`^(testing\.\(\*T\)\.Run|tornpage/experiments/simtest/plaingo\.(runTest|serveLibrary|serveRequests))$`)
)

func parseFrames(text string) (frames []frame) {
	for _, m := range stackFrame.FindAllStringSubmatch(text, -1) {
		frames = append(frames, frame{m[1], m[2]})
	}
	return frames
}

// parseStacks returns the program's goroutines, without those of the runtime.
func parseStacks(dump string) (all []goroutine) {
	for text := range strings.SplitSeq(dump, "\n\n") {
		// The program's goroutines have IDs from 101.
		if m := goroutineHeader.FindStringSubmatch(text); m != nil && len(m[1]) >= 3 {
			state := strings.NewReplacer("synctest.Wait", "runnable", "IO wait", "system call").Replace(strings.TrimSpace(m[2]))
			all = append(all, goroutine{id: m[1], state: state, frames: parseFrames(text)})
		}
	}
	return all
}

// trace lists the innermost frames, one a line. brief leaves out those of the runtime, and folders.
func (g goroutine) trace(limit int, brief bool) string {
	var lines []string
	for _, f := range g.frames {
		if brief {
			f.location = path.Base(f.location)
		}
		if len(lines) < limit && !(brief && plumbing.MatchString(f.function)) && !overlayFrame.MatchString(f.function) {
			lines = append(lines, fmt.Sprintf("  in %s at %s", f.function, f.location))
		}
	}
	return strings.Join(lines, "\n")
}

// isHarness reports whether a goroutine only waits for the test to end or for the simulator's next call.
func (g goroutine) isHarness() bool {
	isOwn := func(f frame) bool { return !f.isStandard() && !plumbing.MatchString(f.function) }
	wait := slices.IndexFunc(g.frames, func(f frame) bool { return harnessWait.MatchString(f.function) })
	return wait >= 0 && !slices.ContainsFunc(g.frames[:wait], isOwn)
}

// summarize groups the goroutines of a dump that wait at the same place. Those that wait for a lock come first.
func summarize(dump string) string {
	const longest = 30
	var places []string
	count := map[string]int{}
	for _, g := range parseStacks(dump) {
		if trace := g.trace(3, true); trace != "" && !g.isHarness() {
			place := fmt.Sprintf("[%s]\n%s", g.state, trace)
			if count[place]++; count[place] == 1 {
				places = append(places, place)
			}
		}
	}
	waitsForLock := func(place string) bool { return strings.Contains(place[:strings.Index(place, "]")], "Mutex") }
	places = slices.Concat(slices.DeleteFunc(slices.Clone(places), func(p string) bool { return !waitsForLock(p) }), slices.DeleteFunc(places, waitsForLock))
	var lines []string
	for _, place := range places[:min(len(places), longest)] {
		lines = append(lines, fmt.Sprintf("%s %s", format.Plural(count[place], "goroutine"), place))
	}
	if n := len(places) - longest; n > 0 {
		lines = append(lines, fmt.Sprintf("and goroutines at %d more places", n))
	}
	return strings.Join(lines, "\n")
}
