package faults

import (
	"fmt"
	"slices"

	"tornpage/internal/faultinfo"
)

// descriptor holds all that is particular to the action type A. The parser, the
// printer, the checks, the injector, the budgets, the shrinker, the generators
// and the reports know actions only through their descriptors.
//
// A descriptor stands next to its type, and is listed in descriptors (kind.go).
// README.md shows how to add one.
type descriptor[A Action] struct {
	// kinds are the kinds of fault that this type defines. Cures and operator actions define none.
	kinds []kindDescriptor
	// borrows lists kinds of other types that the action also brings.
	borrows []Kind

	// The syntax is VERB TARGET FIELD... Several types may share a verb if they
	// have the same sort of target. The first in descriptors is the default,
	// and each other one is recognized by the key of its only field.
	verb   string
	target func(*A) target  // nil: the action has no target
	fields func(*A) []field // nil: it has no fields

	// lasting means that the action goes on until it is undone, so a step may give it a "for".
	lasting bool
	// start carries the action out. A lasting action needs it only if set cannot start it.
	start func(*Injector, A)
	// set gives the world the state of a lasting action's target, whenever such an action
	// starts or ends there. It gets the merged fields of all that remain, and whether any do.
	set func(w World, merged A, active bool)
	// simulate takes the place of start and set where World has no method for the effect.
	simulate func(w OnSim, merged A, active bool)
	// cure returns the action that undoes this one, apart from "for" and quiet.
	cure func(A) Action
	// cancel withdraws an instantaneous action whose effect is still waiting for a call.
	cancel func(World, A)

	traits faultinfo.Traits
	// endless says what a lasting action leaves behind if it is never undone. %s is the target.
	endless string
	// sentence tells the action's start in a timeline.
	sentence func(A) string

	// The rest is for exceptions to what follows from target and fields.
	parse    func(*parser) (Action, error) // replaces the parsing of all that follows the verb
	validate func(A) error                 // an additional check
	simpler  func(A, Names) []Action       // replaces the simplification
	draw     func(*drawer, *A)             // replaces the drawing of the fields
}

// actionType is a descriptor of any type. An Action passed to a method must be of that type.
type actionType interface {
	owns(Action) bool
	definedKinds() []kindDescriptor
	firstWord() string
	isLasting() bool

	// edit returns a copy of the action to read or change. A nil action stands for the zero value.
	edit(Action) draft
	editTarget(Action) target // the same as edit(a).target, but cheaper
	kindsOf(Action) []Kind
	parseArguments(p *parser, siblings []actionType) (Action, error)
	check(Action) error

	startOn(*Injector, Action)
	setOn(w World, merged Action, active bool)
	simulateOn(w OnSim, merged Action, active bool)
	cancelOn(World, Action)
	cureOf(Action) Action

	simplify(Action, Names) []Action
	drawAction(*drawer, Kind, Trigger) Action
	describe(Action) faultinfo.Action
	describeEndless(Action) string
}

// draft is a copy of an action, with a target and fields that point into it.
type draft struct {
	target target
	fields []field
	action func() Action // returns the copy as it is now
}

func (d *descriptor[A]) owns(a Action) bool {
	_, ok := a.(A)
	return ok
}

func (d *descriptor[A]) definedKinds() []kindDescriptor { return d.kinds }

func (d *descriptor[A]) firstWord() string { return d.verb }

func (d *descriptor[A]) isLasting() bool { return d.lasting }

func (d *descriptor[A]) targetOf(a *A) target {
	if d.target == nil {
		return noTarget{}
	}
	return d.target(a)
}

func (d *descriptor[A]) fieldsOf(a *A) []field {
	if d.fields == nil {
		return nil
	}
	return d.fields(a)
}

func (d *descriptor[A]) edit(action Action) draft {
	a, _ := action.(A)
	return draft{target: d.targetOf(&a), fields: d.fieldsOf(&a), action: func() Action { return a }}
}

func (d *descriptor[A]) editTarget(action Action) target {
	a, _ := action.(A)
	return d.targetOf(&a)
}

func (d *descriptor[A]) kindsOf(action Action) []Kind {
	kinds := slices.Clone(d.borrows)
	if len(d.kinds) == 1 {
		return append(kinds, d.kinds[0].kind)
	}

	// An action with several fields has the kinds of those that it sets.
	a := action.(A)
	for _, f := range d.fieldsOf(&a) {
		if !f.required && f.given() && !slices.Contains(kinds, f.kind) {
			kinds = append(kinds, f.kind)
		}
	}
	return kinds
}

func (d *descriptor[A]) check(action Action) error {
	a := action.(A)
	if d.validate != nil {
		if err := d.validate(a); err != nil {
			return err
		}
	}

	if err := d.targetOf(&a).check(); err != nil {
		return err
	}
	return checkFields(d.fieldsOf(&a))
}

func (d *descriptor[A]) startOn(in *Injector, a Action) {
	switch {
	case d.start != nil:
		d.start(in, a.(A))
	case d.lasting:
		in.refresh(a)
	default:
		in.world.Apply(a, true)
	}
}

func (d *descriptor[A]) setOn(w World, merged Action, active bool) {
	if d.set == nil {
		w.Apply(merged, active)
		return
	}
	d.set(w, merged.(A), active)
}

func (d *descriptor[A]) simulateOn(w OnSim, merged Action, active bool) {
	if d.simulate == nil {
		return
	}
	w.NoteFault(fmt.Sprintf("%v %v", merged, active))
	d.simulate(w, merged.(A), active)
}

func (d *descriptor[A]) cancelOn(w World, a Action) {
	if d.cancel != nil {
		d.cancel(w, a.(A))
	}
}

func (d *descriptor[A]) cureOf(a Action) Action {
	if d.cure == nil {
		return nil
	}
	return d.cure(a.(A))
}

func (d *descriptor[A]) describe(action Action) faultinfo.Action {
	a := action.(A)
	info := faultinfo.Action{Traits: d.traits, Target: d.targetOf(&a).describe()}

	if d.lasting {
		info.Slot = d.verb + " " + info.Text
		if sharesVerb := typesWithVerb(d.verb)[0] != actionType(d); sharesVerb {
			info.Slot += " " + d.fields(&a)[0].key
		}
	}

	if d.sentence != nil {
		info.Sentence = func() string { return d.sentence(a) }
	}
	return info
}

func (d *descriptor[A]) describeEndless(a Action) string {
	return fmt.Sprintf(d.endless, targetName(a))
}
