package faults

import (
	"errors"
	"fmt"
)

// Operator carries out an operator action on Host, such as a compaction or an upgrade.
// The scenario defines the names. It is not a fault, so every budget allows it.
type Operator struct{ Name, Host string }

// CleanRestart is the operator action that shuts a writer of the built-in engine down, and starts it again at once.
const CleanRestart = "clean-restart"

// ErrShutDown is the reason with which a process exits for a CleanRestart.
var ErrShutDown = errors.New("shut down by the operator")

// ErrNoOperator refuses an Operator step in a scenario that defines no operator actions.
var ErrNoOperator = errors.New("this scenario has no operator actions")

var operatorDescriptor = &descriptor[Operator]{
	verb:   "operator",
	target: func(o *Operator) target { return nameTarget{hostName, &o.Host} },
	start:  func(in *Injector, o Operator) { in.world.Apply(o, true) },
	sentence: func(o Operator) string {
		return fmt.Sprintf("The operator action %s is requested for %s.", o.Name, o.Host)
	},
	parse:    (*parser).operator,
	validate: func(o Operator) error { return checkNoSlash("operator action", o.Name) },
}

// Kinds implements Action.
func (o Operator) Kinds() []Kind { return kindsOf(o) }

// String implements Action.
func (o Operator) String() string { return fmt.Sprintf("operator %s %s", o.Name, o.Host) }

func (Operator) descriptor() actionType { return operatorDescriptor }

// CheckOperators returns an error for the first Operator step that check refuses.
// A nil check refuses all of them with ErrNoOperator.
func (p Plan) CheckOperators(check func(Operator) error) error {
	return p.checkSteps(func(s Step) error {
		a, ok := s.Action.(Operator)
		switch {
		case !ok:
			return nil
		case check == nil:
			return ErrNoOperator
		}
		return check(a)
	})
}

// Disturbs reports whether an action is a fault, a delay or an operator action, and not a cure.
func Disturbs(a Action) bool {
	switch a.(type) {
	case Operator, StatementDelay, Cancel:
		return true
	}
	return len(a.Kinds()) > 0
}

func (p *parser) operator() (Action, error) {
	name, err := p.takeName("operator action", false)
	if err != nil {
		return nil, err
	}
	host, err := p.takeName("host", false)
	return Operator{Name: name, Host: host}, err
}
