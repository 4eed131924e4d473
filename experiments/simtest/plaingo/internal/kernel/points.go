//go:build linux && (amd64 || arm64)

package kernel

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"tornpage/experiments/simtest/plaingo/internal/wire"
)

// Point is one call of a program at which a plan can disturb it.
type Point struct {
	Call *Call
	Peer string // at the other end of a connection
	Size int    // of a message
	// Ineffective says that a file system call has failed, or was not about the disk.
	Ineffective bool

	// Site lists the innermost calls outside the standard library. With Config.FindSites, it is set when the
	// goroutine resumes, because only then does the program report its stack. Arrivals and exits have no site.
	Site string
}

// siteFrames is how many calls tell two sites apart. A sync is often several helpers deep.
const siteFrames = 6

// noGoroutine stands for the caller of a point that no system call has reached.
const noGoroutine = 0

// newPoint returns a point that a goroutine is about to reach, or nil if nothing observes points.
func (p *Process) newPoint(goroutine int64, point Point) *Point {
	if p.OnPoint == nil {
		return nil
	}
	if p.FindSites && goroutine != noGoroutine {
		p.unsited[goroutine] = append(p.unsited[goroutine], &point)
	}
	return &point
}

// reach passes one of a point's marks to Config.OnPoint, which may end the process.
func (p *Process) reach(point *Point, mark string) {
	if point != nil && mark != "" {
		p.OnPoint(point, mark)
	}
}

// reachEnd reaches a point that has only the mark Call.Ends.
func (p *Process) reachEnd(goroutine int64, point Point) {
	p.reach(p.newPoint(goroutine, point), point.Call.Ends)
}

// isNextAwaited reports whether a step starts at the next occurrence of a mark.
func (p *Process) isNextAwaited(mark string) bool {
	return p.OnPoint != nil && slices.Contains(p.Awaited(mark), 1)
}

// noteStep completes the points of a goroutine that resumes after its system call.
func (p *Process) noteStep(r wire.Record) {
	p.running = r.ID
	if len(p.unsited[r.ID]) == 0 {
		return
	}
	site := siteOf(r.Data)
	for _, point := range p.unsited[r.ID] {
		point.Site = site
	}
	delete(p.unsited, r.ID)
}

func siteOf(stack []byte) string {
	return strings.Join(ownCalls(parseFrames(string(stack))), ", from ")
}

// OwnCalls lists the innermost calls of a stack that a reader would look for: not those that only wrap a system call.
func OwnCalls(stack string) []string {
	isWrapper := func(f frame) bool { return strings.HasPrefix(f.function, "golang.org/x/sys/") }
	return ownCalls(slices.DeleteFunc(parseFrames(stack), isWrapper))
}

// ownCalls describes a stack by the program's own frames, or by those of the standard library if it has none.
func ownCalls(frames []frame) []string {
	frames = slices.DeleteFunc(frames, func(f frame) bool { return plumbing.MatchString(f.function) })
	if own := slices.DeleteFunc(slices.Clone(frames), frame.isStandard); len(own) > 0 {
		frames = own
	}

	var calls []string
	for _, f := range frames[:min(len(frames), siteFrames)] {
		calls = append(calls, fmt.Sprintf("%s at %s", path.Base(f.function), path.Base(f.location)))
	}
	return calls
}

func (f frame) isStandard() bool { return wire.IsStandard(f.function) }
