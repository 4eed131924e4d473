package render

import (
	"math"
	"strconv"

	"gonum.org/v1/plot"

	"tornpage/internal/format"
)

// span is what an axis shows.
type span struct {
	min, max float64
	log      bool
}

// at is where on the axis a value lies. Logarithms are taken here, and gonum's
// axes are linear: its scale of logarithms takes the middle of a label's axis
// for the mean of both ends, and makes room for the label there.
func (s span) at(v float64) float64 {
	if s.log {
		return math.Log10(v)
	}
	return v
}

// spanOf makes an axis wide enough for the values, with a little room on both
// sides. Values on an axis of logarithms are above 0.
func spanOf(values []float64, log bool) span {
	if len(values) == 0 {
		return span{1, 10, log}
	}
	s := span{math.Inf(1), math.Inf(-1), log}
	for _, v := range values {
		s.min, s.max = min(s.min, v), max(s.max, v)
	}
	const room = 0.04 // of the axis, on each side
	if log {
		if s.max < s.min*1.05 {
			s.min, s.max = s.min/1.5, s.max*1.5
		}
		// In logarithms: a quotient of two values may be beyond all numbers.
		lo, hi := math.Log10(s.min), math.Log10(s.max)
		d := (hi - lo) * room
		return span{max(math.Pow(10, lo-d), math.SmallestNonzeroFloat64), min(math.Pow(10, hi+d), math.MaxFloat64), log}
	}
	// From 0, where the values are not a narrow band far from it.
	zero := s.min >= 0 && s.min < s.max/2 || s.min == 0
	if s.max-s.min < 1e-100 { // as good as equal, see shown
		d := max(math.Abs(s.max)/10, 1e-9)
		s.min, s.max = s.min-d, s.max+d
	}
	d := (s.max - s.min) * room
	s.min, s.max = s.min-d, s.max+d
	if zero {
		s.min = 0
	}
	return s
}

// manyTicks is how many labels an axis may have.
const manyTicks = 7

// ticks are round numbers within the axis.
func (s span) ticks() []plot.Tick {
	if !s.log {
		return s.linear()
	}
	lo, hi := int(math.Ceil(math.Log10(s.min)-1e-9)), int(math.Floor(math.Log10(s.max)+1e-9))
	if decades := hi - lo + 1; decades >= 3 {
		return s.decades(lo, hi, (decades+manyTicks-1)/manyTicks)
	}
	var ticks []plot.Tick
	for e := lo - 1; e <= hi; e++ {
		for _, m := range []float64{1, 2, 5} {
			if v := m * math.Pow10(e); s.has(v) {
				ticks = append(ticks, plot.Tick{Value: s.at(v), Label: short(v)})
			}
		}
	}
	if len(ticks) < 3 {
		return s.linear()
	}
	return ticks
}

func (s span) has(v float64) bool { return v >= s.min && v <= s.max }

// decades labels every step-th power of ten, and marks what lies between.
func (s span) decades(lo, hi, step int) (ticks []plot.Tick) {
	for e := lo - 1; e <= hi; e++ {
		for m := 1; m < 10; m++ {
			v := float64(m) * math.Pow10(e)
			t := plot.Tick{Value: s.at(v)}
			if m == 1 && (e-lo)%step == 0 {
				t.Label = short(v)
			}
			if s.has(v) && (m == 1 || step == 1) {
				ticks = append(ticks, t)
			}
		}
	}
	return ticks
}

// linear labels multiples of 1, 2 or 5 times a power of ten.
func (s span) linear() (ticks []plot.Tick) {
	width := s.max - s.min
	if math.IsInf(width, 0) {
		return nil
	}
	step := math.Pow10(int(math.Floor(math.Log10(width / manyTicks))))
	for _, m := range []float64{1, 2, 5, 10} {
		if width/(step*m) <= manyTicks {
			step *= m
			break
		}
	}
	for i := math.Ceil(s.min/step - 1e-9); i*step <= s.max && len(ticks) <= 2*manyTicks; i++ {
		ticks = append(ticks, plot.Tick{Value: s.at(i * step), Label: short(i * step)})
	}
	return ticks
}

// short prints a round number for a tick: 20k, 1.5M, 0.02.
func short(v float64) string {
	a := math.Abs(v)
	if a >= 1e15 { // written out, it may be wider than the chart
		return strconv.FormatFloat(v, 'g', 4, 64)
	}
	for _, u := range []struct {
		f    float64
		name string
	}{{1e9, "G"}, {1e6, "M"}, {1e3, "k"}} {
		if a >= u.f*(1-1e-9) {
			return digits(v/u.f) + u.name
		}
	}
	if a > 0 && a < 0.9e-3 {
		return strconv.FormatFloat(v, 'e', -1, 64)
	}
	return digits(v)
}

// digits prints up to six digits, without what rounding left behind.
func digits(v float64) string {
	return format.Decimal(v+0, 6) // -0 + 0 is 0
}
