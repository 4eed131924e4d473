package query

import (
	"slices"
	"strconv"

	"github.com/sqlc-dev/oliphant/ast"

	"tornpage/engine/row"
	"tornpage/engine/sql/internal/pgerr"
	"tornpage/engine/sql/internal/syntax"
	"tornpage/engine/sql/internal/types"
	"tornpage/engine/sql/internal/zone"
)

func isTemporal(e *expr) bool {
	return e.Type == types.Interval || types.CategoryOf(e.Type) == types.Time
}

// zoneOf returns the zone in which values of a type have their calendar.
func (x *execution) zoneOf(t types.Type) *zone.Zone {
	if t == types.Timestamptz {
		return x.Zone
	}
	return nil
}

// timeArithmetic binds an operator with a date, timestamp or interval.
func (b *binder) timeArithmetic(op string, left, right *expr) *expr {
	overloads, args := timeOperator(op), []*expr{left, right}

	// As in PostgreSQL, an untyped operand first tries the type of the other.
	if t, _ := types.Common(left.Type, right.Type); left.Type == types.Unknown || right.Type == types.Unknown {
		if i := slices.IndexFunc(overloads, func(o overload) bool { return o.params[0] == t && o.params[1] == t }); i >= 0 {
			overloads = overloads[i : i+1]
		} else if t == types.Date && op == "+" {
			b.Fail(pgerr.AmbiguousFunction, "operator is not unique: %v + %v", left.Type, right.Type)
		}
	}

	if e := b.overloaded(op, overloads, args); e != nil {
		return e
	}
	b.undefinedOperator(op, left, right)
	return null()
}

// timeOperator returns the signatures of an operator, those of the narrower types first.
func timeOperator(op string) []overload {
	const date, interval = types.Date, types.Interval
	compute := func(x *execution, args []row.Value) row.Value {
		return x.checked(types.Arithmetic(interval, op[0], args[0], args[1]))
	}

	var list []overload
	switch op {
	case "*", "/":
		list = signature(interval, compute, interval, types.Float8)
	case "+", "-":
		list = signature(date, func(x *execution, args []row.Value) row.Value {
			days := x.checked(types.Arithmetic(types.Int8, op[0], row.NewInt8(args[0].N/types.Day), args[1]))
			return x.checked(types.NewDate(days.N))
		}, date, types.Int4)
		for _, t := range [...]types.Type{types.Timestamp, types.Timestamptz} {
			list = append(list, signature(t, func(x *execution, args []row.Value) row.Value {
				return x.checked(types.Shift(x.zoneOf(t), args[0], op[0], args[1]))
			}, t, interval)...)
		}
		list = append(list, signature(interval, compute, interval, interval)...)
	}

	switch op {
	case "+", "*":
		for _, o := range list {
			swapped := func(x *execution, args []row.Value) row.Value { return o.call(x, []row.Value{args[1], args[0]}) }
			list = append(list, signature(o.result, swapped, o.params[1], o.params[0])...)
		}
	case "-":
		list = slices.Concat(list, signature(types.Int4, daysBetween, date, date),
			signature(interval, timeBetween, types.Timestamp, types.Timestamp), signature(interval, timeBetween, types.Timestamptz, types.Timestamptz))
	}
	return list
}

func daysBetween(_ *execution, args []row.Value) row.Value {
	return row.NewInt4(int32((args[0].N - args[1].N) / types.Day))
}

func timeBetween(x *execution, args []row.Value) row.Value {
	micros := args[0].N - args[1].N
	return x.checked(types.NewInterval(types.Span{Days: micros / types.Day, Micros: micros % types.Day}))
}

