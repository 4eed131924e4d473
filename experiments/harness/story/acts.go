package story

import (
	"fmt"
	"strings"
	"time"

	"tornpage/experiments/harness/faultwatch"
	"tornpage/faults"
	"tornpage/internal/faultinfo"
	"tornpage/sim"
)

// act is what a plan did to the world at an event.
type act struct {
	event  uint64
	at     time.Duration
	text   string // in words
	plural string // the same for several targets, with TARGETS in their place; "": it is never merged
	target string
	brief  string // the state that it brings, for a diagram
	slot   string // what holds one state at a time, "" for what does not last
	lane   string // whom it strikes
	rank   int    // how likely it is what everything else follows from
	over   bool   // it ends something
	step   int    // the step of the plan that started last, from 1
}

// acts stands between a plan and the world, and notes what is done.
type acts struct {
	faultwatch.World
	sim  *sim.World
	all  []act
	step int // that started last, from 1
}

func newActs(world faults.World) *acts {
	a := &acts{sim: world.(faults.OnSim).World}
	a.World = faultwatch.World{World: world, Notify: a.note}
	return a
}

// Ranks of faults: a disk that lies is behind what a loss of power shows, and a
// loss of power behind what a slow disk makes likely.
const (
	rankIdle = 1 + iota // a loss of power that harmed nothing
	rankSlow
	rankNet
	rankKill
	rankPower
	rankBelief // the writer takes for stored what is not
	rankDisk
)

// ranks maps the harm that a fault's descriptor declares to its rank.
var ranks = [...]int{faultinfo.Slowness: rankSlow, faultinfo.Disruption: rankNet, faultinfo.DataLoss: rankDisk}

// note records the start of a fault, or its end if it is not active.
func (a *acts) note(action faults.Action, active bool) {
	info := faults.Describe(action)

	if info.Wording == nil { // the run's record has the crashes
		return
	}

	words := info.Wording(active)
	x := act{
		event: a.sim.Event() + 1, at: a.Now(), step: a.step, slot: info.Slot, over: !active,
		text: words.Text, plural: words.Plural, brief: words.Brief, lane: words.Lane, rank: ranks[words.Harm],
	}
	switch {
	case x.plural == "":
	case info.Peer.Name != "":
		a.nameLink(&x, faults.End(info.On), faults.End(info.Peer))
	default:
		x.target = info.Text
	}
	a.all = append(a.all, x)
}

// nameLink sets the target of a fault of one direction of a link. If the other direction has just
// had the same fault, both are worded "between A and B", so that they merge into one step.
func (a *acts) nameLink(x *act, from, to faults.End) {
	x.target = fmt.Sprintf("from %v to %v", from, to)
	if n := len(a.all); n > 0 {
		last := &a.all[n-1]
		if last.at == a.Now() && last.plural == x.plural && last.target == fmt.Sprintf("from %v to %v", to, from) {
			between := fmt.Sprintf("between %v and %v", to, from)
			last.text = strings.Replace(last.text, last.target, between, 1)
			last.target, x.target = between, between
			x.text = last.text
		}
	}
}
