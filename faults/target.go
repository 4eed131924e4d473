package faults

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"tornpage/internal/faultinfo"
)

// target points to the part of an action that says what it applies to: a name, a disk or a link.
type target interface {
	// String returns the target as in a plan.
	String() string
	describe() faultinfo.Target

	parse(*parser) error
	// check returns an error if the target could not be printed and parsed again.
	check() error
	checkExists(Names) error

	// draw chooses a target for Swarm and Correlated. It returns false if the space has none.
	draw(*drawer, Trigger) bool
	// canChoose reports whether choose, which serves Arbitrary, would find a target.
	canChoose(Names) bool
	choose(faultinfo.Source, Names)
}

// noTarget is the target of an action on the whole world.
type noTarget struct{}

func (noTarget) String() string                 { return "" }
func (noTarget) describe() faultinfo.Target     { return faultinfo.Target{} }
func (noTarget) parse(*parser) error            { return nil }
func (noTarget) check() error                   { return nil }
func (noTarget) checkExists(Names) error        { return nil }
func (noTarget) draw(*drawer, Trigger) bool     { return true }
func (noTarget) canChoose(Names) bool           { return true }
func (noTarget) choose(faultinfo.Source, Names) {}

// nameClass is what a name stands for, as errors call it.
type nameClass string

const (
	hostName          nameClass = "host"
	machineName       nameClass = "machine"
	hostOrMachineName nameClass = "host or machine"
	zoneName          nameClass = "zone"
)

// nameTarget is a host, a machine or a zone.
type nameTarget struct {
	class nameClass
	name  *string
}

func (t nameTarget) String() string { return *t.name }

func (t nameTarget) describe() faultinfo.Target {
	return faultinfo.Target{Text: *t.name, On: faultinfo.End{Name: *t.name, Zone: t.class == zoneName}}
}

func (t nameTarget) parse(p *parser) (err error) {
	*t.name, err = p.takeName(string(t.class), false)
	return err
}

func (t nameTarget) check() error { return checkNoSlash(string(t.class), *t.name) }

func (t nameTarget) checkExists(n Names) error {
	names := t.candidates(n)
	if t.class == hostOrMachineName {
		names = slices.Concat(names, n.Machines)
	}
	return known(string(t.class), *t.name, names)
}

// candidates returns the names that generators choose from. Where a machine would do too, they take a host.
func (t nameTarget) candidates(n Names) []string {
	switch t.class {
	case machineName:
		return n.Machines
	case zoneName:
		return n.Zones
	}
	return n.Hosts
}

func (t nameTarget) draw(d *drawer, trigger Trigger) bool {
	if !t.canChoose(d.space.Names) {
		return false
	}
	*t.name = pick(d, t.candidates(d.space.Names))

	// A fault that a mark on a host triggers strikes that host: a crash exactly there is what marks are for.
	if t.class == hostName && trigger.Host != "" {
		*t.name = trigger.Host
	}
	return true
}

func (t nameTarget) canChoose(n Names) bool { return len(t.candidates(n)) > 0 }

func (t nameTarget) choose(s faultinfo.Source, n Names) {
	names := t.candidates(n)
	*t.name = names[s.Index("target", len(names))]
}

// DiskName names a disk of a machine, "db-m/data" in a plan.
type DiskName struct{ Machine, Disk string }

// String returns the name as in a plan.
func (d DiskName) String() string { return d.Machine + "/" + d.Disk }

func (d DiskName) check() error {
	if err := checkNoSlash("machine", d.Machine); err != nil {
		return err
	}
	return checkNoSlash("disk", d.Disk)
}

// diskTarget is a disk.
type diskTarget struct {
	name      *DiskName
	orMachine bool // a machine alone stands for all its disks
}

func (t diskTarget) isMachine() bool { return t.orMachine && t.name.Disk == "" }

func (t diskTarget) String() string {
	if t.isMachine() {
		return t.name.Machine
	}
	return t.name.String()
}

func (t diskTarget) describe() faultinfo.Target {
	return faultinfo.Target{Text: t.String(), On: faultinfo.End{Name: t.name.Machine}, Disk: t.name.Disk}
}

func (t diskTarget) parse(p *parser) error {
	want, form := "a disk, MACHINE/DISK", "MACHINE/DISK"
	if t.orMachine {
		want, form = "a machine, or a disk as MACHINE/DISK", "MACHINE or MACHINE/DISK"
	}
	w, err := p.take(want)
	if err != nil {
		return err
	}

	machine, disk, hasSlash := strings.Cut(w.text, "/")
	*t.name = DiskName{machine, disk}
	t.orMachine = t.orMachine && !hasSlash
	if err := t.check(); err != nil {
		return p.errorIn(w, "expected %s: %v", form, err)
	}
	return nil
}

