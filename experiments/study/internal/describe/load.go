package describe

import (
	"cmp"
	"math"
	"slices"

	"tornpage/engine/page"
	"tornpage/experiments/scenario"
	"tornpage/experiments/study/internal/pilot"
	"tornpage/model/estimate"
)

// Load is what a workload does on a server at full size. It decides how far the server is scaled down,
// and for how long it runs. Its figures are per writing transaction, or per transaction if none writes.
type Load struct {
	Pages float64 // of tables and indexes
	Known bool    // if not, there are no further figures

	Changed              []estimate.PageGroup
	Unscaled             []estimate.PageGroup // those of Changed that keep their size in a scaled-down run
	Growth               pilot.Growth
	AddedPages           float64 // to tables whose rows are updated or deleted
	Statements           float64 // the cost of simulating it, in statements
	Records, RecordBytes float64
	WriteShare           float64 // of all transactions
	Rate                 float64 // per second; 0 if nothing committed
	CyclesOfGrowth       float64 // that growing indexes have behind them when they are measured

	// The limits within which the load can be simulated.
	ShortestCycle float64 // seconds to which a checkpoint cycle may be scaled down
	Ages          bool    // it costs more on tables that were just loaded
	Exact         bool    // Changed defines the workload, which therefore keeps its proportions at any scale
}

// SecondsPerStatement converts simulated CPU time into statements.
const SecondsPerStatement = 25e-6

// fewestScaledPages is the size below which a group of pages is taken to be the same at any
// size of the data, like a table's last page or the root of an index.
const fewestScaledPages = 32

// SurveyedLoad returns the load of a server that is scale times as large as the surveyed one.
func SurveyedLoad(s pilot.Survey, scale float64) Load {
	// A checkpoint costs a few flushes whatever its size, so a cycle must last for many.
	const fewestCycleFlushes = 256

	l := Load{Pages: scale * s.DataPages, Known: true, Ages: true}
	if s.Transactions == 0 {
		return l
	}

	n := cmp.Or(s.Writes, s.Transactions)
	l.Statements, l.WriteShare, l.Rate = max(s.CPUSeconds/SecondsPerStatement/n, 1), n/s.Transactions, n/s.Seconds
	l.Growth, l.CyclesOfGrowth = s.Growth, 2
	l.ShortestCycle = fewestCycleFlushes * s.CommitSeconds / 2 // a commit waits for up to two flushes
	if s.Writes > 0 {
		l.Records, l.RecordBytes, l.AddedPages = s.Records/n, s.RecordBytes/n, s.AddedPages/n
	}

	for _, g := range s.Changed {
		if g.Pages >= fewestScaledPages || g.Growth > 0 {
			g.Pages *= scale
		} else {
			l.Unscaled = append(l.Unscaled, g)
		}
		l.Changed = append(l.Changed, g)
	}
	return l
}

// grownTo predicts the load on more data. That is good enough to choose a scale factor and a window.
func (l Load) grownTo(pages float64) Load {
	writes := (pages - l.Pages) * page.Size / max(l.RecordBytes, 1) // that would add so much
	l.Changed = slices.Clone(l.Changed)
	for i, g := range l.Changed {
		if g.Growth > 0 {
			l.Changed[i].Pages += g.Growth * writes
		} else if g.Pages >= fewestScaledPages {
			l.Changed[i].Pages *= pages / max(l.Pages, g.Pages)
		}
	}

	l.Pages = pages
	return l
}

// Inserts reports whether some table gains pages by new rows alone.
func (l Load) Inserts() bool { return l.Growth.Appended > 0 }

// ImageBytes returns the page images that so many writing transactions log after a checkpoint.
func (l Load) ImageBytes(writes float64) (bytes float64) {
	for _, g := range l.Changed {
		g.Pages += g.Growth * l.CyclesOfGrowth * writes
		bytes += g.ImageBytes * g.Distinct(writes)
	}
	return bytes
}

// AgeingWrites returns after how many writing transactions the tables are in their steady state.
// A bulk load packs the pages, so the first change of each costs more than later ones.
func (l Load) AgeingWrites() float64 {
	const steadyShare = 0.02
	firstChanges := func(writes float64) (perWrite float64) {
		for _, g := range l.Changed {
			if g.Pages >= fewestScaledPages {
				perWrite += g.Touches * math.Exp(-g.Touches*writes/g.Pages)
			}
		}
		return perWrite
	}

	writes := 1.0
	for l.Ages && firstChanges(writes) > steadyShare*firstChanges(0) {
		writes *= 1.1
	}
	return writes
}

