package integration_test

import (
	"errors"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/checkers"
	"tornpage/engine"
	"tornpage/engine/host"
	"tornpage/engine/wal"
	"tornpage/experiments"
	"tornpage/experiments/dbrun/bench"
	localdesign "tornpage/experiments/design/local"
	"tornpage/experiments/design/ndb"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/scenario"
	"tornpage/experiments/workload/register"
	"tornpage/experiments/workload/tpcb"
	"tornpage/faults"
	"tornpage/internal/testtier"
)

// diskNames lists the disks of each built-in design. The first has the WAL.
var diskNames = map[string][]string{
	"local": {"wal", "data"}, "streaming": {"wal", "data"}, "doublewrite": {"wal", "data"}, "cache": {"wal", "data"},
	"quorum": {"hotlog", "pages"}, "failover": {"hotlog", "pages"}, "restore": {"hotlog", "pages", "objects"},
	"remote": {"log"}, "mirrored": {"volume", "objects"}, "lazy": {"data", "objects"}, "lake": {"data", "objects"},
	"ndb": {"redo", "tablespace"},
}

func hasStorage(d scenario.Design) bool { return !d.Offers.Has(scenario.OwnEngine) }

func composed(t *testing.T, d scenario.Design, w scenario.Workload) experiments.Scenario {
	t.Helper()
	sc, err := experiments.Compose(d, w)
	require.NoError(t, err)
	return sc
}

func runOn(t *testing.T, sc experiments.Scenario, p faults.Plan) *run.Result {
	t.Helper()
	r, err := sc.Run(p, run.Options{})
	require.NoError(t, err)
	return r
}

// opaqueStorage only forwards. Like a named field, one of an unexported type hides the optional methods.
type (
	opaqueStorage  struct{ privateStorage }
	privateStorage engine.Storage
)

// forwarding wraps the storage and every disk of a design, and notes the servers whose storage it has wrapped.
func forwarding(d scenario.Design, writers map[string]bool) scenario.Design {
	for _, name := range diskNames[d.Name] {
		d = scenario.WrapDisk(d, name, func(_ *scenario.Env, _ host.Machine, disk host.Disk) (host.Disk, error) {
			return struct{ host.Disk }{disk}, nil
		})
	}
	if !hasStorage(d) {
		return d
	}

	return scenario.WrapStorage(d, func(_ *scenario.Env, m host.Machine, st engine.Storage) engine.Storage {
		writers[m.Name()] = true
		return opaqueStorage{st}
	})
}

// Verdicts include how much each check has judged.
func TestForwardingWrappersChangeNothing(t *testing.T) {
	for _, d := range experiments.Designs() {
		t.Run(d.Name, func(t *testing.T) {
			require.Contains(t, diskNames, d.Name)
			wrapper := forwarding(d, map[string]bool{})
			plain, wrapped := composed(t, d, register.Workload()), composed(t, wrapper, register.Workload())
			for seed := range testtier.Pick[uint64](1, 6) {
				want, got := runOn(t, plain, plain.Plan(seed)), runOn(t, wrapped, wrapped.Plan(seed))
				require.Equal(t, want.Hash, got.Hash, "seed %d", seed)
				require.Equal(t, want.Verdicts, got.Verdicts, "seed %d", seed)
			}

			if testtier.Full() { // the bulk load and the prewarm need the optional methods
				p := measuredPlan(t, d.Name+"/tpcb", "keys=200 clients=2 prewarm=on warmup=0s duration=50ms", smallBuffers+" cache.lease=10ms")
				want, got := runOn(t, composed(t, d, tpcb.Workload()), p), runOn(t, composed(t, wrapper, tpcb.Workload()), p)
				require.Equal(t, want.Hash, got.Hash)
				require.False(t, bench.StatsOf(got.Stats).Measurement.LostStorageMethods)
			}
		})
	}
}

func TestPromotedWriterIsWrapped(t *testing.T) {
	for _, d := range experiments.Designs() {
		if !slices.Contains([]string{"streaming", "mirrored", "failover"}, d.Name) {
			continue
		}

		writers := map[string]bool{}
		sc := composed(t, forwarding(d, writers), register.Workload())
		p, err := faults.Parse("plan", "tornpage plan 1\nscenario "+sc.Name+" think=20ms\nseed 1\nconfig standby.promote=on\nat 400ms for 3s kill db\n")
		require.NoError(t, err)

		r := runOn(t, sc, p)
		require.True(t, r.Green(), "%s: %v", d.Name, checkers.Worst(r.Verdicts))
		require.Greater(t, len(writers), 1, d.Name)
	}
}

// lateDurable learns the durable LSN only from the calls that it forwards, so it reports 0 while it opens.
type lateDurable struct {
	engine.Storage
	isOpen bool
}

