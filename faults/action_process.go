package faults

import (
	"tornpage/internal/faultinfo"
)

// This file has the actions that stop and start processes and machines.

// Kill ends a process. Memory is gone, files stay as last written. Undone by
// booting the host.
type Kill struct{ Host string }

var killDescriptor = &descriptor[Kill]{
	kinds:   []kindDescriptor{{kind: KindKill, name: "kill", tolerated: true}},
	verb:    "kill",
	target:  func(k *Kill) target { return nameTarget{hostName, &k.Host} },
	lasting: true,
	start:   func(in *Injector, k Kill) { in.world.Kill(k.Host) },
	set: func(w World, k Kill, active bool) {
		if !active {
			w.Boot(k.Host)
		}
	},
	cure:    func(k Kill) Action { return Boot{k.Host} },
	traits:  faultinfo.Traits{Crashes: true},
	endless: "%s is never restarted",
}

// Kinds implements Action.
func (k Kill) Kinds() []Kind { return kindsOf(k) }

// String implements Action.
func (k Kill) String() string { return formatAction(k) }

func (Kill) descriptor() actionType { return killDescriptor }

// PowerOff ends every process of a machine, and what was not synced becomes
// one of the states that the disk allows. Undone by booting the machine.
type PowerOff struct{ Machine string }

var powerOffDescriptor = &descriptor[PowerOff]{
	kinds:   []kindDescriptor{{kind: KindPowerOff, name: "power-off", tolerated: true}},
	verb:    "power-off",
	target:  func(p *PowerOff) target { return nameTarget{machineName, &p.Machine} },
	lasting: true,
	start:   func(in *Injector, p PowerOff) { in.world.PowerOff(p.Machine) },
	set: func(w World, p PowerOff, active bool) {
		if !active {
			w.Boot(p.Machine)
		}
	},
	cure:    func(p PowerOff) Action { return Boot{p.Machine} },
	traits:  faultinfo.Traits{Crashes: true},
	endless: "%s is never restarted",
}

// Kinds implements Action.
func (p PowerOff) Kinds() []Kind { return kindsOf(p) }

// String implements Action.
func (p PowerOff) String() string { return formatAction(p) }

func (PowerOff) descriptor() actionType { return powerOffDescriptor }

// Boot starts a killed host, or a machine with all its hosts. Nothing happens
// to what is up.
type Boot struct{ Name string }

var bootDescriptor = &descriptor[Boot]{
	verb:   "boot",
	target: func(b *Boot) target { return nameTarget{hostOrMachineName, &b.Name} },
	start: func(in *Injector, b Boot) {
		in.drop(curedBy(b))
		in.world.Boot(b.Name)
	},
}

// Kinds implements Action.
func (b Boot) Kinds() []Kind { return kindsOf(b) }

// String implements Action.
func (b Boot) String() string { return formatAction(b) }

func (Boot) descriptor() actionType { return bootDescriptor }

// Pause stops a process from running; it keeps its memory, and messages to it
// wait. Undone by letting it run again.
type Pause struct{ Host string }

var pauseDescriptor = &descriptor[Pause]{
	kinds:    []kindDescriptor{{kind: KindPause, name: "pause", tolerated: true}},
	verb:     "pause",
	target:   func(p *Pause) target { return nameTarget{hostName, &p.Host} },
	lasting:  true,
	set:      func(w World, p Pause, active bool) { w.SetPaused(p.Host, active) },
	traits:   faultinfo.Traits{Hinders: true},
	endless:  "%s is never resumed",
	sentence: func(p Pause) string { return p.Host + " is paused; messages to it are queued." },
}

// Kinds implements Action.
func (p Pause) Kinds() []Kind { return kindsOf(p) }

// String implements Action.
func (p Pause) String() string { return formatAction(p) }

func (Pause) descriptor() actionType { return pauseDescriptor }

// Zone powers off every machine of a zone, or boots them again.
type Zone struct {
	Zone string
	Up   bool
}

var zoneDownDescriptor = &descriptor[Zone]{
	kinds:   []kindDescriptor{{kind: KindZoneDown, name: "zone-down"}},
	verb:    "zone",
	target:  func(z *Zone) target { return nameTarget{zoneName, &z.Zone} },
	fields:  func(*Zone) []field { return []field{{key: "down", required: true}} },
	lasting: true,
	set:     func(w World, z Zone, active bool) { w.SetZone(z.Zone, !active) },
	cure:    func(z Zone) Action { return Zone{Zone: z.Zone, Up: true} },
	endless: "zone %s never comes up again",
	parse:   (*parser).zone,
	simpler: func(_ Zone, n Names) (all []Action) {
		for _, machine := range n.Machines {
			all = append(all, PowerOff{machine})
		}
		return all
	},
}

var zoneUpDescriptor = &descriptor[Zone]{
	verb:   "zone",
	target: zoneDownDescriptor.target,
	fields: func(*Zone) []field { return []field{{key: "up", required: true}} },
	start: func(in *Injector, z Zone) {
		in.drop(curedBy(z))
		in.world.SetZone(z.Zone, true)
	},
}

// Kinds implements Action.
func (z Zone) Kinds() []Kind { return kindsOf(z) }

// String implements Action.
func (z Zone) String() string { return formatAction(z) }

func (z Zone) descriptor() actionType {
	if z.Up {
		return zoneUpDescriptor
	}
	return zoneDownDescriptor
}

func (p *parser) zone() (Action, error) {
	name, err := p.takeName("zone", false)
	if err != nil {
		return nil, err
	}
	w, err := p.takeKeyword("up or down")
	if err != nil {
		return nil, err
	}
	if w.text != "up" && w.text != "down" {
		return nil, p.errorIn(w, "expected up or down, found %s", quote(w.text))
	}
	return Zone{Zone: name, Up: w.text == "up"}, nil
}

// Quiet ends the faults of the run: everything lasting is undone, everything
// down is booted, and no step fires any more.
type Quiet struct{}

var quietDescriptor = &descriptor[Quiet]{
	verb:  "quiet",
	start: func(in *Injector, _ Quiet) { in.becomeQuiet() },
}

// Kinds implements Action.
func (q Quiet) Kinds() []Kind { return kindsOf(q) }

// String implements Action.
func (q Quiet) String() string { return formatAction(q) }

func (Quiet) descriptor() actionType { return quietDescriptor }