// CycleWrites predicts the writing transactions between two checkpoints.
// It returns 0 if there are no checkpoints, or if they cause neither page writes nor page images.
func (s Server) CycleWrites() float64 {
	const endless = 1e12
	l := s.Load
	mayLogImages := l.ImageBytes(1) > 0 || s.IsOn("fpw") && s.IsOutside() // a user's design may log none during a survey
	if !s.Has("checkpoint.time") || l.RecordBytes == 0 || !s.WritesPages() && !mayLogImages {
		return 0
	}

	writes := endless
	if timeout := s.Duration("checkpoint.time"); timeout > 0 {
		writes = timeout.Seconds() * l.Rate
	}
	if records := s.Number("checkpoint.records"); records > 0 && l.Records > 0 {
		writes = min(writes, records/l.Records)
	}
	for distance := float64(s.Size("checkpoint.bytes")); distance > 0 && writes*l.RecordBytes+l.ImageBytes(writes) > distance; {
		writes *= 0.98
	}
	return writes
}

// EarlyCheckpointError predicts by what share the WAL volume is too high once the server is divided by a factor.
//
// Small tables keep their size, so their page images fill more of a scaled-down checkpoint distance. A study subtracts those images.
// But they also end the cycle early, and fewer transactions then share the images of all other pages.
func (s Server) EarlyCheckpointError(factor float64) float64 {
	l, writes := s.Load, s.CycleWrites()
	walBytes := func(writes float64) float64 { return writes*l.RecordBytes + l.ImageBytes(writes) }
	if distance := s.Number("checkpoint.bytes"); writes == 0 || distance == 0 || walBytes(writes) < 0.95*distance {
		return 0
	}

	small := l
	small.Changed = l.Unscaled
	surplus := factor * small.ImageBytes(writes/factor) / walBytes(writes)

	// The WAL of the lost transactions is that of the cycle's end, where few pages still need an image.
	const step = 0.01
	lastShare := 1 - walBytes((1-step)*writes)/walBytes(writes)
	return surplus * (step/lastShare - 1)
}

// BacklogCycleWrites predicts the writing transactions in the longest cycle of the design's
// backlogs, once the server is divided by a factor. It returns 0 if the design declares none.
func (s Server) BacklogCycleWrites(factor float64) float64 {
	cycleBytes, walBytes := s.Scenario.Design().CycleBytes, s.Load.RecordBytes
	if cycleBytes == nil || walBytes == 0 {
		return 0
	}

	if writes := s.CycleWrites(); writes > 0 {
		walBytes += s.Load.ImageBytes(writes) / writes
	}
	return float64(cycleBytes(scenario.NewValues(s.Divided(factor).Plan, nil))) / walBytes
}

// Grows reports whether indexes grow so fast that their page images depend on how long the workload has run.
func (s Server) Grows() bool {
	writes := s.Load.CyclesOfGrowth * s.CycleWrites()
	return slices.ContainsFunc(s.Load.Changed, func(g estimate.PageGroup) bool { return g.Growth*writes > g.Pages/3 })
}

// FutureImageBytes returns by how much the page images of a transaction can still rise on a server that Grows.
// At their limit, the indexes are so large that each insert logs the image of a full leaf.
func (s Server) FutureImageBytes() float64 {
	perTransaction := func(s Server) float64 {
		writes := s.CycleWrites()
		return s.Load.ImageBytes(writes) / writes * s.Load.WriteShare
	}

	// On average a leaf is filled to ln 2, but the leaves of one index fill up and split in waves.
	oldest := s
	oldest.Load.CyclesOfGrowth, oldest.Load.Changed = 1e9, slices.Clone(s.Load.Changed)
	for i, g := range s.Load.Changed {
		if g.Growth > 0 {
			oldest.Load.Changed[i].ImageBytes = min(g.ImageBytes/math.Ln2, page.Size)
		}
	}
	return perTransaction(oldest) - perTransaction(s)
}