func (s *lateDurable) Open() (engine.State, error) {
	defer func() { s.isOpen = true }()
	return s.Storage.Open()
}

func (s *lateDurable) Durable() wal.LSN {
	if !s.isOpen {
		return 0
	}
	return s.Storage.Durable()
}

func TestWrapperNeedsNoDurableLSNWhileItOpens(t *testing.T) {
	d := scenario.WrapStorage(localdesign.Design(), func(_ *scenario.Env, _ host.Machine, st engine.Storage) engine.Storage {
		return &lateDurable{Storage: st}
	})
	require.Empty(t, brokenChecks(t, composed(t, d, register.Workload())))
}

// noWait returns before the flush, but reports the true durable LSN.
type noWait struct{ *earlyAck }

func (s noWait) Durable() wal.LSN { return s.Storage.Durable() }

func TestStorageWrapperThatAcknowledgesEarlyIsCaught(t *testing.T) {
	for _, d := range slices.DeleteFunc(experiments.Designs(), func(d scenario.Design) bool { return !hasStorage(d) }) {
		t.Run(d.Name, func(t *testing.T) {
			runWith := func(wrap func(*earlyAck) engine.Storage) *run.Result {
				sc := composed(t, scenario.WrapStorage(d, func(_ *scenario.Env, m host.Machine, st engine.Storage) engine.Storage {
					return wrap(&earlyAck{Storage: st, m: m})
				}), register.Workload())

				// With a small pool, the storage's own assertion of the write-ahead rule would fail first.
				// A commit on streaming would by default still wait for the standby, after the wrapper has returned.
				config := []faults.KV{{Key: "pool.pages", Value: "256"}, {Key: "streaming.like", Value: "strict"}}
				return runOn(t, sc, faults.Plan{Scenario: sc.Name, Seed: 1, Config: config})
			}

			r := runWith(func(s *earlyAck) engine.Storage { return s })
			if d.Name == "lazy" { // it has no check "synced", but the wrapper's answers show that a crash loses a commit
				require.False(t, r.Green())
			} else {
				require.True(t, slices.ContainsFunc(r.Verdicts, func(v checkers.Verdict) bool {
					return v.Check == "synced" && v.Result == checkers.Broken
				}), "%v %v", r.Failure, r.Verdicts)
			}

			r = runWith(func(s *earlyAck) engine.Storage { return noWait{s} })
			require.ErrorContains(t, r.Failure, "durable to")
		})
	}
}

// unsyncedDisk drops the syncs of its files.
type (
	unsyncedDisk struct{ host.Disk }
	unsyncedFile struct{ host.File }
)

func (d unsyncedDisk) Open(name string, class host.FileClass, create bool) (host.File, error) {
	f, err := d.Disk.Open(name, class, create)
	return unsyncedFile{f}, err
}

func (unsyncedFile) Sync() error { return nil }

func TestDiskWrapperThatDropsSyncsIsCaught(t *testing.T) {
	for _, d := range experiments.Designs() {
		for i, name := range diskNames[d.Name] {
			t.Run(d.Name+"/"+name, func(t *testing.T) {
				sc := composed(t, scenario.WrapDisk(d, name, func(_ *scenario.Env, _ host.Machine, disk host.Disk) (host.Disk, error) {
					return unsyncedDisk{disk}, nil
				}), register.Workload())
				if name == "tablespace" {
					t.Skip("ndb rebuilds it at every start")
				}
				if i == 0 && hasStorage(d) && d.Name != "lazy" {
					require.Contains(t, brokenChecks(t, sc), "synced")
					return
				}

				// Otherwise only a crash shows the loss.
				testtier.FullOnly(t)
				for seed := range uint64(30) {
					if checkers.Worst(runOn(t, sc, sc.Plan(seed)).Verdicts).Result == checkers.Broken {
						return
					}
				}
				t.Fatal("30 seeds passed")
			})
		}
	}
}

func TestWrapperThatCannotApplyIsAnError(t *testing.T) {
	runError := func(d scenario.Design) error {
		sc := composed(t, d, register.Workload())
		_, err := sc.Run(sc.Plan(1), run.Options{})
		return err
	}

	require.ErrorContains(t, runError(scenario.WrapStorage(ndb.Design(), nil)), "no engine.Storage")
	require.ErrorContains(t, runError(scenario.WrapDisk(localdesign.Design(), "pages", nil)), `no server has a disk "pages"; available: ["data" "wal"]`)
}

func TestErrorOfDiskWrapperEndsTheServer(t *testing.T) {
	d := scenario.WrapDisk(localdesign.Design(), "data", func(_ *scenario.Env, m host.Machine, disk host.Disk) (host.Disk, error) {
		if m.Boot() == 1 {
			return nil, errors.New("no key")
		}
		return disk, nil
	})
	require.Contains(t, brokenChecks(t, composed(t, d, register.Workload()))["exits"], "no key")
}
