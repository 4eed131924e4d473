package measure

import (
	"context"
	"encoding/csv"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strconv"

	"tornpage/cmd/tornpage/internal/app"
	"tornpage/experiments/evidence/validate"
	"tornpage/experiments/study/compare"
	"tornpage/experiments/study/report/render"
	"tornpage/internal/outfile"
)

// runExperiment runs one experiment and shows what it found.
func runExperiment(ctx context.Context, a *app.App, e compare.Experiment, f *StudyFlags) error {
	defer spare(a)()
	r := runner{a: a}
	f.job.Only = f.only
	result, err := r.measure(ctx, e, f, f.resume)
	if err != nil {
		return err
	}
	if result.Err != nil {
		if ctx.Err() != nil {
			return r.interrupted(f.again(e), f)
		}
		return app.Unknown(fmt.Errorf("%s: %w", e.Name, result.Err), "to retry: "+f.again(e)+f.files())
	}

	all := []validate.Result{result}
	if err := writeResults(all, f); err != nil {
		return err
	}
	if err := showStudy(a, result, f); err != nil {
		return err
	}
	return judged(a, all, f)
}

// runValidation runs experiments and shows what they found together. One that fails
// does not keep others from their turn.
func runValidation(ctx context.Context, a *app.App, selected []compare.Experiment, f *StudyFlags) error {
	if f.resume != "" {
		if err := os.MkdirAll(f.resume, 0o755); err != nil {
			return app.Unknown(err, "choose another directory with --resume")
		}
	}

	defer spare(a)()
	r := runner{a: a}
	var all []validate.Result
	for _, e := range selected {
		if ctx.Err() != nil {
			all = append(all, validate.Result{Experiment: e, Err: validate.ErrNotRun})
			continue
		}
		file := ""
		if f.resume != "" {
			file = filepath.Join(f.resume, e.Name+".journal")
		}
		result, err := r.measure(ctx, e, f, file)
		if err != nil {
			return err
		}
		all = append(all, result)
	}

	if ctx.Err() == nil {
		if err := writeResults(all, f); err != nil {
			return err
		}
	}
	if err := showValidate(a, all, f); err != nil {
		return err
	}
	if ctx.Err() != nil {
		e := r.interrupted("tornpage validate"+f.common()+onlyFlags(f.only), f)
		if validate.Together(all) == validate.Missed {
			e.Code = app.ExitViolation
		}
		return e
	}
	return judged(a, all, f)
}

// onlyFlags repeats --only, whose values are cases of an experiment, or the experiments of validate.
func onlyFlags(values []string) (s string) {
	for _, o := range values {
		s += " --only " + app.Quote(o)
	}
	return s
}

// judged is the end of a run that was not stopped.
func judged(a *app.App, all []validate.Result, f *StudyFlags) error {
	result := validate.Together(all)
	switch {
	case result == validate.Undecided:
		a.Next("tornpage experiment to list the names, or omit --only")
	case f.out != "":
		a.Next("tornpage study local/tpcb --config %s --vary fpw=on,off", app.QuoteFile(f.out))
	case f.html != "":
		a.Next("open %s", app.QuoteFile(f.html))
	case len(all) == 1:
		a.Next("%s --html %s.html", f.again(all[0].Experiment), all[0].Name)
	default:
		a.Next("tornpage validate%s%s --html validate.html", f.common(), onlyFlags(f.only))
	}
	switch result {
	case validate.Met:
		return nil
	case validate.Missed:
		return app.Ended(app.ExitViolation)
	}
	return app.Ended(app.ExitUnknown)
}

// writeResults writes the files that were asked for.
func writeResults(all []validate.Result, f *StudyFlags) error {
	if f.out != "" {
		if err := outfile.WriteBytes(f.out, []byte(all[0].Report.Config)); err != nil {
			return app.Unknown(err, "choose another file with --out")
		}
	}
	if f.csv != "" {
		if err := outfile.Write(f.csv, func(w io.Writer) error { return writePoints(w, all) }); err != nil {
			return app.Unknown(err, "choose another file with --csv")
		}
	}
	if f.html != "" {
		page := validate.Page(all, f.again)
		if err := outfile.Write(f.html, func(w io.Writer) error { return render.Write(w, page) }); err != nil {
			return app.Unknown(err, "choose another file with --html")
		}
	}
	return nil
}

// writePoints writes all points as CSV, numbers with all their digits.
func writePoints(w io.Writer, all []validate.Result) error {
	c := csv.NewWriter(w)
	number := func(v float64) string { return strconv.FormatFloat(v, 'g', -1, 64) }
	if err := c.Write([]string{"study", "group", "case", "what", "there", "here", "ratio"}); err != nil {
		return err
	}
	for _, r := range all {
		if r.Report == nil {
			continue
		}
		for _, p := range r.Report.Points {
			if err := c.Write([]string{r.Name, p.Group, p.Case, p.What, number(p.There), number(p.Here), number(p.Ratio())}); err != nil {
				return err
			}
		}
	}
	c.Flush()
	return c.Error()
}
