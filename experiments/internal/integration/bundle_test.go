package integration_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"tornpage/checkers"
	"tornpage/engine/page"
	"tornpage/experiments"
	"tornpage/experiments/harness/bundle"
	"tornpage/experiments/harness/run"
	"tornpage/faults"
	"tornpage/faults/plangen"
)

// lying is beyond every budget: the log's disk acknowledges syncs that it does
// not do.
const lying = `
scenario local/register clients=2 keys=6 ops=60
seed 3
at 20ms for 800ms disk db-m/wal lost-sync
at 400ms power-off db-m
at 401ms boot db-m
`

func recordBundle(t testing.TB, text string) (*bundle.Bundle, *run.Traced) {
	t.Helper()
	sc, p := parsePlan(t, text)
	b, m, err := bundle.Record(sc.Harness(), p)
	require.NoError(t, err)
	return b, m
}

// Promise N1 with a run, and N5: what was recorded ran as it runs alone.
func TestBundleOfARun(t *testing.T) {
	b, m := recordBundle(t, lying)
	require.False(t, m.Worst().Green(), "a disk that lies lost nothing: take another seed")
	alone, err := experiments.Trace(m.Plan, run.Options{})
	require.NoError(t, err)
	require.Equal(t, alone.Hash, m.Hash)
	require.Equal(t, m.Events, b.Course.Events)
	require.Equal(t, m.Hash, b.Course.Hash)
	require.Equal(t, m.Worst().Check, b.Worst().Check)
	require.NotEmpty(t, b.Log)

	text := b.Text()
	again, err := bundle.Parse("x", text)
	require.NoError(t, err)
	require.Equal(t, string(text), string(again.Text()))
	require.Equal(t, b.History, again.History)
	require.Equal(t, b.Plan, again.Plan)
	require.Equal(t, b.Course, again.Course)
	require.Equal(t, b.Log, again.Log)
	require.Equal(t, "local-register-3.bundle", again.FileName())
	lines := strings.Split(string(text), "\n")
	require.Contains(t, lines[1], "local/register seed 3: "+b.Worst().Check+" broken: ")
	require.Contains(t, lines[2], "tornpage replay FILE")

	other, _ := recordBundle(t, lying)
	require.Equal(t, string(text), string(other.Text()), "equal runs give equal bytes")
}

// drawText is text with all that a section must survive.
func drawText(t *rapid.T, label string) string {
	line := rapid.SampledFrom([]string{"", "a line", "-- plan --", `\-- plan --`, `\\-- x y --`, "-- --", "--", "\ttab", "ünï"})
	return strings.Join(rapid.SliceOfN(line, 1, 6).Draw(t, label), "\n") + "\n"
}

func drawBundle(t *rapid.T) *bundle.Bundle {
	b := &bundle.Bundle{
		Plan: plangen.Any().Draw(t, "plan"), History: &checkers.History{}, Edit: drawText(t, "edit"),
		Env: bundle.Environment{Module: "a/b", Commit: "12ab", Modified: rapid.Bool().Draw(t, "modified"), Go: "go1.26"},
	}
	b.Plan.Comment = nil
	word := rapid.StringMatching(`[a-z]{1,8}`)
	for i := range rapid.IntRange(1, 4).Draw(t, "verdicts") {
		v := checkers.Verdict{Check: word.Draw(t, "check"), Result: checkers.Result(rapid.IntRange(0, 2).Draw(t, "result"))}
		v.What = rapid.SampledFrom([]string{"", "why: that", "LSN 0/12 ops=3"}).Draw(t, "what")
		v.Ops = rapid.SliceOfN(rapid.Int64(), 0, 3).Draw(t, "ops")
		if len(v.Ops) == 0 {
			v.Ops = nil
		}
		for range i {
			v.Details = append(v.Details, word.Draw(t, "detail"))
		}
		b.Verdicts = append(b.Verdicts, v)
	}
	if rapid.Bool().Draw(t, "found") {
		first := b.Plan.WithSteps(nil)
		b.First, b.Story = &first, json.RawMessage(`{"a": ["-- x --"]}`)
	}
	for i := range rapid.IntRange(0, 5).Draw(t, "ops") {
		b.History.Ops = append(b.History.Ops, checkers.Op{ID: int64(i + 1), Client: 1, Kind: checkers.Put, Outcome: checkers.Committed,
			Keys: []int64{3}, Values: []uint64{uint64(i)}, Token: page.LSN(i), Call: int64(i), Return: int64(i + 1), Host: "db"})
	}
	return b
}

// Promise N1 with all that may stand in a bundle.
func TestBundleRoundTrip(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		b := drawBundle(t)
		text := b.Text()
		again, err := bundle.Parse("x", text)
		require.NoError(t, err, "%s", text)
		require.Equal(t, b, again, "%s", text)
		windows := strings.ReplaceAll(string(text), "\n", "\r\n")
		again, err = bundle.Parse("x", []byte(windows))
		require.NoError(t, err)
		require.Equal(t, b, again)
	})
}

