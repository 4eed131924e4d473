package crash_test

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/internal/crash"
)

var (
	removalSeed     = flag.Uint64("removal.seed", 0, "first seed of the tests that remove syncs; 0 runs only a small one")
	removalPrograms = flag.Int("removal.programs", 30, "number of generated programs")
	removalSyncs    = flag.Int("removal.syncs", 1000, "most syncs to remove from one recording of a real program")
	removalImages   = flag.Int("removal.images", 1000, "size of the default search, as in tornpage crash --images")
	removalLarge    = flag.Int("removal.large", 20_000, "size of the search that it is compared with")
)

// removalScore counts the outcomes of dropping one sync at a time. The search was tuned on SQLite, git
// and the generated programs, so expect it to miss more elsewhere.
type removalScore struct{ removed, harmful, found, repaired int }

// add drops up to limit syncs of a recording, chosen at random.
func (s *removalScore) add(t *testing.T, trial *crash.RemovalTrial, limit int) {
	for _, i := range rand.New(rand.NewPCG(trial.Seed, 0)).Perm(trial.Len()) {
		o := &trial.Ops[trial.SetupOps+i]
		if o.Kind != crash.OpSync || limit == 0 {
			continue
		}
		limit--

		result := trial.Remove(trial.SetupOps + i)
		s.removed++
		if result.IsHarmful {
			s.harmful++
		}
		if result.IsFound {
			s.found++
		}
		if result.IsRepaired {
			s.repaired++
		}
		t.Logf("seed %d, without operation %d (%v): %+v", trial.Seed, i+1, o, result)
	}
}

func (s *removalScore) String() string {
	return fmt.Sprintf("%d syncs removed, %d harmful, %d found, %d repaired", s.removed, s.harmful, s.found, s.repaired)
}

func (s *removalScore) require(t *testing.T) {
	t.Log(s)
	require.NotZero(t, s.harmful)
	require.GreaterOrEqual(t, 100*s.found, 95*s.harmful, "the default search misses too many")
	require.GreaterOrEqual(t, 100*s.repaired, 95*s.found, "the advice repairs too few")
}

func TestRemovedSyncsOfGeneratedPrograms(t *testing.T) {
	const syncsPerProgram = 5
	count, images, large := *removalPrograms, *removalImages, *removalLarge
	if *removalSeed == 0 {
		count, large = 1, 2*images
	}

	var score removalScore
	for n := range uint64(count) {
		seed := *removalSeed + n
		p := programs.Example(int(seed))
		failure, _ := p.First(crash.POSIX, images/4, seed, p.check)
		require.Nil(t, failure, "the program of seed %d is not correct", seed)

		trial := &crash.RemovalTrial{Recording: p.Recording, Check: p.check, Images: images, Large: large, Seed: seed, IsCorrect: true}
		score.add(t, trial, syncsPerProgram)
	}
	score.require(t)
}
