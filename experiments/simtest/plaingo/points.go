//go:build linux && (amd64 || arm64) && !tornpage_guest

package plaingo

import (
	"context"
	"fmt"
	"math/bits"
	"slices"
	"time"

	"tornpage/experiments/harness/run"
	"tornpage/experiments/harness/setting"
	"tornpage/experiments/simtest/plaingo/internal/kernel"
	"tornpage/faults"
)

// visit is one occasion on which a server made one of kernel.Calls.
type visit struct {
	*kernel.Point
	server    string
	stage     string // " during recovery", " during shutdown" or ""
	listening bool   // the process may have clients
	at        time.Duration
	anchors   map[string]anchor // by the marks that it reached
}

const recoveryStage = " during recovery"

// anchor is an occurrence of a mark in a recorded run.
type anchor struct {
	trigger faults.Trigger // fires there in a plan that runs the same way up to there
	at      time.Duration
	order   int // among all anchors of the run
}

func (v *visit) reached(mark string) bool {
	_, ok := v.anchors[mark]
	return ok
}

// isContinuedBy reports whether the next visit of a run sends or receives more of the same message.
func (v *visit) isContinuedBy(next *visit) bool {
	isMessage := v.Call == kernel.Send || v.Call == kernel.Receive
	return isMessage && next.Call == v.Call && next.server == v.server && next.Peer == v.Peer && next.Site == v.Site
}

// recording holds the visits of a run up to the end of its faults.
type recording struct {
	visits      []*visit
	byPoint     map[*kernel.Point]*visit
	anchorCount int
	processes   []*kernel.Process
	servedAt    time.Duration // when a client first got an answer; 0: none did
	endedAt     time.Duration
	stop        context.CancelFunc
}

// timers describes the timers that the servers had at the end of a recording.
type timers struct {
	last     time.Duration // when all are due
	interval time.Duration // mean time between two that fired
}

func (r *recording) timers() (t timers) {
	turns := 1
	for _, p := range r.processes {
		t.last = max(t.last, p.LastTimer)
		turns += p.TimerTurns
	}
	t.interval = r.endedAt / time.Duration(turns)
	return t
}

// An idle plan lasts long enough for an hourly timer, unless the frequent ones would fire too often meanwhile.
const (
	longestIdleTime = 65 * time.Minute
	mostIdleTurns   = 5000
)

// idleTime returns for how long a plan can afford to wait for the timers.
func (t timers) idleTime() time.Duration {
	return min(t.last, longestIdleTime, mostIdleTurns*t.interval)
}

// planKey identifies a plan as its run sees it, which is with the seed's offset subtracted.
func planKey(p faults.Plan) string {
	p.Seed -= setting.ReadSeedOffset(setting.NewValues(p, nil))
	return faults.Print(p)
}

// record runs a plan until its faults end. A failure does not matter here, because the sweep also runs the plan in full.
func (x *simulation) record(sc run.Scenario, p faults.Plan) *recording {
	ctx, stop := context.WithCancel(context.Background())
	defer stop()
	r := &recording{byPoint: map[*kernel.Point]*visit{}, stop: stop}

	p.Comment = []string{"recording"} // another worker may be running the plan itself
	x.reruns.Store(planKey(p), func(w *world) { w.recording = r })
	defer x.reruns.Delete(planKey(p))
	_, _ = sc.Run(p, run.Options{Context: ctx})
	return r
}

// observePoints returns the kernel's Config.OnPoint for a process, or nil if nothing needs the points.
func (w *world) observePoints(p *serverProcess) func(*kernel.Point, string) {
	isAwaited := func(c *kernel.Call) bool { return w.awaited[c.Begins] || w.awaited[c.Midway] || w.awaited[c.Ends] }
	if w.recording == nil && !slices.ContainsFunc(kernel.Calls, isAwaited) {
		return nil
	}

	_, faultsEnd := w.run.Env.Plan.QuietAt() // once shrinking has removed the quiet step, a fault can strike until the run ends
	return func(point *kernel.Point, mark string) {
		p.server.marks[mark]++
		p.hasTalked = p.hasTalked || point.Peer != ""

		switch r := w.recording; {
		case r == nil:
		case faultsEnd && w.run.Env.Quiet():
			r.stop()
		default:
			r.servedAt, r.endedAt = w.servedAt, p.Now()
			r.note(p, point, mark)
		}
		w.reachIfAwaited(p, mark)
	}
}

