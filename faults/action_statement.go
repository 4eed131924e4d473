package faults

import (
	"errors"
	"fmt"
	"time"
)

// StatementDelay holds the next goroutine of an unmodified Go server that reaches a statement. An operating
// system may do that at any time, so every budget allows it. Its step must start at a fixed time.
type StatementDelay struct {
	Host   string
	Place  string // of the statement, such as "main.go:42" or "raft/node.go:42"
	Length time.Duration
}

// ErrNoStatements refuses a StatementDelay step in a scenario that runs no unmodified Go servers.
var ErrNoStatements = errors.New("only scenarios of package plaingo can delay a statement")

var statementDelayDescriptor = &descriptor[StatementDelay]{
	verb:   "delay",
	target: func(d *StatementDelay) target { return nameTarget{hostName, &d.Host} },
	// The server learns of its delays when it starts, because it may be computing when the step fires.
	simulate: func(w OnSim, d StatementDelay, _ bool) { w.NoteFault(d.String()) },
	sentence: func(d StatementDelay) string {
		return fmt.Sprintf("In %s, the next goroutine that reaches %s will wait for %v.", d.Host, d.Place, d.Length)
	},
	parse: (*parser).statementDelay,
	validate: func(d StatementDelay) error {
		if d.Length <= 0 || d.Length > maxSpan {
			return fmt.Errorf("the length of a delay must be above 0s and at most %v", maxSpan)
		}
		return checkName("statement", d.Place)
	},
	simpler: func(d StatementDelay, _ Names) (all []Action) {
		for _, length := range rounder(d.Length) {
			all = append(all, StatementDelay{d.Host, d.Place, length})
		}
		return all
	},
}

// Kinds implements Action.
func (d StatementDelay) Kinds() []Kind { return kindsOf(d) }

// String implements Action.
func (d StatementDelay) String() string {
	return fmt.Sprintf("delay %s %s %s", d.Host, d.Place, FormatDuration(d.Length))
}

func (StatementDelay) descriptor() actionType { return statementDelayDescriptor }

func (p *parser) statementDelay() (_ Action, err error) {
	var d StatementDelay
	if d.Host, err = p.takeName("host", false); err != nil {
		return nil, err
	}
	if d.Place, err = p.takeName("statement, such as main.go:42", true); err != nil {
		return nil, err
	}
	d.Length, err = p.duration("the length of the delay, for example 20ms")
	return d, err
}
