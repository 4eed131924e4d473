package storytest

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"tornpage/checkers"
	"tornpage/experiments/harness/story"
)

// outage passes, although nothing commits while the server is down.
const outage = `tornpage plan 1
scenario  local/register ops=100
seed      1
at 100ms for 400ms  kill db
after 9999 io.sync  kill db
`

func summarize(t *testing.T, text string) *story.Story {
	t.Helper()
	sc, p := scenarioOf(t, text)
	s, err := story.Summarize(sc.Harness(), p, "tornpage replay mine.plan")
	require.NoError(t, err)
	return s
}

func TestOverviewOfAnOutage(t *testing.T) {
	const from, to = 100 * time.Millisecond, 500 * time.Millisecond
	s := summarize(t, outage)
	require.True(t, s.Passed())
	require.True(t, s.Same)
	require.NotEmpty(t, s.Picture)
	require.Contains(t, s.Text(story.Full)[0], "checks passed")

	o := s.Overview
	require.Len(t, o.Steps, 1, "the second step is never triggered")
	require.Equal(t, [2]time.Duration{from, to}, [2]time.Duration{o.Steps[0].From, o.Steps[0].To})

	require.Len(t, o.Servers, 1)
	boots := o.Servers[0].Boots
	require.Len(t, boots, 3)
	require.Equal(t, []time.Duration{from, to, o.FinalAt}, []time.Duration{boots[0].To, boots[1].From, boots[1].To})
	require.Greater(t, boots[1].Opened, to, "recovery takes time")

	require.NotEmpty(t, o.Operations.Commits)
	for _, commit := range o.Operations.Commits {
		require.False(t, from+10*time.Millisecond < commit.To && commit.To < boots[1].Opened, "a commit at %v", commit.To)
	}
}

// Promise T2, for a run that passes.
func TestOverviewSurvivesJSON(t *testing.T) {
	s := summarize(t, outage)
	text, err := json.Marshal(s)
	require.NoError(t, err)

	var read story.Story
	require.NoError(t, json.Unmarshal(text, &read))
	require.Equal(t, page(t, s), page(t, &read))
}

// Promise T6: neither a failure nor a check without evidence is shown as passed.
func TestOverviewShowsOnlyEarnedPasses(t *testing.T) {
	require.Contains(t, page(t, summarize(t, lying)), `<header class="broken">`)

	readsOnly := page(t, summarize(t, "tornpage plan 1\nscenario local/register ops=20 writes=0\nseed 1\n"))
	require.Contains(t, readsOnly, `durable</th><td class="note">not exercised`)
}

func TestOverviewIsEscaped(t *testing.T) {
	const markup = `"></title></text></svg><img src=x>`
	s := summarize(t, outage)
	o := s.Overview
	o.Steps[0].Action, o.Servers[0].Name, o.Statements[0].Text, o.Statements[0].Kind = markup, "<img "+markup, markup, markup
	o.Checks[0].Name, o.Checks[0].Rule, o.Checks[0].Said = markup, markup, markup
	o.Checks[0].Judged = &checkers.Judged{Unit: markup}
	require.NotContains(t, page(t, s), "<img")
}
