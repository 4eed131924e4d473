package faults

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"tornpage/sim"
	"tornpage/sim/draw"
)

// Window asks for one type of message or sync to be held back while something else happens.
type Window struct {
	// Events are the occurrences of the type in earlier runs, one entry per process.
	Events []sim.ProtocolEvent
	// Disturbance is one of the space's Disturbances.
	Disturbance string
	// Replayed says that the plan repeats the run of Events, so every occurrence can be reached.
	Replayed bool
}

// The verbs of a disturbance. All but the first are followed by a role.
const (
	// waitDisturbance adds no fault: timeouts expire and garbage is collected.
	waitDisturbance     = "wait"
	restartDisturbance  = "restart "
	takeoverDisturbance = "takeover "
	damageDisturbance   = "damage "
)

// maxWindowSteps is the number of added steps from which no window is repeated.
const maxWindowSteps = 60

// RoleName returns the name of a process without its number: "ps" for "ps2".
func RoleName(process string) string {
	return cmp.Or(strings.TrimRight(process, "0123456789-"), process)
}

// Disturbances lists what can happen during a Window: "wait", "restart ROLE" for each
// role, "takeover ROLE" where one host can replace another, and "damage ROLE" where the
// budget lets a host restart with a corrupt or empty disk.
func Disturbances(s Space) []string {
	g, all := newGenerator(Plan{}, s), []string{waitDisturbance}
	for _, r := range g.roles {
		if slices.ContainsFunc(g.disksOf(r.Hosts[0]), g.damageable) {
			all = append(all, damageDisturbance+RoleName(r.Hosts[0]))
		}
		all = append(all, restartDisturbance+RoleName(r.Hosts[0]))
		if len(r.Hosts)+len(r.Spares) > 1 {
			all = append(all, takeoverDisturbance+RoleName(r.Hosts[0]))
		}
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// AddWindows adds steps for the windows to a plan of the space, within its budget. It reports whether the first window is among them.
func AddWindows(p Plan, s Space, windows []Window) (_ Plan, hasFirst bool) {
	g, quiets, ok := reopen(p, s, "faults.windows")
	if !ok {
		return p, false
	}
	end := len(g.plan.Steps)
	for round := range oneOf(g, 1, 2, 4) {
		for i, w := range windows {
			if round > 0 && len(g.plan.Steps)-end >= maxWindowSteps {
				break
			}
			if g.addWindow(w) && i == 0 {
				hasFirst = true
			}
		}
	}
	for _, quiet := range quiets {
		if quiet.Trigger.Kind == AtTime {
			quiet.Trigger = quiet.Trigger.After(g.longest)
		}
		g.plan.Steps = append(g.plan.Steps, quiet)
	}
	return g.plan, hasFirst
}

// reopen returns a generator that adds to a plan, and the plan's closing quiet steps, which it has
// taken off. It reports false if the plan is beyond the budget, as one with faults that are only detected is.
func reopen(p Plan, s Space, stream string) (g *generator, quiets []Step, ok bool) {
	g = newGenerator(p, s)
	if ok, _ := Within(p, g.budget); !ok || len(g.servers) == 0 {
		return nil, nil, false
	}
	g.latency = cmp.Or(s.Profile.Latency, defaultLatency)
	g.estimateTimes()
	g.Stream = draw.New(p.Seed, stream)

	end := len(p.Steps)
	for end > 0 && p.Steps[end-1].Action == (Quiet{}) {
		end--
	}
	g.plan.Steps = slices.Clone(p.Steps[:end])
	return g, slices.Clone(p.Steps[end:]), true
}

// addWindow holds one occurrence of the window's event and adds the disturbance. It adds both or neither.
func (g *generator) addWindow(w Window) (isAdded bool) {
	events := slices.DeleteFunc(slices.Clone(w.Events), func(e sim.ProtocolEvent) bool { return !slices.Contains(g.names.Hosts, e.Process) })
	if len(events) == 0 {
		return false
	}
	e, other := oneOf(g, events...), oneOf(g, events...)
	if other.Count > e.Count { // more has happened to that process
		e = other
	}
	count := oneOf(g, g.count(e.Count), 1+g.N((e.Count+1)/2)) // this run may have fewer
	if w.Replayed {                                           // the first occurrences often belong to the start-up
		count = oneOf(g, count, 1+g.N(e.Count), e.Count)
	}
	g.anchor, g.subject, g.length = OnMark(count, e.Mark, e.Process), e.Process, 0
	before := len(g.plan.Steps)
	length := g.disturb(w.Disturbance, e)
	held := len(g.plan.Steps)
	g.hold(e, min(length, maxFaultTime/2).Truncate(time.Microsecond))
	if len(g.plan.Steps) == held || held == before && w.Disturbance != waitDisturbance {
		g.plan.Steps = g.plan.Steps[:before]
		return false
	}
	g.longest = max(g.longest, length)
	return true
}

// hold delays what a process is about to send or sync. The steps last for an instant, so
// other datagrams and syncs overtake; on a connection, later messages wait behind it.
func (g *generator) hold(e sim.ProtocolEvent, length time.Duration) {
	if disk := (DiskName{g.machineOf(e.Process), e.Disk}); slices.Contains(g.names.Disks, disk) {
		g.add(0, 0, Disk{disk, DiskFaults{SyncDelay: length}})
	}
	if timeout, _ := Lookup(g.plan.Params, "timeout"); timeout == FormatDuration(time.Minute) {
		return // see drawPatience
	}
	receivers := g.shuffled(except(e.Receivers, append(except(e.Receivers, g.names.Hosts...), e.Process)...))
	if len(receivers) > 1 && g.Chance(1, 2) { // the others get a broadcast in time
		receivers = receivers[:1+g.N(uint64(len(receivers)-1))]
	}
	for _, to := range receivers {
		g.add(0, 0, Link{Ends{From: HostEnd(e.Process), To: HostEnd(to)}, LinkFaults{Delay: length}})
	}
}

// disturb adds the steps of a disturbance and returns for how long to hold the event.
func (g *generator) disturb(disturbance string, e sim.ProtocolEvent) time.Duration {
	_, role, _ := strings.Cut(disturbance, " ")
	hosts := slices.DeleteFunc(slices.Clone(g.servers), func(h string) bool { return RoleName(g.roleOf(h).Hosts[0]) != role })
	if len(hosts) == 0 {
		return oneOf(g, g.window(), g.outage(), g.outage()+g.outage())
	}
	host := oneOf(g, hosts...)
	if slices.Contains(hosts, e.Process) && g.Chance(1, 2) {
		host = e.Process
	} else if g.roleOf(host).Leader {
		host = g.leader()
	}
	at := time.Microsecond + oneOf(g, 0, g.brief(), g.window())
	if !strings.HasPrefix(disturbance, takeoverDisturbance) {
		if strings.HasPrefix(disturbance, damageDisturbance) {
			before := len(g.plan.Steps)
			if host = g.damageOnce(at, host, hosts); len(g.plan.Steps) == before {
				return 0
			}
		}
		down := g.brief()
		g.restart(at, down, host)
		return at + down + oneOf(g, g.brief(), reconnectTime+g.window(), g.outage())
	}
	away := min(g.outage()+g.outage(), maxFaultTime/2)
	g.replace(at, away, host)
	return at + oneOf(g, away/2+g.upTo(away/2), away+g.window())
}

// damageOnce damages a disk of the host, or of the one of hosts that the plan damages
// anyway, since budgets allow few. It returns the host that it chose.
func (g *generator) damageOnce(at time.Duration, host string, hosts []string) string {
	for _, s := range g.plan.Steps {
		if slices.ContainsFunc(s.Action.Kinds(), func(k Kind) bool { return k == KindRot || k == KindLose }) {
			g.damaged = *targetOf(s.Action).(diskTarget).name
		}
	}
	if i := slices.IndexFunc(hosts, func(h string) bool { return g.machineOf(h) == g.damaged.Machine }); i >= 0 {
		host = hosts[i]
	}
	g.add(at, 0, g.damage(host))
	return host
}

// replace makes a host unavailable, so that another one takes over.
func (g *generator) replace(at, away time.Duration, host string) {
	switch how := g.N(6); {
	case how < 2 && g.space.Profile.Switchovers && g.roleOf(host).Leader:
		g.add(at, 0, Switchover{oneOf(g, g.leaders...)})
	case how == 2:
		g.add(at, away, Pause{host})
	case how == 3:
		g.restart(at, away, host)
	default: // it lives on, and keeps its clients
		for _, e := range g.links([]string{host}, g.isolatedFrom(host)) {
			g.add(at, away, Cut{e})
		}
	}
}
