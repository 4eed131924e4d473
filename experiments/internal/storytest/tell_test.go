package storytest

import (
	"bytes"
	"encoding/json"
	"errors"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/experiments"
	"tornpage/experiments/harness/story"
	"tornpage/faults"
)

// Promises T1 and T2.
func TestSame(t *testing.T) {
	s := tell(t, lying)
	require.True(t, s.Same)
	sc, p := scenarioOf(t, lying)
	again, err := story.Tell(sc.Harness(), p, story.More{})
	require.NoError(t, err)
	require.Equal(t, s, again)
	text, err := json.Marshal(s)
	require.NoError(t, err)
	back := &story.Story{}
	require.NoError(t, json.Unmarshal(text, back))
	require.Equal(t, s, back)
	require.Equal(t, page(t, s), page(t, back))
}

func page(t *testing.T, s *story.Story) string {
	t.Helper()
	var b bytes.Buffer
	require.NoError(t, s.HTML(&b))
	return b.String()
}

func TestNothingToTell(t *testing.T) {
	sc, p := scenarioOf(t, lying)
	_, err := story.Tell(sc.Harness(), p.WithSteps(nil), story.More{})
	require.ErrorIs(t, err, story.ErrGreen)
}

// Plans that nobody has made smaller, with many faults beyond the budget.
func TestWhole(t *testing.T) {
	sc, err := experiments.Find("remote/register")
	require.NoError(t, err)
	space := sc.Space
	space.Budget = nil
	space.Kinds = []faults.Kind{faults.KindLostSync, faults.KindLostWrite, faults.KindRot, faults.KindPowerOff, faults.KindKill, faults.KindCut}
	failed := 0
	for seed := range uint64(8) {
		s, err := story.Tell(sc.Harness(), faults.Swarm(seed, space), story.More{MaxEvents: 100_000})
		if errors.Is(err, story.ErrGreen) {
			continue
		}
		require.NoError(t, err)
		failed++
		require.True(t, s.Same)
		require.GreaterOrEqual(t, len(s.Told), 5, "seed %d", seed)
		require.LessOrEqual(t, len(s.Told), 19, "seed %d", seed)
		require.Less(t, len(page(t, s)), story.MaxBytes)
	}
	require.Positive(t, failed)
}
