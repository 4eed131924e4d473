package faults

import (
	"strings"

	"tornpage/internal/faultinfo"
)

// Action is what a step does. The set is closed: the types of this package.
type Action interface {
	// Kinds lists the faults that the action brings; none for a cure.
	Kinds() []Kind
	// String returns the action as in a plan.
	String() string
	descriptor() actionType
}

// Lasting reports whether an action goes on until it is undone, so that a step
// may give it a "for".
func Lasting(a Action) bool { return a.descriptor().isLasting() }

// Describe returns what tornpage's own runs and reports need to know about an
// action that passes Check. The type of the result is internal, and may change.
func Describe(a Action) faultinfo.Action { return a.descriptor().describe(a) }

func kindsOf(a Action) []Kind { return a.descriptor().kindsOf(a) }

func targetOf(a Action) target { return a.descriptor().editTarget(a) }

// targetName returns an action's target as in a plan.
func targetName(a Action) string { return targetOf(a).String() }

func formatAction(a Action) string {
	d := a.descriptor().edit(a)

	words := []string{a.descriptor().firstWord()}
	if d.target != (noTarget{}) {
		words = append(words, d.target.String())
	}
	for _, f := range d.fields {
		if f.given() {
			words = append(words, f.String())
		}
	}
	return strings.Join(words, " ")
}

// OneWay splits an action on both directions of a link into two. It returns any other action alone.
func OneWay(a Action) []Action {
	if link, ok := targetOf(a).(linkTarget); !ok || !link.ends.Both {
		return []Action{a}
	}

	d := a.descriptor().edit(a)
	ends := d.target.(linkTarget).ends
	ends.Both = false
	forward := d.action()
	ends.From, ends.To = ends.To, ends.From
	return []Action{forward, d.action()}
}
