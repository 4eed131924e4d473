package script

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"math/big"
	"slices"

	"tornpage/experiments/workload/pgrand"
)

// function is a function or operator. It is not called if an argument is NULL.
type function struct {
	minArgs, maxArgs int
	call             func(in *Interpreter, args []value) (value, error)
}

var functions = map[string]function{
	"+":   arithmetic((*big.Int).Add, func(a, b float64) float64 { return a + b }),
	"-":   subtraction,
	"*":   arithmetic((*big.Int).Mul, func(a, b float64) float64 { return a * b }),
	"/":   division,
	"%":   onIntegers(2, 2, modulo),
	"mod": onIntegers(2, 2, modulo),

	"&":  bitwise(func(a, b int64) int64 { return a & b }),
	"|":  bitwise(func(a, b int64) int64 { return a | b }),
	"#":  bitwise(func(a, b int64) int64 { return a ^ b }),
	"<<": bitwise(func(a, b int64) int64 { return a << (b & 63) }),
	">>": bitwise(func(a, b int64) int64 { return a >> (b & 63) }),

	"<": comparison(-1), "<=": comparison(-1, 0), "=": comparison(0),
	">": comparison(1), ">=": comparison(1, 0), "<>": comparison(-1, 1),

	"prefix +": pure(1, func(args []value) value { return args[0] }),
	"prefix -": {1, 1, negate},
	"prefix ~": onIntegers(1, 1, func(_ *Interpreter, n []int64) (int64, error) { return ^n[0], nil }),
	"not":      pure(1, func(args []value) value { return boolValue(!args[0].isTrue()) }),

	"abs":      {1, 1, abs},
	"int":      onIntegers(1, 1, func(_ *Interpreter, n []int64) (int64, error) { return n[0], nil }),
	"double":   onDouble(func(f float64) float64 { return f }),
	"exp":      onDouble(math.Exp),
	"ln":       onDouble(math.Log),
	"sqrt":     onDouble(math.Sqrt),
	"pi":       pure(0, func([]value) value { return floatValue(math.Pi) }),
	"pow":      pure(2, power),
	"power":    pure(2, power),
	"greatest": extreme(slices.MaxFunc),
	"least":    extreme(slices.MinFunc),

	"hash":         hash(pgrand.Murmur2),
	"hash_murmur2": hash(pgrand.Murmur2),
	"hash_fnv1a":   hash(pgrand.FNV1a),
	"permute":      onIntegers(2, 3, permute),

	"random":             onIntegers(2, 2, uniform),
	"random_exponential": distribution((*pgrand.Source).Exponential, 1e-9, math.MaxFloat32),
	"random_gaussian":    distribution((*pgrand.Source).Gaussian, 2, math.MaxFloat32),
	"random_zipfian":     distribution((*pgrand.Source).Zipfian, 1.001, 1000),
}

var (
	errDivision = errors.New("division by zero")
	subtraction = arithmetic((*big.Int).Sub, func(a, b float64) float64 { return a - b })
	quotient    = arithmetic((*big.Int).Quo, func(a, b float64) float64 { return a / b })
	division    = function{2, 2, func(in *Interpreter, args []value) (value, error) {
		if args[1].float == 0 {
			return value{}, errDivision
		}
		return quotient.call(in, args)
	}}
)

func hasDouble(args ...value) bool {
	return slices.ContainsFunc(args, func(v value) bool { return v.kind == floatKind })
}

func pure(arity int, f func([]value) value) function {
	return function{arity, arity, func(_ *Interpreter, args []value) (value, error) { return f(args), nil }}
}

func onDouble(f func(float64) float64) function {
	return pure(1, func(args []value) value { return floatValue(f(args[0].float)) })
}

func onIntegers(minArgs, maxArgs int, f func(*Interpreter, []int64) (int64, error)) function {
	return function{minArgs, maxArgs, func(in *Interpreter, args []value) (v value, err error) {
		numbers := make([]int64, len(args))
		for i, arg := range args {
			if numbers[i], err = arg.integer(); err != nil {
				return v, err
			}
		}
		n, err := f(in, numbers)
		return intValue(n), err
	}}
}

