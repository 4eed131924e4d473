package faults

import (
	"fmt"

	"tornpage/internal/faultinfo"
	"tornpage/internal/suggest"
)

// Kind is one kind of fault: what swarms switch on, budgets allow and coverage
// counts. Cures (boot, zone up, heal, quiet) have none.
type Kind uint8

// The kinds of fault; doc.go has their meaning. New kinds go at the end.
const (
	KindKill Kind = iota
	KindPowerOff
	KindPause
	KindZoneDown
	KindCut
	KindDrop
	KindDelay
	KindDup
	KindReorder
	KindCorrupt
	KindLostWrite
	KindLostSync
	KindFailSync
	KindEIORead
	KindEIOWrite
	KindFull
	KindRot
	KindMisdirectRead
	KindMisdirectWrite
	KindStall
	KindLose
	KindSlowDisk
	KindSlowNIC
	KindSkew
	KindDrift
	numKinds
)

// descriptors lists all types of action, in the order in which errors name their verbs.
var descriptors = []actionType{
	killDescriptor, powerOffDescriptor, bootDescriptor, pauseDescriptor, zoneDownDescriptor, zoneUpDescriptor,
	cutDescriptor, healDescriptor, linkDescriptor,
	diskDescriptor, failSyncDescriptor, rotDescriptor, loseDescriptor,
	nicDescriptor, clockDescriptor, callDescriptor, statementDelayDescriptor,
	switchoverDescriptor, cancelDescriptor, operatorDescriptor, snapshotDescriptor, restoreDescriptor, quietDescriptor,
}

// kindDescriptor is the part of a descriptor that is about one kind of fault.
type kindDescriptor struct {
	kind Kind
	// name also keys the swarm's draws, so that the order of the constants never changes a plan.
	name     string
	counters []string
	// tolerated means that every storage claims to survive any number of such faults, if they end.
	tolerated bool
	// damages means that harm stays on a disk after the fault: what was not stored, or stored wrongly.
	damages bool

	actionType actionType // filled in by indexKinds
}

// kindDescriptors has the descriptor of each kind.
var kindDescriptors = indexKinds()

func indexKinds() (index [numKinds]kindDescriptor) {
	for _, t := range descriptors {
		for _, k := range t.definedKinds() {
			k.actionType = t
			index[k.kind] = k
		}
	}
	return index
}

// DescribeKind returns what tornpage's own runs and reports need to know about
// one of Kinds. The type of the result is internal, and may change.
func DescribeKind(k Kind) faultinfo.Kind {
	return faultinfo.Kind{Counters: kindDescriptors[k].counters}
}

// String returns the kind's name, for example "lost-write".
func (k Kind) String() string {
	if k >= numKinds {
		return fmt.Sprintf("kind %d", uint8(k))
	}
	return kindDescriptors[k].name
}

// MarshalText gives the name, so that files outlive the order of the constants.
func (k Kind) MarshalText() ([]byte, error) { return []byte(k.String()), nil }

// UnmarshalText reads a name.
func (k *Kind) UnmarshalText(name []byte) (err error) {
	*k, err = ParseKind(string(name))
	return err
}

// Kinds returns all kinds of fault.
func Kinds() []Kind {
	all := make([]Kind, numKinds)
	for i := range all {
		all[i] = Kind(i)
	}
	return all
}

// ParseKind returns the kind with that name.
func ParseKind(name string) (Kind, error) {
	var names []string
	for _, k := range kindDescriptors {
		if k.name == name {
			return k.kind, nil
		}
		names = append(names, k.name)
	}
	return 0, suggest.Unknown("kind of fault", name, names)
}

func (k Kind) damages() bool { return kindDescriptors[k].damages }
