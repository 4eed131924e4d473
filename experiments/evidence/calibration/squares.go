package calibration

import (
	"errors"
	"math"

	"gonum.org/v1/gonum/floats"
	"gonum.org/v1/gonum/mat"
)

// errSingular says that the rows do not tell the terms apart.
var errSingular = errors.New("calibration: the terms cannot be told apart by these rows")

// Fit is the result of a least-squares fit of y = sum of Terms times x.
type Fit struct {
	Terms []float64
	Worst float64 // the largest relative error
	RMS   float64 // the root of the mean squared relative error
}

// predict is the fit's y for one row of x.
func (f *Fit) predict(x []float64) (y float64) {
	for i, t := range f.Terms {
		y += t * x[i]
	}
	return y
}

// Relative fits y by x, one row a measurement, so that the sum of the squares of
// the relative errors is smallest: a measurement of milliseconds counts as much
// as one of seconds. All y must be positive.
func Relative(x [][]float64, y []float64) (*Fit, error) {
	if len(x) == 0 || len(x) != len(y) || len(x[0]) == 0 || len(x) < len(x[0]) {
		return nil, errSingular
	}
	// Dividing each row by its y makes the residuals relative.
	a, ones := mat.NewDense(len(x), len(x[0]), nil), mat.NewVecDense(len(x), nil)
	for r := range x {
		floats.ScaleTo(a.RawRowView(r), 1/y[r], x[r])
		ones.SetVec(r, 1)
	}
	var terms mat.VecDense
	if mat.Cond(a, 2) > 1e12 || terms.SolveVec(a, ones) != nil {
		return nil, errSingular
	}
	f := &Fit{Terms: terms.RawVector().Data}
	for r := range x {
		off := f.predict(x[r])/y[r] - 1
		f.Worst = max(f.Worst, math.Abs(off))
		f.RMS += off * off / float64(len(x))
	}
	f.RMS = math.Sqrt(f.RMS)
	return f, nil
}