// What has no place in a line of text is written as text.
func TestBundleWithBytesThatAreNoText(t *testing.T) {
	b := &bundle.Bundle{
		Plan: faults.Plan{Scenario: "a"}, History: &checkers.History{}, Log: []string{"a\nb\x00c\xff"},
		Verdicts: []checkers.Verdict{{Check: "two words", What: "a\r\nb", Details: []string{"-- plan --"}}},
	}
	again, err := bundle.Parse("x", b.Text())
	require.NoError(t, err)
	require.Equal(t, []string{"a; b c"}, again.Log)
	require.Equal(t, checkers.Verdict{Check: "two-words", What: "a; b", Details: []string{"-- plan --"}}, again.Worst())
}

// Promise N2: errors name file, line and section.
func TestBundleErrors(t *testing.T) {
	b, _ := recordBundle(t, lying)
	b.Edit = "bug x\n"
	good := string(b.Text())
	lineOf := func(text, part string) int { return strings.Count(text[:strings.Index(text, part)], "\n") + 1 }
	for _, c := range []struct{ old, new, want string }{
		{"tornpage bundle 1", "tornpage bundle 2", "x:1: the bundle has format 2, but this tornpage reads format 1"},
		{"tornpage bundle 1", "tornpage plan 1", `x:1: "tornpage plan 1`},
		{"tornpage bundle 1:", "tornpage bundle one:", `x:1: invalid bundle format version "one"`},
		{"seed      3\n", "seed      q\n", `section plan: column 11: `},
		{"-- verdicts --\n", "-- verdict --\n", "x: section verdicts is missing"},
		{"-- log --\n", "-- logs --\n", "section logs: format 1 has no such section"},
		{"-- edit --\n", "-- log --\n", "section log: duplicate section"},
		{" broken ", " bad ", `section verdicts: "bad" is no result of a check`},
		{"tornpage history 1", "tornpage history 9", `section history: line 1: "tornpage history 9"`},
		{"every 1\n", "every 3\n", "sampled every 3 do not match"},
		{"\nhash ", "\nhush ", `section hashes: "hush `},
		{"-- environment --\n", "-- environment --\ncolour red\n", `section environment: "colour red": expected module`},
	} {
		require.Contains(t, good, c.old)
		i := strings.Index(good, c.old)
		if c.old == " broken " {
			i += strings.Index(good[i:], "-- verdicts --") // the title has it too
			i += strings.Index(good[i:], c.old)
		}
		bad := good[:i] + c.new + good[i+len(c.old):]
		_, err := bundle.Parse("x", []byte(bad))
		require.ErrorContains(t, err, c.want)
	}
	_, err := bundle.Parse("x", []byte(strings.Replace(good, "seed      3\n", "seed      q\n", 1)))
	require.ErrorContains(t, err, fmt.Sprintf("x:%d: section plan", lineOf(good, "seed      3\n")))
	_, err = bundle.Parse("x", []byte(good[:len(good)/2]))
	require.Error(t, err, "half of a file")
}

// Promise N4: another plan of the same scenario leaves the course where the
// trace does.
func TestBundleSplit(t *testing.T) {
	a, m := recordBundle(t, lying)
	p := m.Plan.WithSteps(m.Plan.Steps[:1])
	sc, err := experiments.Find(p.Scenario)
	require.NoError(t, err)
	b, _, err := bundle.Record(sc.Harness(), p)
	require.NoError(t, err)
	side := func(p faults.Plan) run.Side {
		return run.Side{
			Steps:  func(every uint64) ([]run.Step, error) { return harnessOf(p).Steps(p, every) },
			Events: func(from, to uint64) ([]string, error) { return harnessOf(p).Events(p, from, to) },
		}
	}
	want, err := run.FirstDifference(side(m.Plan), side(p))
	require.NoError(t, err)
	s, ok := a.Course.Split(b.Course)
	require.True(t, ok)
	require.Equal(t, want.Event, s.Event, "%v", s)
	require.Contains(t, want.Lines[0], " "+s.Was)
	_, ok = a.Course.Split(a.Course)
	require.False(t, ok)
}

func FuzzParse(f *testing.F) {
	b, _ := recordBundle(f, "scenario local/register clients=1 keys=2 ops=3\nseed 3\n")
	f.Add(b.Text())
	f.Add([]byte("tornpage bundle 1\n-- plan --\n"))
	f.Fuzz(func(t *testing.T, text []byte) {
		b, err := bundle.Parse("x", text)
		if err != nil {
			require.Nil(t, b)
			return
		}
		// What was read is written so that it is read again, and stays.
		once := b.Text()
		again, err := bundle.Parse("x", once)
		require.NoError(t, err)
		require.Equal(t, string(once), string(again.Text()))
		require.False(t, slices.ContainsFunc(b.Verdicts, func(v checkers.Verdict) bool { return v.Check == "" }))
	})
}
