package script

import (
	"cmp"
	"fmt"
	"time"

	"tornpage/engine/pgwire"
	"tornpage/experiments/workload/pgrand"
)

// Interpreter runs scripts for one client, whose variables persist between runs.
type Interpreter struct {
	Exec   func(Statement) (*pgwire.Result, error)
	Sleep  func(time.Duration)
	Random pgrand.Source
	// Parameters replaces variables with $1, $2 and so on instead of with their values.
	Parameters bool
	// MaxSleep limits the sum of \sleep in one run. 0 means 24 hours.
	MaxSleep time.Duration
	// Slept is the sum of \sleep in the latest run.
	Slept time.Duration

	variables map[string]value
}

// Set defines a variable.
func (in *Interpreter) Set(name string, n int64) { in.assign(name, intValue(n)) }

func (in *Interpreter) assign(name string, v value) {
	if in.variables == nil {
		in.variables = map[string]value{}
	}
	in.variables[name] = v
}

// operand returns a variable for use in an expression.
func (in *Interpreter) operand(name string) (value, error) {
	v, defined := in.variables[name]
	switch {
	case !defined:
		return v, fmt.Errorf("undefined variable %q; define it with \\set, or with -D %s=VALUE", name, name)
	case v.kind == textKind:
		return v, fmt.Errorf("variable %q is not a number: %.40q", name, v.text)
	}
	v.text = ""
	return v, nil
}

// Run executes a script up to its first error, to which it adds the file and line.
func (in *Interpreter) Run(s *Script) (err error) {
	in.Slept = 0
	for next := 0; next < len(s.commands); {
		c := &s.commands[next]
		next++
		var v value
		if c.expr != nil {
			v, err = c.expr(in)
		}
		switch {
		case err != nil:
		case c.kind == sqlCommand:
			err = in.execute(c)
		case c.kind == setCommand:
			in.assign(c.name, v)
		case c.kind == sleepCommand:
			err = in.sleep(v.float * float64(c.unit))
		case c.kind == jumpCommand && !v.isTrue():
			next = c.target
		}
		if err != nil {
			return s.locate(c.line, err)
		}
	}
	return nil
}

func (in *Interpreter) sleep(nanoseconds float64) error {
	limit := cmp.Or(in.MaxSleep, 24*time.Hour)
	if !(nanoseconds >= 0 && nanoseconds <= float64(limit-in.Slept)) { // also true of NaN
		return fmt.Errorf(`\sleep needs a time between 0 and %v, counting all pauses of one run of the script`, limit)
	}
	in.Slept += time.Duration(nanoseconds)
	in.Sleep(time.Duration(nanoseconds))
	return nil
}

func (in *Interpreter) execute(c *command) error {
	result, err := in.Exec(in.bind(c))
	if err != nil || !c.Stored {
		return err
	}
	if len(result.Rows) != 1 {
		return fmt.Errorf(`\gset expected one row, got %d`, len(result.Rows))
	}
	for i, column := range result.Columns {
		var v value
		if text := result.Rows[0][i]; text != nil {
			v = parseValue(string(text))
		}
		in.assign(c.name+column, v)
	}
	return nil
}
