package query

import (
	"math"
	"slices"
	"strings"
	"time"

	"github.com/shopspring/decimal"
	"github.com/sqlc-dev/oliphant/ast"

	"tornpage/engine/row"
	"tornpage/engine/sql/internal/pgerr"
	"tornpage/engine/sql/internal/syntax"
	"tornpage/engine/sql/internal/types"
	"tornpage/engine/sql/internal/zone"
)

// implementation computes a function of arguments that are not NULL.
type implementation func(x *execution, args []row.Value) row.Value

// overload is one signature of a function.
type overload struct {
	result types.Type
	params []types.Type
	call   implementation // nil if only PostgreSQL has this signature
}

func signature(result types.Type, call implementation, params ...types.Type) []overload {
	return []overload{{result, params, call}}
}

// strict builds a call that returns NULL if any argument is NULL.
func strict(name string, t types.Type, args []*expr, call implementation) *expr {
	values := make([]row.Value, len(args)) // an expression never runs inside itself
	return newExpr(name, t, args, func(x *execution) row.Value {
		defer clear(values) // or a prepared statement would keep them
		for i, arg := range args {
			values[i] = arg.eval(x)
		}
		if x.Err != nil || slices.ContainsFunc(values, row.Value.IsNull) {
			return row.Value{}
		}
		return call(x, values)
	})
}

func keywordFunctionName(n *ast.SQLValueFunction) string {
	return strings.TrimSuffix(strings.ToLower(strings.TrimPrefix(n.Op.String(), "SVFOP_")), "_n")
}

// keywordFunction binds a function that SQL writes as a keyword, such as CURRENT_TIMESTAMP(3).
func (b *binder) keywordFunction(n *ast.SQLValueFunction) *expr {
	e := b.function(keywordFunctionName(n), nil)
	if b.Err != nil || n.Typmod < 0 {
		return e
	}
	precision := types.Modifier{Length: 1, Scale: min(int(n.Typmod), types.MaxTimePrecision)}
	return b.cast(e, types.Column{Type: e.Type, Modifier: precision}, types.Explicit)
}

func (b *binder) call(n *ast.FuncCall) *expr {
	name := syntax.BuiltinName(n.Funcname)
	if isAggregate(name) {
		return b.aggregate(name, n)
	}
	b.Use(n, "Funcname", "Args", "Funcformat")
	if argument := SequenceArgument(n); argument != nil {
		return b.sequenceCall(name, n, argument)
	}
	if name == "make_interval" {
		return b.makeInterval(n)
	}
	return b.function(name, b.exprs(n.Args))
}

// function binds a call of a function that is no aggregate.
func (b *binder) function(name string, args []*expr) *expr {
	b.reserve(operatorBytes)
	switch {
	case name == "mod" && len(args) == 2:
		return b.arithmetic("%", args[0], args[1])
	case name == "concat" && len(args) > 0:
		return b.concat(args)
	case name == "timezone" && len(args) == 2 && args[0].Type == types.Interval:
		b.Unsupported("an interval as a time zone")
	case name == "timezone" && len(args) == 2: // the second argument alone selects the overload
		args[0] = b.cast(args[0], types.Column{Name: "zone", Type: types.Text}, types.Implicit)
	case name == "set_config":
		return b.setConfig(args)
	}
	volatile := slices.Concat(uuidFunction(name), sequenceFunction(name), walFunction(name), advisoryFunction(name))
	overloads := slices.Concat(volatile, sessionFunction(name))
	b.plan.Volatile = b.plan.Volatile || overloads != nil
	if overloads = slices.Concat(overloads, numberFunction(name), timeFunction(name), fieldFunction(name), stringFunction(name), lsnFunction(name)); len(overloads) == 0 {
		b.Unsupported("the function %s", name)
	}

	e := b.overloaded(name, overloads, args)
	if e == nil {
		b.undefinedFunction(name, args)
		return nil
	}
	e.volatile = e.volatile || volatile != nil || name == "random" || name == "clock_timestamp" || name == "pg_sleep"
	return e
}

// overloaded calls the overload that matches exactly, or else the first that the arguments convert to. It returns nil if there is none.
func (b *binder) overloaded(name string, overloads []overload, args []*expr) *expr {
	for _, exact := range [...]bool{true, false} {
		fits := func(arg *expr, t types.Type) bool {
			return arg.Type == t || arg.Type == types.Unknown && t == types.Text || !exact && types.CanCast(arg.Type, t, types.Implicit)
		}
		for _, o := range overloads {
			if !slices.EqualFunc(args, o.params, fits) {
				continue
			}
			if o.call == nil {
				b.Unsupported("the function %s with arguments of types %v", name, o.params)
			}
			for i := range args {
				args[i] = b.coerce(args[i], o.params[i])
			}
			b.plan.usesInterval = b.plan.usesInterval || o.result == types.Interval
			return strict(name, o.result, args, o.call)
		}
	}
	return nil
}

func (b *binder) undefinedFunction(name string, args []*expr) {
	var names []string
	for _, arg := range args {
		names = append(names, arg.Type.String())
	}
	b.Fail(pgerr.UndefinedFunction, "function %s(%s) does not exist", name, strings.Join(names, ", "))
}

