package tornpage

import (
	"fmt"
	"strconv"
	"strings"

	"tornpage/experiments/evidence/measured"
	"tornpage/experiments/study/compare"
)

// theirs is a trial of the server.
type theirs struct {
	number int
	cell
	block   int
	old     mask
	differs int // bytes of the old sectors that differ
	outcome trialOutcome
}

// serverTrials are those of the server's file, in its order.
func serverTrials() (all []theirs) {
	for _, r := range measured.Read(measured.TornPage) {
		all = append(all, theirs{
			number: int(r.Int("trial")),
			cell: cell{r.Text("workload"), r.On("data_checksums"), r.On("full_page_writes"), r.Text("target"),
				r.Text("tear"), r.Text("start_option")},
			block:   int(r.Int("block")),
			old:     sectorMask(r.Text("old_sectors")),
			differs: int(r.Int("differing_bytes_in_old_part")),
			outcome: trialOutcome(r.Text("outcome")),
		})
	}
	return all
}

// sectorMask is the mask of a list such as "8 9 10".
func sectorMask(list string) (m mask) {
	for _, text := range strings.Fields(list) {
		n, err := strconv.ParseUint(text, 10, 64)
		if err != nil || n >= sectors {
			panic(fmt.Sprintf("%s: sectors %q, want numbers below %d", measured.TornPage, list, sectors))
		}
		m |= 1 << n
	}
	return m
}

// measuredTrials are the server's by cell and outcome.
func measuredTrials() tally {
	t := tally{}
	for _, x := range serverTrials() {
		t.add(x.cell, x.outcome)
	}
	return t
}

// replayed says whether the server's trials of a setting are made again, with the
// same sectors of the same pages: a short run does so where no images decide.
func replayed(s setting, short bool) bool {
	return !short || !s.images && !s.load.hint
}

// replays are the server's trials of a setting, to be made again.
func replays(s setting) (all []trial) {
	for _, x := range serverTrials() {
		if x.load == s.load.name && x.checksums == s.checksums && x.images == s.images {
			all = append(all, trial{Of: x.number, Target: x.target, Block: x.block, Tear: x.tear, Old: uint16(x.old), Option: x.option})
		}
	}
	return all
}

// twin is a trial of the server and the same made here.
type twin struct {
	there theirs
	here  trial
}

// nearly is how many bytes an LSN, an XID or a checksum may make out.
const nearly = 3

// differsBy is by how much the counts of torn bytes differ.
func (t twin) differsBy() int {
	return max(t.there.differs-t.here.Differs, t.here.Differs-t.there.differs)
}

// twins finds the server's trials to those that were made again.
func twins(again []trial) (all []twin) {
	i := 0
	for _, x := range serverTrials() {
		if i < len(again) && again[i].Of == x.number {
			all = append(all, twin{x, again[i]})
			i++
		}
	}
	return all
}

// merged are the drawn trials and those that were made again.
func merged(drawn tally, again []twin) tally {
	both := tally{}
	for _, c := range cells(drawn, drawn) {
		both[c] = counts{}
		both[c].add(drawn[c])
	}
	for _, t := range again {
		both.add(t.there.cell, t.here.Outcome)
	}
	return both
}

func twinGoal(all []twin) compare.Goal {
	same := 0
	for _, t := range all {
		if t.there.outcome == t.here.Outcome {
			same++
		}
	}
	return compare.Goal{Text: "PostgreSQL's trials, repeated on the same sectors of the same pages, have the same outcomes",
		Reached: fmt.Sprintf("%d of %d", same, len(all)), Met: len(all) > 0 && same == len(all)}
}

// unequal is the table of the server's trials that end in another way here.
func unequal(all []twin) compare.Table {
	t := compare.Table{Title: "Repeated trials with a different outcome",
		Header: []string{"trial", "load", "cell", "block", "PostgreSQL", "tornpage", "tornpage's finding"}}
	for _, x := range all {
		if x.there.outcome != x.here.Outcome {
			t.Rows = append(t.Rows, []string{strconv.Itoa(x.there.number), x.there.load, x.there.String(), strconv.Itoa(x.there.block),
				string(x.there.outcome), string(x.here.Outcome), x.here.Detail})
		}
	}
	return t
}

// tornBytesOf is what a replay's bytes are called.
const tornBytesOf = "bytes of the old sectors that differ"

// bytesPoints compare how much was torn: layouts and bytes of both.
func bytesPoints(all []twin) (points []compare.Point) {
	for _, x := range all {
		if x.there.option == noOption {
			points = append(points, compare.Point{Group: x.there.load, Case: fmt.Sprintf("%v, trial %d", x.there.cell, x.there.number), What: tornBytesOf,
				There: float64(x.there.differs), Here: float64(x.here.Differs)})
		}
	}
	return points
}

func bytesChart(points []compare.Point) compare.Chart {
	ch := compare.Chart{Title: "Bytes changed by the same tear", X: "PostgreSQL, bytes", Y: "tornpage, bytes", Equal: true}
	for _, load := range loads {
		s := compare.Series{Name: load.name}
		for _, p := range points {
			if p.Group == load.name {
				s.Points = append(s.Points, [2]float64{p.There, p.Here})
			}
		}
		if len(s.Points) > 0 {
			ch.Series = append(ch.Series, s)
		}
	}
	return ch
}
