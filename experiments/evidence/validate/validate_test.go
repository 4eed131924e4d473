package validate_test

import (
	"bytes"
	"context"
	"errors"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/experiments/evidence/validate"
	"tornpage/experiments/study/compare"
	"tornpage/experiments/study/report/render"
)

// Every experiment has a name of its own and says what it is good for.
func TestExperiments(t *testing.T) {
	names := map[string]bool{}
	for _, p := range validate.Experiments() {
		require.NotEmpty(t, p.Compares, "%s: say what it compares", p.Name)
		require.NotEmpty(t, p.UsefulFor, "%s: say what it is good for", p.Name)
		require.NotEmpty(t, p.Title)
		require.NotEmpty(t, p.Asks)
		require.NotNil(t, p.Run)
		require.False(t, names[p.Name], "%s twice", p.Name)
		names[p.Name] = true
	}
}

func part(name string, r *compare.Report, err error) compare.Experiment {
	return compare.Experiment{
		Name: name, Title: "T " + name, Asks: "A?", Compares: "this and that", UsefulFor: "what is so",
		Run: func(context.Context, compare.Job) (*compare.Report, error) { return r, err },
	}
}

func run(p compare.Experiment) validate.Result {
	return validate.Run(context.Background(), p, compare.Job{Short: true})
}

func TestFind(t *testing.T) {
	parts := []compare.Experiment{part("a", nil, nil), part("b", nil, nil), part("c", nil, nil)}
	found, err := validate.Find(parts, "c", "a")
	require.NoError(t, err)
	require.Equal(t, "a", found[0].Name, "the order is that of the list")
	require.Len(t, found, 2)
	found, err = validate.Find(parts)
	require.NoError(t, err)
	require.Len(t, found, 3)
	_, err = validate.Find(parts, "d")
	require.EqualError(t, err, `unknown experiment "d"; available: a, b, c`)
}

// V1 and V2: nothing is met that was not measured, and what was missed is said.
func TestResults(t *testing.T) {
	points := []compare.Point{{Group: "g", Case: "1", What: "bytes", There: 100, Here: 103}, {Group: "g", Case: "2", What: "bytes", There: 100, Here: 93}}
	yes, no := compare.Goal{Text: "near", Reached: "so", Met: true}, compare.Goal{Text: "nearer", Reached: "7 % off"}
	good := run(part("good", &compare.Report{Points: points, Goals: []compare.Goal{yes}}, nil))
	bad := run(part("bad", &compare.Report{Points: points, Goals: []compare.Goal{yes, no}}, nil))
	empty := run(part("empty", &compare.Report{Goals: []compare.Goal{yes}}, nil))
	aimless := run(part("aimless", &compare.Report{Points: points}, nil))
	failed := run(part("failed", nil, errors.New("disk full")))
	silent := run(part("silent", nil, nil))

	require.Equal(t, validate.Met, good.Outcome())
	require.True(t, good.Report.Short)
	require.Equal(t, "good", good.Report.Study)
	require.Equal(t, "Suitable for studying what is so.", good.Means())
	require.Equal(t, "g, 2, bytes: 0.930", good.Worst())
	require.Equal(t, validate.Missed, bad.Outcome())
	require.Equal(t, `Use with care for studying what is so. Missed: "nearer".`, bad.Means())
	for r, why := range map[*validate.Result]string{&empty: "no case was measured", &aimless: "the study has no goals", &failed: "disk full", &silent: "the study produced no report"} {
		require.Equal(t, validate.Undecided, r.Outcome())
		require.Equal(t, "No result: "+why+".", r.Means())
	}

	require.Equal(t, validate.Met, validate.Together([]validate.Result{good}))
	require.Equal(t, validate.Undecided, validate.Together([]validate.Result{good, empty}))
	require.Equal(t, validate.Missed, validate.Together([]validate.Result{empty, bad, good}))
	require.Equal(t, validate.Undecided, validate.Together(nil))

	require.Equal(t, "The goal is met.", validate.Verdict([]validate.Result{good}))
	all := []validate.Result{good, bad, failed}
	require.Equal(t, "2 of 3 goals are met; missed goals in bad; undecided: failed.", validate.Verdict(all))
	require.Equal(t, "No goal was decided; undecided: failed.", validate.Verdict(all[2:]))
	s := validate.Summary(all)
	require.Len(t, s.Rows, 3)
	require.Equal(t, []string{"bad", "this and that", "2", "50 %", "1 of 2", "g, 2, bytes: 0.930", bad.Means()}, s.Rows[1])
	require.Equal(t, []string{"failed", "this and that", "0", "", "undecided", "", "No result: disk full."}, s.Rows[2])

	var b bytes.Buffer
	require.NoError(t, render.Write(&b, validate.Page(all, func(p compare.Experiment) string { return "run " + p.Name })))
	for _, want := range []string{"2 of 3 goals are met", "T good", "T bad", "T failed", "No result: disk full.", "run failed"} {
		require.True(t, bytes.Contains(b.Bytes(), []byte(want)), want)
	}
}

// A part that does not notice that it was stopped has no report either.
func TestStopped(t *testing.T) {
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	r := validate.Run(ctx, part("x", &compare.Report{}, nil), compare.Job{})
	require.ErrorIs(t, r.Err, validate.ErrStopped)
	require.Nil(t, r.Report)
}

func TestEveryTestableClaimHasAKind(t *testing.T) {
	for _, p := range validate.Paired() {
		for _, c := range p.Claims {
			require.Equal(t, c.NotTestable == "" && !c.Unreadable, c.Kind != "", c.Name)
			if c.Kind == compare.Fitted {
				require.NotEmpty(t, c.FittedInputs(), c.Name)
			}
		}
	}
}
