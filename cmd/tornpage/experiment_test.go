package main

import (
	"bytes"
	"context"
	"encoding/csv"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"
	"github.com/stretchr/testify/require"

	"tornpage/cmd/tornpage/internal/app"
	"tornpage/cmd/tornpage/internal/commands"
	"tornpage/cmd/tornpage/internal/measure"
	"tornpage/experiments/evidence/validate"
	"tornpage/experiments/harness/resume"
	"tornpage/experiments/study/compare"
)

// fakeExperiments is two experiments that take no time. Each case is a number, there as
// its name says.
type fakeExperiments struct {
	measured int                // cases that were not in a journal
	stopAt   string             // a case that is a person's ctrl-C
	stop     context.CancelFunc // what it does
}

// parts are the experiments: near meets its goals, far misses one, broken
// fails.
func (b *fakeExperiments) parts() []compare.Experiment {
	study := func(name string, off float64) compare.Experiment {
		return compare.Experiment{
			Name: name, Title: "Weights of " + name, Asks: "How heavy is each thing, there and here?",
			Run:      func(ctx context.Context, job compare.Job) (*compare.Report, error) { return b.run(ctx, job, name, off) },
			Compares: "weights", UsefulFor: "how heavy things are",
		}
	}
	return []compare.Experiment{study("near", 0.01), study("far", 0.2), study("broken", -1)}
}

func (b *fakeExperiments) run(ctx context.Context, job compare.Job, name string, off float64) (*compare.Report, error) {
	if off < 0 {
		return nil, errors.New("the scales are out of order")
	}
	cases := []string{"10", "200", "3000"}
	if job.Short {
		cases = cases[:2]
	}
	cases = keep(cases, job.Only)
	job.Plan(len(cases))
	r := &compare.Report{}
	for i, c := range cases {
		var there float64
		_, err := fmt.Sscan(c, &there)
		if err != nil {
			return nil, err
		}
		here, err := resume.Once(job.Journal, c, func() (float64, error) {
			b.measured++
			return there * (1 + off*float64(i+1)), ctx.Err()
		})
		if err != nil {
			return nil, err
		}
		job.Tell(c)
		if c == b.stopAt {
			b.stop()
		}
		r.Points = append(r.Points, compare.Point{Group: "things", Case: c, What: "grams", There: there, Here: here})
	}
	r.Goals = []compare.Goal{compare.Share("all within 10 %", r.Points, 100, 0.1)}
	r.Tables = []compare.Table{{Title: "by weight", Header: []string{"weight", "things"}, Right: []int{1}, Rows: [][]string{{"light", fmt.Sprint(min(1, len(cases)))}, {"heavy", fmt.Sprint(max(0, len(cases)-1))}}}}
	r.Notes = []string{"The scales here are warm, and what is warm weighs more: a mechanism that is explained at such length that the line must be folded."}
	return r, nil
}

// keep are the cases whose names contain one of the texts.
func keep(cases, only []string) (kept []string) {
	for _, c := range cases {
		for _, o := range only {
			if strings.Contains(c, o) {
				kept = append(kept, c)
			}
		}
	}
	if len(only) == 0 {
		return cases
	}
	return kept
}

// call runs a command line over the fakeExperiments's experiments.
func (b *fakeExperiments) call(args ...string) (stdout, stderr string, code int) {
	var out, err bytes.Buffer
	ctx, stop := context.WithCancel(context.Background())
	defer stop()
	b.stop = stop
	a := &app.App{Out: &out, Err: &err, Env: func(string) string { return "" }, Now: time.Now, Experiments: b.parts()}
	code = commands.Execute(ctx, a, args)
	return out.String(), err.String(), code
}

// Conversations about experiments: "tornpage ARGS" runs a command, over a fresh
// fakeExperiments; "stop=CASE" is a person who stops it after the case.
func TestStudies(t *testing.T) {
	root, err := filepath.Abs("testdata/studies")
	require.NoError(t, err)
	datadriven.Walk(t, root, func(t *testing.T, path string) {
		t.Chdir(t.TempDir())
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			b := &fakeExperiments{}
			d.MaybeScanArgs(t, "stop", &b.stopAt)
			if d.Cmd == "cat" {
				text, err := os.ReadFile(strings.TrimSpace(d.Input))
				require.NoError(t, err)
				return string(text)
			}
			stdout, stderr, code := b.call(strings.Fields(d.Input)...)
			for _, l := range strings.SplitAfter(stderr, "\n") {
				if l != "" {
					stdout += "! " + l
				}
			}
			return stdout + fmt.Sprintf("exit %d\n", code)
		})
	})
}

