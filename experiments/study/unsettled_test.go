package study

import (
	"bytes"
	"encoding/csv"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"tornpage/engine"
	"tornpage/engine/host"
	"tornpage/engine/local"
	"tornpage/engine/wal"
	"tornpage/experiments"
	"tornpage/experiments/scenario"
	"tornpage/internal/testtier"
)

// rareImages is a storage that starts a round of page images only at every nth checkpoint, the first time at checkpoint number first.
type rareImages struct {
	engine.Storage
	n, first int
	// With holdsRedo, a round lasts until the next, and the control file keeps its redo point.
	// Otherwise it ends with its checkpoint interval, and only the WAL volume shows the cycle.
	holdsRedo bool

	isOpen      bool
	checkpoints int
	latest      wal.LSN
	round       wal.Control // of the checkpoint that started the round
	roundLSN    wal.LSN
}

func (s *rareImages) Open() (engine.State, error) {
	state, err := s.Storage.Open()
	s.isOpen, s.latest, s.roundLSN = true, s.Storage.Floor(), s.Storage.Floor()
	return state, err
}

func (s *rareImages) Floor() wal.LSN {
	if floor := s.Storage.Floor(); floor != s.latest {
		s.latest = floor
		s.checkpoints++
		if s.checkpoints%s.n == s.first%s.n {
			s.roundLSN = floor
		}
	}

	if s.holdsRedo || s.roundLSN == s.latest && s.checkpoints >= s.first {
		return s.roundLSN
	}
	return 0
}

func (s *rareImages) Append(record *wal.MTR, builtFor wal.LSN) (wal.LSN, error) {
	if floor := s.Floor(); floor != builtFor && record.Stale(floor) {
		return 0, engine.ErrFloorMoved
	}
	return s.Storage.Append(record, s.Storage.Floor())
}

// heldControl is a file that, if it is the control file, keeps the redo point of the storage's round.
type heldControl struct {
	host.File
	storage **rareImages
}

func (f heldControl) WriteAt(b []byte, off int64) (int, error) {
	s := *f.storage
	if c, err := wal.DecodeControl(b); err == nil && s.holdsRedo {
		if !s.isOpen || c.Redo == s.Floor() {
			s.round = c
		}
		s.round.Seq = c.Seq
		b = s.round.Encode(nil)
	}
	return f.File.WriteAt(b, off)
}

// scenario returns TPC-B on a design with the storage around its own.
func (s rareImages) scenario(t *testing.T, design, name string) *experiments.Scenario {
	sc, err := experiments.Find(design + "/tpcb")
	require.NoError(t, err)

	variant := variantOf(t, sc, func(env *scenario.Env, build builder) (scenario.Topology, error) {
		if env.BulkLoad {
			return build(env)
		}
		current := &rareImages{}
		return wrappers{
			file: func(f host.File) host.File { return heldControl{f, &current} },
			storage: func(_ host.Machine, st engine.Storage) engine.Storage {
				current = new(s)
				current.Storage = st
				return current
			},
		}.build(env, build)
	})

	named := variant.Design()
	named.Name = name
	variant, err = experiments.Compose(named, sc.Workload())
	require.NoError(t, err)
	return &variant
}

// studyRareImages runs a study with an arm for each storage. Its checkpoint intervals have about 300 transactions.
func studyRareImages(t *testing.T, design, settings string, storages ...rareImages) *Result {
	f := Factor{Name: "images"}
	for i, s := range storages {
		name := string(rune('a' + i))
		f.Levels = append(f.Levels, Level{Label: name, Scenario: s.scenario(t, design, name)})
	}

	r, err := Study{
		Scenario: *f.Levels[0].Scenario, Factors: []Factor{f}, Seeds: 1, FirstSeed: 1, Crashes: NoCrashes,
		Settings: Settings("keys=5000 clients=2 checkpoint.time=200ms warmup.transactions=500 cpu.statement=150us " + settings),
	}.Run(t.Context(), Options{Workers: 1})
	require.NoError(t, err)
	return r
}

const wholeCycles = "window=cycles duration=300ms "

func imagesOf(a *Arm) float64 { return a.Metrics[ImageBytes].Median }

func TestCycleEndsWhenRedoMoves(t *testing.T) {
	testtier.FullOnly(t)
	r := studyRareImages(t, "local", wholeCycles+"disk.sector=8KiB",
		rareImages{n: 1, holdsRedo: true}, rareImages{n: 3, holdsRedo: true}, rareImages{n: 1000, holdsRedo: true})
	every, third, never := r.Arms[0], r.Arms[1], r.Arms[2]
	require.False(t, r.Failed(), r.Warnings)

	// Nearly every page changes in each interval, so a round has about the same images whatever its length.
	assert.InEpsilon(t, imagesOf(every)/3, imagesOf(third), 0.15)
	assert.Greater(t, third.Metrics[Recovery].Median, every.Metrics[Recovery].Median)
	assert.Contains(t, r.describeCycles(), "with images=b, 3 whole cycles of 3 checkpoints")

	assert.NotContains(t, never.Metrics, WALBytes)
	assert.NotContains(t, never.Metrics, Recovery)
	answer := strings.Join(r.Summary, "\n")
	assert.Contains(t, briefText(r), "All figures are withheld with images=c, because the design's cycle is too long")
	assert.Contains(t, answer, "Before you trust the design a or b or c, hunt it")

	var file bytes.Buffer
	require.NoError(t, r.WriteCSV(&file))
	rows, err := csv.NewReader(&file).ReadAll()
	require.NoError(t, err)
	column := slices.Index(rows[0], WALBytes)
	assert.NotEmpty(t, rows[2][column])
	assert.Empty(t, rows[3][column])
}