// fieldFunction has the functions that take the name of a unit.
func fieldFunction(name string) (list []overload) {
	for _, t := range [...]types.Type{types.Timestamptz, types.Timestamp, types.Interval, types.Date} {
		extract := func(x *execution, args []row.Value, t types.Type) row.Value {
			return x.checked(types.Extract(x.zoneOf(t), string(args[0].B), t, args[1]))
		}
		add := func(result types.Type, call implementation) {
			list = append(list, signature(result, call, types.Text, t)...)
		}

		switch {
		case name == "extract":
			add(types.Numeric, func(x *execution, args []row.Value) row.Value { return extract(x, args, t) })
		case name == "date_part": // it reads a date as a timestamp
			add(types.Float8, func(x *execution, args []row.Value) row.Value {
				widened, _ := types.Common(t, types.Timestamp)
				return x.checked(types.Cast(extract(x, args, widened), types.Numeric, types.Float8))
			})
		case name == "date_trunc" && t != types.Date:
			add(t, func(x *execution, args []row.Value) row.Value {
				return x.checked(types.Truncate(x.zoneOf(t), string(args[0].B), t, args[1]))
			})
		}
	}
	if name == "date_trunc" {
		list = append(list, signature(types.Timestamptz, nil, types.Text, types.Timestamptz, types.Text)...)
	}
	return list
}

// makeInterval binds make_interval, whose arguments are optional and may be named.
func (b *binder) makeInterval(n *ast.FuncCall) *expr {
	names := []string{"years", "months", "weeks", "days", "hours", "mins", "secs"}
	zero := constant(types.Int4, row.NewInt4(0))
	args := slices.Repeat([]*expr{zero}, len(names))
	for i, arg := range n.Args {
		if named := arg.GetNamedArgExpr(); named != nil {
			b.Use(named, "Arg", "Name", "Argnumber")
			i, arg = slices.Index(names, named.Name), named.Arg
		} else if i > 0 && n.Args[i-1].GetNamedArgExpr() != nil {
			b.Fail(pgerr.SyntaxError, "positional argument cannot follow named argument")
		}
		if i < 0 || i >= len(args) || args[i] != zero {
			b.Fail(pgerr.UndefinedFunction, "function make_interval with these arguments does not exist")
			return nil
		}
		args[i] = b.expr(arg)
	}

	params := append(slices.Repeat([]types.Type{types.Int4}, len(names)-1), types.Float8)
	e := b.overloaded("make_interval", signature(types.Interval, func(x *execution, v []row.Value) row.Value {
		oneSecond := x.checked(types.NewInterval(types.Span{Micros: 1e6}))
		span, err := types.Span{Months: 12*v[0].N + v[1].N, Days: 7*v[2].N + v[3].N}.Plus(60*v[4].N+v[5].N, types.Span{Micros: 60e6})
		x.Check(err)
		whole, seconds := x.checked(types.NewInterval(span)), x.checked(types.Arithmetic(types.Interval, '*', oneSecond, v[6]))
		if x.Err != nil {
			return row.Value{}
		}
		return x.checked(types.Arithmetic(types.Interval, '+', whole, seconds))
	}, params...), args)
	if e == nil {
		b.undefinedFunction("make_interval", args)
	}
	return e
}

// intervalQualifiers has the units of the type modifiers that the parser makes of INTERVAL '5' MINUTE and the like.
var intervalQualifiers = map[int32]string{1 << 1: "month", 1 << 2: "year", 1 << 3: "day", 1 << 10: "hour", 1 << 11: "minute", 1 << 12: "second"}

// qualifiedInterval binds an integer literal with one unit after it. It returns nil for any other cast.
func (b *binder) qualifiedInterval(n *ast.TypeCast) *expr {
	if syntax.BuiltinName(n.TypeName.Names) != "interval" || len(n.TypeName.Typmods) != 1 {
		return nil
	}
	count, unit := n.Arg.GetAConst().GetSval().GetSval(), intervalQualifiers[n.TypeName.Typmods[0].GetAConst().GetIval().GetIval()]
	if _, err := strconv.Atoi(count); err != nil || unit == "" {
		return nil
	}

	b.Use(n.TypeName, "Names", "Typmods", "Typemod")
	return b.coerce(constant(types.Unknown, row.NewText(count+" "+unit)), types.Interval)
}
