package playground

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"tornpage/experiments/demo/playground/internal/simulate"
	"tornpage/experiments/demo/recording"
	"tornpage/experiments/harness/narrative"
)

const header = "tornpage plan 1\nscenario "

func TestAddedFaultPostponesQuiet(t *testing.T) {
	response := simulate.Run(simulate.Request{
		Input:    []byte(header + "local/register ops=40\nseed 1\nat 10ms for 5ms pause db\nat 20ms quiet\n"),
		AddSteps: []string{"at 50000us for 60ms kill db"},
	})
	require.Empty(t, response.Error)
	kill := response.Recording.Faults[1]
	require.Equal(t, 50*time.Millisecond, kill.From)
	require.Equal(t, 110*time.Millisecond, kill.To)
}

// A student who adds a fault expects everything before it to stay as it was.
func TestAddedFaultKeepsThePast(t *testing.T) {
	req := simulate.Request{Input: []byte(header + "quorum/register ops=100\nseed 1\n")}
	before := simulate.Run(req).Recording.Commits.Between(0, 100*time.Millisecond)
	require.NotEmpty(t, before)
	req.AddSteps = []string{"at 100ms for 60ms cut db <-> zone a", "at 100ms for 60ms cut db <-> zone b"}
	after := simulate.Run(req)
	require.Empty(t, after.Error)
	require.Equal(t, before, after.Recording.Commits.Between(0, 100*time.Millisecond))
}

func TestMenuOffersIncidentsThatRun(t *testing.T) {
	incidents, err := readIncidents("../../..")
	require.NoError(t, err)
	require.Len(t, incidents, 9, "all but the benchmark")
	for _, in := range incidents {
		require.Empty(t, simulate.Run(simulate.Request{Input: []byte(in.Plan)}).Error, in.Title)
	}
}

// A fix shows nothing if the run passes only because a fault has missed.
func TestIncidentFaultsTakeEffectAfterTheFix(t *testing.T) {
	incidents, err := readIncidents("../../..")
	require.NoError(t, err)
	for _, in := range incidents {
		t.Run(in.Title, func(t *testing.T) {
			broken, fixed := tell(t, in.Plan), tell(t, applyFix(in.Plan))
			require.NotEqual(t, broken.Hash, fixed.Hash)
			require.Empty(t, missedSteps(broken))
			require.Empty(t, missedSteps(fixed))

			steps := len(broken.Result.Plan.Steps)
			if strings.Contains(in.Plan, "# fix: Try it without the cancel") { // no setting prevents this incident
				steps--
			}
			require.Len(t, fixed.Result.Plan.Steps, steps, "the fix keeps the faults")
		})
	}

	require.Equal(t, []string{"Steps that had no effect: cut s1 -> c1"}, missedSteps(tell(t, ineffectivePlan)))
	require.NotEmpty(t, missedSteps(tell(t, header+"local/register ops=4\nseed 1\nat 900ms for 10ms kill db\n")), "the clients have finished")
}

// ineffectivePlan cuts a link that carries no messages.
const ineffectivePlan = header + "quorum/register ops=40\nseed 1\nat 50ms for 20ms cut s1 -> c1\n"

func tell(t *testing.T, plan string) *recording.Recording {
	response := simulate.Run(simulate.Request{Input: []byte(plan), Tell: true})
	require.Empty(t, response.Error)
	return response.Recording
}

// missedSteps returns a run's warnings, and its statement about steps that did not meet the workload.
func missedSteps(r *recording.Recording) []string {
	missed := r.Notes
	for _, line := range r.Story {
		if line.Kind == string(narrative.UntestedSteps) {
			missed = append(missed, line.Text)
		}
	}
	return missed
}

// applyFix returns the plan that an incident's button opens.
func applyFix(plan string) string {
	var kept, added string
	for line := range strings.Lines(plan) {
		if rest, isAdded := strings.CutPrefix(line, "# + "); isAdded {
			added += rest
		} else if strings.HasPrefix(line, "seed ") {
			kept += line + added
		} else if !strings.Contains(plan, "# - "+line) {
			kept += line
		}
	}
	return kept
}

func TestRefusedInput(t *testing.T) {
	for input, want := range map[string]string{
		"": "my.plan",
		header + "local/register\nseed 1\nat 1ms kill nobody":  "my.plan:4",
		header + "local/tpcb measure=on\nseed 1":               "keeps no history",
		header + "local/register clients=4096\nseed 1":         "at most 64 clients",
		header + "local/register ops=1000000\nseed 1":          "at most 50,000 operations",
		header + "local/register keys=5000000\nseed 1":         "at most 100,000 keys",
		header + "local/register think=1m\nseed 1":             "at most 120 simulated seconds",
		header + "local/register horizon=1h\nseed 1":           "at most 120 simulated seconds",
		header + "local/register ops=9\nseed 1\nat 1h kill db": "at most 120 simulated seconds",
		header + "qorum/register\nseed 1":                      "did you mean",
	} {
		require.Contains(t, simulate.Run(simulate.Request{Name: "my.plan", Input: []byte(input)}).Error, want)
	}
}