// A run that was stopped goes on where it was, and does not measure again.
func TestResume(t *testing.T) {
	t.Chdir(t.TempDir())
	args := []string{"experiment", "near", "--resume", "j", "--csv", "out.csv"}
	b := &fakeExperiments{stopAt: "200"}
	_, stderr, code := b.call(args...)
	require.Equal(t, app.ExitUnknown, code)
	require.Contains(t, stderr, "interrupted after 2 cases\n")
	require.Contains(t, stderr, "continue with: tornpage experiment near --resume j --csv out.csv\n")
	require.NoFileExists(t, "out.csv", "what is not whole is not written")

	b = &fakeExperiments{}
	resumed, stderr, code := b.call(args...)
	require.Equal(t, app.ExitClean, code, stderr)
	require.Equal(t, 1, b.measured, "one case was left")
	whole, _, _ := (&fakeExperiments{}).call("experiment", "near")
	require.Equal(t, whole, resumed)

	_, stderr, code = (&fakeExperiments{}).call("experiment", "near", "--resume", "j", "--seed", "2")
	require.Equal(t, app.ExitUnknown, code)
	require.Contains(t, stderr, "j belongs to another program or job")
	require.Contains(t, stderr, "experiment near, seed 1, short false, settings [], executable ")

	b = &fakeExperiments{stopAt: "200"}
	stdout, stderr, code := b.call("validate", "--short", "--resume", "dir", "--html", "page.html")
	require.Equal(t, app.ExitUnknown, code)
	require.Contains(t, stdout, "No result: not run.")
	require.Contains(t, stderr, "continue with: tornpage validate --short --resume dir --html page.html\n")
	require.FileExists(t, "dir/near.journal")
	require.NoFileExists(t, "page.html")
}

func TestStudyFiles(t *testing.T) {
	t.Chdir(t.TempDir())
	_, stderr, code := (&fakeExperiments{}).call("validate", "--csv", "points.csv", "--html", "page.html")
	require.Equal(t, app.ExitViolation, code)
	require.Contains(t, stderr, "next: open page.html")
	text, err := os.ReadFile("points.csv")
	require.NoError(t, err)
	rows, err := csv.NewReader(bytes.NewReader(text)).ReadAll()
	require.NoError(t, err)
	require.Len(t, rows, 7, "a head and three points of two experiments")
	require.Equal(t, []string{"study", "group", "case", "what", "there", "here", "ratio"}, rows[0])
	page, err := os.ReadFile("page.html")
	require.NoError(t, err)
	for _, want := range []string{`id="part-near"`, `id="part-far"`, `id="part-broken"`, "the scales are out of order", "<code>tornpage experiment far</code>", "1 of 2 goals are met"} {
		require.True(t, bytes.Contains(page, []byte(want)), want)
	}
	for _, flag := range []string{"--csv", "--html"} {
		b := &fakeExperiments{}
		_, stderr, code = b.call("experiment", "near", flag, "no/such/x")
		require.Equal(t, app.ExitUnknown, code)
		require.Contains(t, stderr, "choose another file with "+flag)
		require.Zero(t, b.measured, "said before, not after a long run")
	}
}

func TestStudyJSON(t *testing.T) {
	stdout, _, code := (&fakeExperiments{}).call("validate", "--json")
	require.Equal(t, app.ExitViolation, code)
	var all struct {
		Result, Verdict string
		Parts           []struct {
			Name, Result, Error, Command string
			Points                       []struct{ There, Here, Ratio *float64 }
			Goals                        []measure.GoalJSON
		}
	}
	require.NoError(t, json.Unmarshal([]byte(stdout), &all))
	require.Equal(t, "missed", all.Result)
	require.Len(t, all.Parts, 3)
	require.Len(t, all.Parts[0].Points, 3)
	require.Equal(t, "met", all.Parts[0].Result)
	require.Equal(t, "the scales are out of order", all.Parts[2].Error)

	stdout, _, code = (&fakeExperiments{}).call("experiment", "near", "--only", "20", "--only", "3", "--json")
	require.Equal(t, app.ExitClean, code)
	require.Contains(t, stdout, `"command": "tornpage experiment near --only 20 --only 3"`)
	b, err := json.Marshal(measure.JsonOfStudy(validate.Result{Report: &compare.Report{Points: []compare.Point{{Here: 1}}}}, &measure.StudyFlags{}))
	require.NoError(t, err)
	require.Contains(t, string(b), `"here":1,"ratio":null`)
}

// What is printed for a person on a terminal has colours, and a bar that waits.
func TestStudyOnTerminal(t *testing.T) {
	var out, err bytes.Buffer
	a := &app.App{Out: &out, Err: &err, OutTTY: true, ErrTTY: true, Env: func(string) string { return "" }, Now: time.Now, Experiments: (&fakeExperiments{}).parts()}
	require.Equal(t, app.ExitViolation, commands.Execute(context.Background(), a, []string{"validate", "--only", "near", "--only", "far"}))
	require.Contains(t, out.String(), "\x1b[32mmet   \x1b[0m")
	require.Contains(t, out.String(), "\x1b[31mmissed\x1b[0m")
	require.NotContains(t, err.String(), "%", "too short for a bar")
}
