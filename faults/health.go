package faults

import (
	"slices"
	"time"
)

// Health is a World that remembers which processes suffer from faults, and since
// when. It changes nothing. Clocks that go wrong hurt nobody who measures spans of
// time, so they do not count.
type Health struct {
	World
	under   func(End) []string
	hub     string
	spells  map[string][]Spell
	delays  map[arrow]time.Duration
	noPower []string // processes whose machines are off

	syncDelays map[DiskName]time.Duration
}

// arrow is one direction of a link.
type arrow struct{ from, to End }

// Spell is a time in which a process suffered from something.
type Spell struct {
	From, Until time.Duration // Until: Never while it lasts
	state       string        // which of the world's states it is
}

// Never is the end of a spell that has none.
const Never = never

// NewHealth watches over what a plan does to w. under gives the processes of a
// machine or a zone, and of a process itself. Where the hub cannot talk to others,
// the others suffer: they are out of its reach.
func NewHealth(w World, hub string, under func(End) []string) *Health {
	return &Health{World: w, under: under, hub: hub, spells: map[string][]Spell{}, delays: map[arrow]time.Duration{},
		syncDelays: map[DiskName]time.Duration{}}
}

// Spells are those of a process, by when they began.
func (h *Health) Spells(process string) []Spell { return h.spells[process] }

// Under returns the processes of a machine or a zone, or a process itself.
func (h *Health) Under(e End) []string { return h.under(e) }

// suffer notes that a state of the world begins to hurt processes, or no longer.
func (h *Health) suffer(processes []string, state string, on bool) {
	for _, p := range processes {
		s := h.spells[p]
		last := slices.IndexFunc(s, func(s Spell) bool { return s.state == state && s.Until == Never })
		switch {
		case on && last < 0:
			h.spells[p] = append(s, Spell{From: h.Now(), Until: Never, state: state})
		case !on && last >= 0:
			s[last].Until = h.Now()
		}
	}
}

func (h *Health) link(from, to End, state string, on bool) {
	h.suffer(h.across(from, to), state+from.String()+" -> "+to.String(), on)
}

// across returns the processes that a fault of a link affects.
func (h *Health) across(from, to End) []string {
	a, b := h.under(from), h.under(to)
	switch {
	case slices.Contains(a, h.hub):
		a = nil
	case slices.Contains(b, h.hub):
		b = nil
	}
	return slices.Concat(a, b)
}

const isDown = "down"

// Fell notes that a process has ended itself, as it does when its disk fails.
func (h *Health) Fell(process string) { h.suffer([]string{process}, isDown, true) }

// Kill implements World.
func (h *Health) Kill(host string) {
	h.suffer([]string{host}, isDown, true)
	h.World.Kill(host)
}

// setPower records that the processes of a machine or zone lose power, or boot.
func (h *Health) setPower(e End, on bool) {
	processes := h.under(e)
	h.suffer(processes, isDown, !on)
	if h.noPower = except(h.noPower, processes...); !on {
		h.noPower = append(h.noPower, processes...)
	}
}

// PowerOff implements World.
func (h *Health) PowerOff(machine string) {
	h.setPower(HostEnd(machine), false)
	h.World.PowerOff(machine)
}

// Boot implements World.
func (h *Health) Boot(name string) {
	if !slices.Contains(h.noPower, name) || slices.Contains(h.Names().Machines, name) { // a process cannot boot without power
		h.setPower(HostEnd(name), true)
	}
	h.World.Boot(name)
}

// SetZone implements World.
func (h *Health) SetZone(zone string, up bool) {
	h.setPower(ZoneEnd(zone), up)
	h.World.SetZone(zone, up)
}

// SetPaused implements World.
func (h *Health) SetPaused(host string, paused bool) {
	h.suffer([]string{host}, "paused", paused)
	h.World.SetPaused(host, paused)
}

// SetCut implements World.
func (h *Health) SetCut(from, to End, cut bool) {
	h.link(from, to, "cut ", cut)
	h.World.SetCut(from, to, cut)
}

// SetLink implements World.
func (h *Health) SetLink(from, to End, f LinkFaults) {
	h.link(from, to, "link ", f != LinkFaults{})
	if delay := h.delays[arrow{from, to}]; f.Delay < delay { // delayed messages are still in flight
		h.linger(h.across(from, to), delay)
	}
	h.delays[arrow{from, to}] = f.Delay
	h.World.SetLink(from, to, f)
}

// linger records that processes stay affected for some time after a fault has ended.
func (h *Health) linger(processes []string, length time.Duration) {
	for _, p := range processes {
		h.spells[p] = append(h.spells[p], Spell{From: h.Now(), Until: h.Now() + length})
	}
}

// SetNIC implements World.
func (h *Health) SetNIC(machine string, slow uint32) {
	h.suffer(h.under(HostEnd(machine)), "nic", slow > 1)
	h.World.SetNIC(machine, slow)
}

// SetDisk implements World.
func (h *Health) SetDisk(d DiskName, f DiskFaults) {
	h.suffer(h.under(HostEnd(d.Machine)), "disk "+d.Disk, f != DiskFaults{})
	longest := max(f.SyncDelay, f.CallDelay)
	if delay := h.syncDelays[d]; longest < delay { // delayed calls are still waiting
		h.linger(h.under(HostEnd(d.Machine)), delay)
	}
	h.syncDelays[d] = longest
	h.World.SetDisk(d, f)
}

// What a disk has lost stays lost, for all that the plan says.
const damaged = "damaged"

// FailSync implements World.
func (h *Health) FailSync(d DiskName, count uint32) {
	h.suffer(h.under(HostEnd(d.Machine)), damaged, true)
	h.World.FailSync(d, count)
}

// Rot implements World.
func (h *Health) Rot(d DiskName, sectors uint32) {
	h.suffer(h.under(HostEnd(d.Machine)), damaged, true)
	h.World.Rot(d, sectors)
}

// Lose implements World.
func (h *Health) Lose(d DiskName) {
	h.suffer(h.under(HostEnd(d.Machine)), damaged, true)
	h.World.Lose(d)
}

// Apply implements World.
func (h *Health) Apply(a Action, active bool) {
	info := Describe(a)
	processes := h.under(End(info.On))
	if info.Peer.Name != "" {
		processes = h.across(End(info.On), End(info.Peer))
	}

	if info.Hinders {
		h.suffer(processes, info.Slot, active)
	}
	if active && Damages(a) {
		h.suffer(processes, damaged, true)
	}

	h.World.Apply(a, active)
}