func (t diskTarget) check() error {
	if t.isMachine() {
		return checkNoSlash("machine", t.name.Machine)
	}
	return t.name.check()
}

func (t diskTarget) checkExists(n Names) error {
	if t.isMachine() {
		return known("machine", t.name.Machine, n.Machines)
	}

	disks := make([]string, len(n.Disks))
	for i, disk := range n.Disks {
		disks[i] = disk.String()
	}
	return known("disk", t.String(), disks)
}

func (t diskTarget) draw(d *drawer, _ Trigger) bool {
	if len(d.space.Disks) == 0 {
		return false
	}
	*t.name = pick(d, d.space.Disks)
	return true
}

func (t diskTarget) canChoose(n Names) bool { return len(n.Disks) > 0 }

func (t diskTarget) choose(s faultinfo.Source, n Names) {
	*t.name = n.Disks[s.Index("target", len(n.Disks))]
}

// End is one end of a link: a host, or all hosts of a zone.
type End struct {
	Name string
	Zone bool // Name is a zone's
}

// HostEnd returns the end that is one host.
func HostEnd(host string) End { return End{Name: host} }

// ZoneEnd returns the end that is every host of a zone.
func ZoneEnd(zone string) End { return End{Name: zone, Zone: true} }

// String returns the end as in a plan.
func (e End) String() string {
	if e.Zone {
		return "zone " + e.Name
	}
	return e.Name
}

// Ends are the two ends of a link, in one direction or both.
type Ends struct {
	From, To End
	Both     bool
}

// String returns the ends as in a plan.
func (e Ends) String() string {
	if e.Both {
		return e.From.String() + " <-> " + e.To.String()
	}
	return e.From.String() + " -> " + e.To.String()
}

// target returns the end's name as a target.
func (e *End) target() nameTarget {
	if e.Zone {
		return nameTarget{zoneName, &e.Name}
	}
	return nameTarget{hostName, &e.Name}
}

func (e *End) parse(p *parser) error {
	e.Zone = p.peek() == "zone" && p.accept("zone") // "Zone" is a valid host name
	return e.target().parse(p)
}

// linkTarget is a link. The injector splits an action on both directions into two.
type linkTarget struct{ ends *Ends }

func (t linkTarget) String() string { return t.ends.String() }

func (t linkTarget) describe() faultinfo.Target {
	return faultinfo.Target{Text: t.String(), On: faultinfo.End(t.ends.From), Peer: faultinfo.End(t.ends.To)}
}

func (t linkTarget) parse(p *parser) error {
	if err := t.ends.From.parse(p); err != nil {
		return err
	}

	w, err := p.take("-> or <->")
	if err != nil {
		return err
	}
	if w.text != "->" && w.text != "<->" {
		return p.errorIn(w, "expected -> or <->, found %s", quote(w.text))
	}
	t.ends.Both = w.text == "<->"

	return t.ends.To.parse(p)
}

func (t linkTarget) check() error {
	for _, end := range []*End{&t.ends.From, &t.ends.To} {
		if *end == HostEnd("zone") {
			return errors.New("a host named \"zone\" cannot be a link endpoint, because the word is reserved there")
		}
		if err := end.target().check(); err != nil {
			return err
		}
	}

	if t.ends.From == t.ends.To {
		return fmt.Errorf("both ends are %q", t.ends.From.String())
	}
	return nil
}

func (t linkTarget) checkExists(n Names) error {
	if err := t.ends.From.target().checkExists(n); err != nil {
		return err
	}
	return t.ends.To.target().checkExists(n)
}

func (t linkTarget) draw(d *drawer, _ Trigger) bool {
	if len(d.space.Hosts) < 2 {
		return false
	}
	*t.ends = d.ends()
	return true
}

func (t linkTarget) canChoose(n Names) bool { return len(n.Hosts)+len(n.Zones) >= 2 }

func (t linkTarget) choose(s faultinfo.Source, n Names) {
	var ends []End
	for _, host := range n.Hosts {
		ends = append(ends, HostEnd(host))
	}
	for _, zone := range n.Zones {
		ends = append(ends, ZoneEnd(zone))
	}

	last := int64(len(ends) - 1)
	from := s.Int("from", 0, last)
	to := s.Int("to", 0, last-1)
	if to >= from {
		to++
	}
	*t.ends = Ends{From: ends[from], To: ends[to], Both: s.Bool("both")}
}