// note adds a mark to the visit of a point.
func (r *recording) note(p *serverProcess, point *kernel.Point, mark string) {
	v := r.byPoint[point]
	if v == nil {
		v = &visit{Point: point, server: p.Name(), listening: p.listening || p.hasTalked, at: p.Now(), anchors: map[string]anchor{}}
		r.visits, r.byPoint[point] = append(r.visits, v), v

		// The same code has more to lose then than during the first start, so it counts as another point.
		if p.terminated {
			v.stage = " during shutdown"
		} else if p.server.boots > 1 && !p.hasTalked {
			v.stage = recoveryStage
		}
	}
	r.anchorCount++
	v.anchors[mark] = anchor{faults.OnMark(p.server.marks[mark], mark, v.server), p.Now(), r.anchorCount}
}

// awaitedBy returns the kernel's Config.Awaited for a server.
func (w *world) awaitedBy(s *server) func(mark string) []uint64 {
	return func(mark string) (remaining []uint64) {
		if !w.awaited[mark] {
			return nil
		}
		for _, step := range w.run.Env.Plan.Steps {
			t := step.Trigger
			if t.Mark == mark && (t.Host == s.name || t.Host == "") && t.Count > s.marks[mark] {
				remaining = append(remaining, t.Count-s.marks[mark])
			}
		}
		return remaining
	}
}

// SetCallFaults implements userrun.Extension.
func (w *world) SetCallFaults(c faults.Call) { w.server(c.Host).callFaults.Set(c.Faults) }

// longMessage is the size in bytes above which a message's size tells more about its values than about its kind.
const longMessage = 256

// pointNames returns the name of the point of each visit, or "" if it is none. Only a name's first line is shown.
//
// Libraries pass every kind of message through one site. A message is therefore also known by the sync that its sender
// has done since its last message, by whether its receiver changes a file next, and between servers by its size.
func (x *simulation) pointNames(visits []*visit) []string {
	names := make([]string, len(visits))
	lastSync := map[string]string{}
	unhandled := map[string][]int{} // by server: messages that it has received since its last file call or message
	earlierBytes := 0
	for i, v := range visits {
		// The simulator sometimes splits a message. Only its last part is a point, with the size of the whole.
		size := earlierBytes + v.Size
		if earlierBytes = 0; i+1 < len(visits) && v.isContinuedBy(visits[i+1]) {
			earlierBytes = size
			continue
		}

		peer, sizeClass := "a client", 0
		if slices.Contains(x.names, v.Peer) {
			peer, sizeClass = "a server", bits.Len(uint(min(size, longMessage)))
		}

		switch v.Call {
		case kernel.Receive:
			names[i] = fmt.Sprintf("message from %s%s\nsize class %d", peer, v.stage, sizeClass)
			unhandled[v.server] = append(unhandled[v.server], i)
		case kernel.Accept:
			names[i] = "connection from " + peer + v.stage
		case kernel.Store, kernel.Close, kernel.ProcessExit:
			names[i] = v.Call.Name + v.stage
		case kernel.Send:
			names[i] = fmt.Sprintf("message to %s%s in %s\nsize class %d, after %s", peer, v.stage, v.Site, sizeClass, lastSync[v.server])
			delete(lastSync, v.server)
			delete(unhandled, v.server)
		default:
			names[i] = v.Call.Name + v.stage + " in " + v.Site
			if v.Site == "" || v.Ineffective { // the process may have ended before it reported the site
				names[i] = ""
			}
		}

		if v.Call == kernel.Sync {
			lastSync[v.server] = v.Site
		}
		if v.Call.Faults&kernel.WriteError != 0 {
			for _, received := range unhandled[v.server] {
				names[received] += ", before a change"
			}
			delete(unhandled, v.server)
		}
	}
	return names
}