// sessionFunction has the functions whose results depend on more than their arguments.
func sessionFunction(name string) []overload {
	text := func(get func(x *execution) string) []overload {
		return signature(types.Text, func(x *execution, _ []row.Value) row.Value { return row.NewText(get(x)) })
	}
	start := func(t types.Type) []overload {
		return signature(t, func(x *execution, _ []row.Value) row.Value {
			return x.checked(types.CastIn(x.Zone, types.FromTime(x.Start), types.Timestamptz, t))
		})
	}
	switch name {
	case "now", "current_timestamp", "transaction_timestamp":
		return start(types.Timestamptz)
	case "localtimestamp":
		return start(types.Timestamp)
	case "current_date":
		return start(types.Date)
	case "clock_timestamp":
		return signature(types.Timestamptz, func(x *execution, _ []row.Value) row.Value { return types.FromTime(x.Machine.Wall()) })
	case "random":
		return signature(types.Float8, func(x *execution, _ []row.Value) row.Value {
			return types.NewFloat(float64(x.Rand.N(1<<53)) / (1 << 53))
		})
	case "pg_sleep":
		return signature(types.Void, sleep, types.Float8)
	case "current_user", "current_role", "user":
		return text(func(x *execution) string { return x.Names.User })
	case "session_user":
		return text(func(x *execution) string { return x.setting("session_authorization") })
	case "pg_is_in_recovery":
		return signature(types.Bool, func(x *execution, _ []row.Value) row.Value { return row.NewBool(x.setting("in_hot_standby") == "on") })
	case "current_database", "current_catalog":
		return text(func(x *execution) string { return x.Database })
	case "version":
		return text(func(x *execution) string { return "PostgreSQL " + x.setting("server_version") })
	case "current_setting":
		show := func(x *execution, args []row.Value) row.Value { return row.NewText(x.setting(string(args[0].B))) }
		return slices.Concat(signature(types.Text, show, types.Text), signature(types.Text, show, types.Text, types.Bool))
	case "current_schema":
		return signature(types.Text, func(x *execution, _ []row.Value) row.Value {
			if path := x.Names.Path(); len(path) > 0 {
				return row.NewText(path[0])
			}
			return row.Value{}
		})
	}
	return nil
}

func (x *execution) setting(name string) string {
	value, err := x.Show(name)
	x.Check(err)
	return value
}

func sleep(x *execution, args []row.Value) row.Value {
	const longest, pollInterval = 1e9, 20 * time.Millisecond
	if seconds := types.Float(args[0]); seconds > 0 {
		end := x.Machine.Now() + time.Duration(min(seconds, longest)*float64(time.Second))
		for x.Check(x.Interrupted()) && x.Machine.Now() < end {
			x.Machine.Sleep(min(pollInterval, end-x.Machine.Now()))
		}
	}
	return row.NewText("")
}

// timeFunction has AT TIME ZONE.
func timeFunction(name string) []overload {
	if name != "timezone" {
		return nil
	}

	// The operand is usually the same for all rows, so its zone is loaded only when it changes.
	operand, z := zone.UTC, (*zone.Zone)(nil)
	convert := func(from, to types.Type) []overload {
		return signature(to, func(x *execution, args []row.Value) row.Value {
			if string(args[0].B) != operand {
				loaded, err := zone.LoadOperand(string(args[0].B))
				if !x.Check(err) {
					return row.Value{}
				}
				operand, z = string(args[0].B), loaded
			}
			return x.checked(types.CastIn(z, args[1], from, to))
		}, types.Text, from)
	}
	return slices.Concat(convert(types.Timestamptz, types.Timestamp), convert(types.Timestamp, types.Timestamptz))
}

func numberFunction(name string) []overload {
	switch name {
	case "abs":
		return slices.Concat(absolute(types.Float8), absolute(types.Float4), absolute(types.Numeric), absolute(types.Int8), absolute(types.Int4), absolute(types.Int2))
	case "floor":
		return rounding(math.Floor, decimal.Decimal.RoundFloor)[:2]
	case "ceil", "ceiling":
		return rounding(math.Ceil, decimal.Decimal.RoundCeil)[:2]
	case "round":
		return rounding(math.RoundToEven, decimal.Decimal.Round)
	case "trunc":
		return rounding(math.Trunc, decimal.Decimal.RoundDown)
	}
	return nil
}

func absolute(t types.Type) []overload {
	zero, _ := types.Cast(row.NewInt4(0), types.Int4, t)
	return signature(t, func(x *execution, args []row.Value) row.Value {
		if compare(args[0], zero) < 0 {
			return x.checked(types.Arithmetic(t, '-', zero, args[0]))
		}
		return args[0]
	}, t)
}

// rounding returns overloads for a float, a numeric, and a numeric with decimal places.
func rounding(roundFloat func(float64) float64, roundDecimal func(decimal.Decimal, int32) decimal.Decimal) []overload {
	float := func(_ *execution, args []row.Value) row.Value {
		return types.NewFloat(roundFloat(types.Float(args[0])))
	}
	numeric := func(x *execution, args []row.Value) row.Value {
		var places int32
		if len(args) > 1 {
			places = int32(min(max(args[1].N, -types.MaxDigits-1), types.MaxScale))
		}
		return x.checked(types.NewNumeric(roundDecimal(types.Decimal(args[0]), places), places))
	}
	return slices.Concat(signature(types.Float8, float, types.Float8),
		signature(types.Numeric, numeric, types.Numeric), signature(types.Numeric, numeric, types.Numeric, types.Int4))
}
