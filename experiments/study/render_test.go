package study

import (
	"io"

	"tornpage/experiments/study/report"
	"tornpage/experiments/study/report/render"
)

// WriteHTML renders a result as the option --html does.
func (r *Result) WriteHTML(w io.Writer, command string) error {
	return render.Write(w, r.Page(command))
}

// WriteSVG renders a result as the option --svg does.
func (r *Result) WriteSVG(w io.Writer) error {
	chart, err := r.tradeOffChart()
	if err == nil {
		_, err = io.WriteString(w, string(render.ScatterSVG(chart)))
	}
	return err
}

func (r *Result) tradeOffChart() (*report.Scatter, error) { return r.TradeOffChart() }
