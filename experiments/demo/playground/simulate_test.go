package playground

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"tornpage/experiments/demo/playground/internal/simulate"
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

func TestRefusedInput(t *testing.T) {
	for input, want := range map[string]string{
		"": "my.plan",
		header + "local/register\nseed 1\nat 1ms kill nobody": "my.plan:4",
		header + "local/tpcb measure=on\nseed 1":              "keeps no history",
		header + "local/register clients=4096\nseed 1":        "at most 64 clients",
		header + "qorum/register\nseed 1":                     "did you mean",
	} {
		require.Contains(t, simulate.Run(simulate.Request{Name: "my.plan", Input: []byte(input)}).Error, want)
	}
}
