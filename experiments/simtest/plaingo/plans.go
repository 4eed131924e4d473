//go:build linux && (amd64 || arm64) && !tornpage_guest

package plaingo

import (
	"slices"
	"strconv"
	"time"

	"tornpage/faults"
	"tornpage/sim"
	"tornpage/sim/draw"
)

// mostClients bounds the clients of a light plan, because each is a real process.
const mostClients = 6

// scale stretches a time of kvtest's plans to fit RecoveryTime.
func (x *simulation) scale(d time.Duration) time.Duration {
	return d * (x.RecoveryTime / time.Millisecond) / (baseRecoveryTime / time.Millisecond)
}

// unscale is the inverse of scale.
func (x *simulation) unscale(d time.Duration) time.Duration {
	return (d * (baseRecoveryTime / time.Millisecond) / (x.RecoveryTime / time.Millisecond)).Truncate(time.Microsecond)
}

// adaptPlan adds operator actions to a generated plan and stretches its times, because
// real servers have timeouts of seconds. It repeats the defaults of a few settings.
func (x *simulation) adaptPlan(p faults.Plan) faults.Plan {
	p.Steps = slices.Concat(x.drawOperatorSteps(p), p.Steps)
	for i := range p.Steps {
		s := &p.Steps[i]
		s.Trigger.Time, s.Trigger.Delay, s.For = x.scale(s.Trigger.Time), x.scale(s.Trigger.Delay), x.scale(s.For)
		if s.Trigger.Kind == faults.AfterMark && slices.Contains(x.assertions.Marks, s.Trigger.Mark) {
			s.Trigger.Count = 1 // the SDK reports an assertion only once per process
		}
	}
	v := faults.NewValues("", p.Params)
	clients := min(v.Int("clients", 4, 1, 1<<20), mostClients)
	think := x.scale(v.Duration("think", 40*time.Millisecond, 0, time.Hour))
	timeout := min(x.scale(v.Duration("timeout", 150*time.Millisecond, 0, time.Hour)), x.RecoveryTime/5)
	p.Params = faults.WithValues(p.Params,
		faults.KV{Key: "clients", Value: strconv.FormatInt(clients, 10)},
		faults.KV{Key: "think", Value: faults.FormatDuration(think)},
		faults.KV{Key: "timeout", Value: faults.FormatDuration(timeout)})
	if delay := faults.NewValues("", p.Config).Duration("restart.delay", 0, 0, time.Hour); delay > 0 {
		p.Config = faults.WithValues(p.Config, faults.KV{Key: "restart.delay", Value: faults.FormatDuration(x.scale(delay))})
	}
	return p
}

// varyPlan completes an adapted plan of a strategy. Half of them get short delays between statements.
func (x *simulation) varyPlan(p faults.Plan) faults.Plan {
	if r := draw.New(p.Seed, "plaingo", "statements"); x.delaysStatements && r.Chance(1, 2) {
		p.Config = faults.WithValues(p.Config, faults.KV{Key: delaySetting, Value: faults.FormatDuration(ordinaryDelay)})
	}
	return withShortEnding(x.limitKeys(p))
}

// withShortEnding gives a generated plan the shortSetting.
func withShortEnding(p faults.Plan) faults.Plan {
	p.Config = faults.WithValues(p.Config, faults.KV{Key: shortSetting, Value: "on"})
	return p
}

// drawOperatorSteps draws the operator actions of a plan whose times have not been stretched yet.
func (x *simulation) drawOperatorSteps(p faults.Plan) (steps []faults.Step) {
	// A plan with an offset repeats the start of an earlier seed's run, so it needs the same actions.
	seed := p.Seed - uint64(faults.NewValues("", p.Config).Int("seed.offset", 0, 0, 1<<62))
	add := func(t faults.Trigger, action, server string) {
		steps = append(steps, faults.Step{Trigger: t, Action: faults.Operator{Name: action, Host: server}})
	}
	for _, a := range x.Actions {
		r, servers := draw.New(seed, "plaingo", "action", a.Name), x.serversOf(a)
		for range []int{0, 1, 1, 3}[r.N(4)] {
			add(drawTrigger(&r, p), a.Name, servers[r.N(uint64(len(servers)))])
		}
	}
	r := draw.New(seed, "plaingo", "servers")
	first := int(r.N(uint64(len(x.Servers))))
	losses, upgrades, upgradeAt := r.N(uint64(x.DiskLosses)+1), r.Chance(1, 2), drawTrigger(&r, p)
	servers := slices.Concat(x.Servers[first:], x.Servers[:first])
	for _, server := range servers {
		if server.Start == StartLate && r.Chance(3, 4) {
			add(drawTrigger(&r, p), startAction, server.Name)
		}
		if server.Start != StartByAction && losses > 0 {
			add(drawTrigger(&r, p), replaceDiskAction, server.Name)
			losses--
		}
		if server.Upgrade != nil && upgrades {
			add(upgradeAt, upgradeAction, server.Name)
			upgradeAt = upgradeAt.After(time.Duration(r.N(150)) * time.Millisecond)
		}
	}

	// Corruption begins with the same server as the loss of disks, so that the two together hit few servers.
	damage := draw.New(seed, "plaingo", "corruption")
	victims := slices.DeleteFunc(servers, func(s Server) bool { return s.Start == StartByAction })
	for _, server := range victims[:damage.N(uint64(x.Corruptions)+1)] {
		for range 1 + damage.N(2) {
			add(drawTrigger(&damage, p), []string{flipBitAction, truncateAction}[damage.N(2)], server.Name)
		}
	}
	return steps
}

// drawTrigger returns a time early in the run, a client's operation, or a moment near one of the plan's faults.
func drawTrigger(r *draw.Stream, p faults.Plan) faults.Trigger {
	var near []faults.Trigger
	end := time.Second
	for _, s := range p.Steps {
		if faults.Disturbs(s.Action) {
			near = append(near, s.Trigger)
		} else if s.Action == (faults.Quiet{}) && s.Trigger.Kind == faults.AtTime {
			end = min(end, s.Trigger.Time)
		}
	}
	switch choice := r.N(3); {
	case choice == 0 && len(near) > 0:
		t, shift := near[r.N(uint64(len(near)))], time.Duration(r.N(4000))*time.Microsecond
		if t.Kind == faults.AtTime && r.Chance(1, 2) { // so that the fault interrupts the action
			shift = -min(shift, t.Time)
		}
		return t.After(shift)
	case choice == 1:
		ops := faults.NewValues("", p.Params).Int("ops", 300, 1, 1<<40)
		return faults.OnMark(1+r.N(uint64(ops+1)/2), sim.MarkOperation, "")
	}
	return faults.At(time.Duration(r.N(1+uint64(end/time.Millisecond)/2)) * time.Millisecond)
}
