package storytest

import (
	"flag"
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/experiments/harness/run"
	"tornpage/experiments/harness/story"
	"tornpage/faults"
	"tornpage/internal/testtier"
)

var rewrite = flag.Bool("rewrite", false, "write the golden files anew")

// eventNumbers move with the smallest change of the engine.
var eventNumbers = regexp.MustCompile(`event [\d,]+`)

// words are what a reader reads first.
func words(s *story.Story) string {
	var b strings.Builder
	v := s.Verdict
	fmt.Fprintf(&b, "%s %s\n%s\nexpected: %s\nfound:    %s\nrule:     %s\n", v.Check, v.Result, v.What, v.Want, v.Got, v.Rule)
	fmt.Fprintf(&b, "cause:    %s\nbeyond:   %s\n\n", s.Cause, s.Beyond)
	for i, e := range s.Told {
		mark := " "
		if e.Decisive {
			mark = "*"
		}
		fmt.Fprintf(&b, "%s%d %-6s %-9s %s\n", mark, i+1, e.Kind, e.Lane, e.Text)
		if e.More != "" {
			fmt.Fprintf(&b, "                    %s\n", e.More)
		}
	}
	for _, c := range s.Without {
		fmt.Fprintf(&b, "\n%s: %s", c.Change, c.Gave)
	}
	for _, p := range s.Pages {
		fmt.Fprintf(&b, "\n%s: %s\n", p.Name, p.What)
		for _, v := range p.Versions {
			fmt.Fprintf(&b, "  %-4s %s\n", v.Role, v.Sectors)
		}
	}
	return eventNumbers.ReplaceAllString(b.String(), "event #")
}

// uptime is what a story draws of its processes, without the times and event numbers.
func uptime(s *story.Story) string {
	var b strings.Builder
	for _, bar := range s.Bars {
		if bar.Kind == "down" || bar.Kind == "recovery" {
			fmt.Fprintf(&b, "\ndiagram: %s %s", bar.Lane, bar.Text)
		}
	}
	for _, change := range s.Changes {
		if change.Group == "process" && change.Name == "db" && !strings.HasPrefix(change.Value, "boot") {
			fmt.Fprintf(&b, "\nstate: db %s", change.Value)
		}
	}
	for _, server := range s.Overview.Servers {
		fmt.Fprintf(&b, "\noverview: %s has %d spans", server.Name, len(server.Boots))
	}
	return b.String() + "\n"
}

// TestWords: the words are chosen for readers, and so kept for reviewers.
func TestWords(t *testing.T) {
	compared := testtier.Pick(plans[:2], plans)
	if *rewrite {
		compared = plans
	}

	for _, one := range compared {
		t.Run(one.name, func(t *testing.T) {
			s := tellWhere(t, one.text, func(s *story.Story) bool {
				return s.Verdict.Check == one.check && strings.Contains(s.Cause, one.cause)
			})
			require.LessOrEqual(t, len(s.Told), 10)
			require.GreaterOrEqual(t, len(s.Told), 4)
			file := "testdata/" + one.name + ".txt"
			if *rewrite {
				require.NoError(t, os.WriteFile(file, []byte(words(s)+uptime(s)), 0o644))
			}
			want, err := os.ReadFile(file)
			require.NoError(t, err)
			require.Equal(t, string(want), words(s)+uptime(s), "go test ./experiments/internal/storytest -run Words -rewrite writes it anew")
		})
	}
}

// What the shrinker found out decides which fault is the decisive one.
func TestCounterfactuals(t *testing.T) {
	sc, p := scenarioOf(t, lying)
	without := func(i int, result run.Breach) run.Counterfactual {
		return run.Counterfactual{Change: fmt.Sprintf("without step %d (%v)", i+1, p.Steps[i].Action), Plan: p.Removed(i), Breach: result}
	}
	m, err := sc.Trace(p, run.Options{})
	require.NoError(t, err)
	green, err := sc.Trace(p.WithSteps(nil), run.Options{})
	require.NoError(t, err)
	s, err := story.Tell(sc.Harness(), p, story.More{
		Replay: "tornpage replay lost.plan", Neighbour: 3, First: story.Size{Events: 18204, Faults: 31, Operations: 300},
		Without: []run.Counterfactual{without(0, green.Breach()), without(1, m.Breach())},
	})
	require.NoError(t, err)
	for _, e := range s.Told {
		require.Equal(t, strings.Contains(e.Text, "without persisting"), e.Decisive, e.Text)
	}
	text := page(t, s)
	for _, want := range []string{
		"<code id=\"replay\">tornpage replay lost.plan</code>", "Shrunk from 300 operations and 31 faults to",
		"<b>without step 1 (disk db-m/wal lost-sync=100%)</b>: passes", "fails only later, after the final power cut", "<code>seed 3</code>",
	} {
		require.True(t, strings.Contains(text, want), "the page lacks %q", want)
	}
}

// Promise T4: what is too large is cut, and says so.
func TestSize(t *testing.T) {
	s := *tell(t, lying)
	s.Picture = strings.Repeat("orders ", 50_000)
	for range 20_000 {
		s.Lines = append(s.Lines, story.Line{Event: 1, Text: "something happens that takes some words to say"})
	}
	text := page(t, &s)
	require.Less(t, len(text), story.MaxBytes)
	require.True(t, strings.Contains(text, "too large for this report"))
	require.True(t, strings.Contains(text, "lines; the last"))
}

// Promise T6.
func TestUndecided(t *testing.T) {
	s := *tell(t, lying)
	s.Verdict = story.Verdict{Check: "linear", Result: "undecided", What: "The check could not decide."}
	text := page(t, &s)
	require.True(t, strings.Contains(text, `<header class="undecided">`))
	require.True(t, strings.Contains(text, `<span aria-hidden="true">?</span> linear undecided`))
}

// Nothing that a run or a plan says gets into the page as more than text.
func TestEscaped(t *testing.T) {
	s := *tell(t, lying)
	const evil = `</script><script>alert(1)</script><img src=x onerror=alert(2)>`
	s.Verdict.What, s.Plan, s.Replay = evil, faults.Print(faults.Plan{Scenario: "x", Comment: []string{evil}}), evil
	s.Told = append([]story.Event{}, s.Told...)
	s.Told[0].Text = evil
	s.Bars = append([]story.Bar{{Lane: s.Lanes[0].Name, Kind: "op", From: s.Told[0].Event, Text: evil, Ended: evil}}, s.Bars...)
	s.Changes = append([]story.Change{{Event: 1, Group: "process", Name: evil, Value: evil}}, s.Changes...)
	s.Lines = append([]story.Line{{Event: 1, Text: evil}}, s.Lines...)
	text := page(t, &s)
	require.False(t, strings.Contains(text, "<script>alert"))
	require.False(t, strings.Contains(text, "<img"))
	require.False(t, strings.Contains(text, "ZgotmplZ"), "a template refused something")
}