func arithmetic(exact func(result, a, b *big.Int) *big.Int, double func(a, b float64) float64) function {
	return function{2, 2, func(_ *Interpreter, args []value) (value, error) {
		if hasDouble(args...) {
			return floatValue(double(args[0].float, args[1].float)), nil
		}
		n := exact(new(big.Int), big.NewInt(args[0].n), big.NewInt(args[1].n))
		if !n.IsInt64() {
			return value{}, errors.New("bigint out of range")
		}
		return intValue(n.Int64()), nil
	}}
}

func bitwise(f func(a, b int64) int64) function {
	return onIntegers(2, 2, func(_ *Interpreter, n []int64) (int64, error) { return f(n[0], n[1]), nil })
}

func compare(a, b value) int {
	if hasDouble(a, b) {
		return cmp.Compare(a.float, b.float)
	}
	return cmp.Compare(a.n, b.n)
}

// comparison is true for the given results of compare.
func comparison(orders ...int) function {
	return pure(2, func(args []value) value { return boolValue(slices.Contains(orders, compare(args[0], args[1]))) })
}

func extreme(pick func([]value, func(a, b value) int) value) function {
	return function{1, math.MaxInt, func(_ *Interpreter, args []value) (value, error) {
		v := pick(args, compare)
		if hasDouble(args...) {
			v = floatValue(v.float)
		}
		return v, nil
	}}
}

func modulo(_ *Interpreter, n []int64) (int64, error) {
	if n[1] == 0 {
		return 0, errDivision
	}
	return n[0] % n[1], nil
}

func negate(in *Interpreter, args []value) (value, error) {
	return subtraction.call(in, []value{intValue(0), args[0]})
}

func abs(in *Interpreter, args []value) (value, error) {
	if args[0].float < 0 {
		return negate(in, args)
	}
	return args[0], nil
}

func power(args []value) value { return floatValue(math.Pow(args[0].float, args[1].float)) }

// seedOf returns the optional last argument of hash or permute.
func seedOf(in *Interpreter, optional []int64) uint64 {
	if len(optional) > 0 {
		return uint64(optional[0])
	}
	return uint64(in.variables["default_seed"].n)
}

func hash(f func(value, seed uint64) uint64) function {
	return onIntegers(1, 2, func(in *Interpreter, n []int64) (int64, error) { return int64(f(uint64(n[0]), seedOf(in, n[1:]))), nil })
}

func permute(in *Interpreter, n []int64) (int64, error) {
	if n[1] <= 0 {
		return 0, errors.New("the size must be greater than zero")
	}
	return pgrand.Permute(n[0], n[1], seedOf(in, n[2:])), nil
}

func checkRange(low, high int64) error {
	if high < low || high-low+1 <= 0 {
		return fmt.Errorf("the range from %d to %d is empty or too large", low, high)
	}
	return nil
}

func uniform(in *Interpreter, n []int64) (int64, error) {
	return in.Random.Between(n[0], n[1]), checkRange(n[0], n[1])
}

// distribution adapts a function that draws from 1 to n, given the limits of its parameter.
func distribution(draw func(r *pgrand.Source, n int64, parameter float64) int64, least, most float64) function {
	return function{3, 3, func(in *Interpreter, args []value) (value, error) {
		low, lowErr := args[0].integer()
		high, highErr := args[1].integer()
		if err := cmp.Or(lowErr, highErr, checkRange(low, high)); err != nil {
			return value{}, err
		}
		if parameter := args[2].float; parameter >= least && parameter <= most {
			return intValue(low - 1 + draw(&in.Random, high-low+1, parameter)), nil
		}
		return value{}, fmt.Errorf("the parameter must be between %.4g and %.4g, not %v", least, most, args[2])
	}}
}