// Redo stands still for the first three checkpoints, and then follows each at that distance.
func TestRedoThatTrailsHasCyclesOfOneCheckpoint(t *testing.T) {
	sc, err := experiments.Find("local/tpcb")
	require.NoError(t, err)
	trailing := variantOf(t, sc, func(env *scenario.Env, build builder) (scenario.Topology, error) {
		env.Settings.Local.NewImagePolicy = func(host.Machine) local.ImagePolicy {
			return local.ImagePolicy{RedoStart: func(starts []wal.LSN) wal.LSN { return starts[max(len(starts)-4, 0)] }}
		}
		return build(env)
	})

	r, err := Study{Scenario: trailing, Seeds: 1, Crashes: NoCrashes, SkipBaseline: true,
		Settings: Settings(wholeCycles + "keys=5000 clients=2 checkpoint.time=200ms warmup=1s cpu.statement=150us")}.Run(t.Context(), Options{})
	require.NoError(t, err)
	assert.Equal(t, "8 whole checkpoint cycles", r.describeCycles())
}

func TestWindowGrowsUntilAHiddenCycleRepeats(t *testing.T) {
	testtier.FullOnly(t)
	for _, design := range []string{"local", "lake"} {
		t.Run(design, func(t *testing.T) {
			// The third has images only before the usual window, and the fourth only after it.
			storages := []rareImages{{n: 1}, {n: 5}, {n: 13, first: 1}, {n: 14, first: 14}, {n: 1000, first: 1}}
			r := studyRareImages(t, design, wholeCycles+"disk.sector=8KiB", storages...)

			for i, a := range r.Arms[:4] {
				assert.InEpsilon(t, imagesOf(r.Arms[0])/float64(storages[i].n), imagesOf(a), 0.15, "every %d", storages[i].n)
			}
			assert.Contains(t, r.Arms[4].Withheld[WALBytes], "had not settled after 32 checkpoints")
		})
	}
}

// The default database is so small that the vacuums of its history table are much of the WAL.
func TestDefaultServerReachesASteadyState(t *testing.T) {
	testtier.FullOnly(t)

	builtIn, err := experiments.Find("local/tpcb")
	require.NoError(t, err)
	mine := variantOf(t, builtIn, func(env *scenario.Env, build builder) (scenario.Topology, error) { return build(env) })

	// Over 32 checkpoints with PostgreSQL's schedule of vacuums, the mean is 503 bytes and still rising.
	for _, sc := range []experiments.Scenario{builtIn, mine} {
		r, err := Study{Scenario: sc, Seeds: 1, Crashes: NoCrashes, SkipAlternatives: true}.Run(t.Context(), Options{})
		require.NoError(t, err)
		assert.InEpsilon(t, 510, r.Arms[0].Metrics[WALBytes].Median, 0.04, sc.Name)
	}
}

// Recovery is several times longer in some intervals of a hidden cycle than in others, and the window may end in any of them.
func TestRecoveryDoesNotDependOnThePhaseOfAHiddenCycle(t *testing.T) {
	testtier.FullOnly(t)
	r := studyRareImages(t, "local", wholeCycles+"disk.sector=8KiB",
		rareImages{n: 4}, rareImages{n: 4, first: 1}, rareImages{n: 4, first: 2}, rareImages{n: 4, first: 3}, rareImages{n: 1})

	// With fewer images there is less WAL to replay, but just as many pages to write.
	assert.Greater(t, r.Arms[0].Metrics[Recovery].Median, r.Arms[4].Metrics[Recovery].Median/3)
	for _, a := range r.Arms[1:4] {
		assert.InEpsilon(t, r.Arms[0].Metrics[Recovery].Median, a.Metrics[Recovery].Median, 0.2, a.Name)
	}
}

func TestRecoveryIsWithheldIfRedoIsHidden(t *testing.T) {
	testtier.FullOnly(t)
	r := studyRareImages(t, "mirrored", wholeCycles+"disk.sector=8KiB", rareImages{n: 4})

	assert.Positive(t, imagesOf(r.Arms[0]))
	assert.Contains(t, strings.Join(r.Summary, "\n"), "Recovery time is withheld, because the design has a cycle of several checkpoints")
}

func TestFixedWindowKnowsTheCycleOfTheDesign(t *testing.T) {
	testtier.FullOnly(t)
	r := studyRareImages(t, "local", "disk.sector=8KiB duration=1200ms", rareImages{n: 1, holdsRedo: true}, rareImages{n: 20, holdsRedo: true})

	assert.Contains(t, strings.Join(r.Summary, "\n"), "The window does not cover whole checkpoint cycles with images=b,")
}

func TestImagesOfAUsersDesignAreNotExtrapolated(t *testing.T) {
	testtier.FullOnly(t)
	r := studyRareImages(t, "local", "disk.sector=8KiB window=fixed", rareImages{n: 100}, rareImages{n: 200})
	for _, a := range r.Arms {
		a.Points[0].Metrics[Checkpoints] = 0 // as in a cycle that is too long to simulate
	}
	r.Warnings = nil

	answer := shortestAnswer(r)
	assert.Contains(t, answer, "WAL volume is withheld in every arm, because the run covered only a part of a checkpoint cycle")
	assert.NotContains(t, answer, "no detectable difference")
	assert.NotContains(t, strings.Join(r.Warnings, "\n"), "identical measurements")
}
