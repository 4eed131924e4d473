package aurora

import (
	"cmp"
	"context"
	"fmt"
	"math/bits"
	"math/rand/v2"
	"time"

	"tornpage/experiments"
	"tornpage/experiments/harness/resume"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/study"
	"tornpage/experiments/study/compare"
	"tornpage/experiments/study/stats"
	"tornpage/faults"
	"tornpage/model"
	"tornpage/sim"
	"tornpage/sim/trace"
)

const durabilityCase = "durability"

// The storage nodes inside and outside zone b.
var (
	zoneNodes  = [...]int{2, 5}
	otherNodes = [...]int{1, 3, 4, 6}
)

// lossTable says, for each set of otherNodes as a bit mask, whether destroying it
// together with zone b loses the volume.
type lossTable [1 << len(otherNodes)]bool

// volumeLost erases the disks of some nodes while the writer crashes under load. The volume
// is lost unless the workload finishes within two seconds. Wrong data is an error.
func volumeLost(ctx context.Context, seed uint64, nodes []int) (bool, error) {
	steps := []string{"at 50ms for 10ms power-off db-m"}
	for _, n := range nodes {
		steps = append(steps, fmt.Sprintf("at 50ms for 10ms power-off s%d-m\nat 51ms disk s%[1]d-m/hotlog lose\nat 51ms disk s%[1]d-m/pages lose", n))
	}
	plan := faults.Plan{Scenario: "quorum/register", Seed: seed, Steps: must(study.ParseFaults(steps...)),
		Params: study.Settings("ops=30 clients=2 keys=12 think=10ms horizon=200ms")}
	bounded, cancel := context.WithCancel(ctx)
	defer cancel()
	m, err := experiments.Trace(plan, run.Options{Context: bounded, Trace: func(w *sim.World, _ *trace.Event) {
		if w.Now() > 2*time.Second {
			cancel()
		}
	}})
	if err = cmp.Or(ctx.Err(), err); err != nil || bounded.Err() != nil {
		return true, err
	}
	if len(nodes) == len(zoneNodes)+len(otherNodes) { // six empty nodes start a new volume
		return !m.Worst().Green(), nil
	} else if v := m.Worst(); !v.Green() {
		return true, fmt.Errorf("%s: %s\n%s", v.Check, v.What, plan)
	}
	return false, nil
}

func measureLosses(ctx context.Context, seed uint64) (lost lossTable, err error) {
	for set := range lost {
		nodes := zoneNodes[:]
		for i, n := range otherNodes {
			if set&(1<<i) != 0 {
				nodes = append(nodes, n)
			}
		}
		if lost[set], err = volumeLost(ctx, seed, nodes); err != nil {
			break
		}
	}
	return lost, err
}

// tolerated returns how many copies could be destroyed, whichever they were.
func (lost lossTable) tolerated() int {
	fewest := len(otherNodes) + 1
	for set, isLost := range lost {
		if isLost {
			fewest = min(fewest, bits.OnesCount(uint(set)))
		}
	}
	return len(zoneNodes) + fewest - 1
}

const zoneFailures = 200_000

// simulate lets the other nodes fail at exponential intervals and repairs each in a fixed
// time. Once per MTTF it looks up whether destroying the zone would lose the volume.
func (lost lossTable) simulate(d model.Durability, seed uint64) stats.Estimate {
	random, losses := rand.New(rand.NewPCG(seed, 0)), 0
	var repairedAt [len(otherNodes)]float64
	for trial := range zoneFailures {
		now, down := float64(trial)*d.MTTF, 0
		for i := range repairedAt {
			for repairedAt[i] <= now {
				repairedAt[i] += random.ExpFloat64()*d.MTTF + d.Repair
			}
			if repairedAt[i]-d.Repair <= now {
				down |= 1 << i
			}
		}
		if lost[down] {
			losses++
		}
	}
	low, high := stats.Proportion(losses, zoneFailures)
	return stats.Estimate{Median: float64(losses) / zoneFailures, Low: low, High: high, N: zoneFailures}
}

// auroraGroup has an MTTF in seconds. Copying a 10 GB segment at 10 Gbit/s takes about 10 s.
func auroraGroup(mttf float64) model.Durability {
	return model.Durability{Copies: 6, Zones: 3, ReadQuorum: 3, MTTF: mttf, Repair: 10}
}

// acceleratedMTTF makes losses frequent enough to count.
const acceleratedMTTF = 300

func addDurability(ctx context.Context, job compare.Job, report *compare.Report) error {
	lost, err := resume.Once(job.Journal, "aurora durability", func() (lossTable, error) { return measureLosses(ctx, job.Seed) })
	if err != nil {
		return err
	}
	const title = "Probability that destroying a zone loses a protection group"
	table := compare.Table{Title: title, Header: []string{"MTTF of a copy, s", "model", "simulated"}, Right: []int{0, 1, 2}}
	chart := compare.Chart{Title: title, X: "MTTF of a copy in seconds, with repairs of 10 s", Y: "probability", LogX: true, LogY: true,
		Series: []compare.Series{{Name: "closed-form model", Line: true, Dashed: true}}}
	values := estimates{"durability": stats.Median([]float64{float64(lost.tolerated())})}
	for _, mttf := range []float64{30, 100, acceleratedMTTF, 1000} {
		modelled, simulated := auroraGroup(mttf).ZoneLoss(1), lost.simulate(auroraGroup(mttf), job.Seed)
		table.Rows = append(table.Rows, []string{study.FormatNumber(mttf), study.FormatNumber(modelled), study.FormatEstimate(simulated)})
		chart.Series[0].Points = append(chart.Series[0].Points, [2]float64{mttf, modelled})
		chart.AddEstimate("simulated", mttf, simulated)
		if mttf == acceleratedMTTF {
			values["loss-rate"] = simulated.Map(times(1000))
		}
	}
	values.copyTo(report.Claims)
	const groups, year = 6400, 365 * 24 * 3600
	realistic := auroraGroup(10_000 * 3600)
	report.Notes = append(report.Notes, fmt.Sprintf("With an assumed MTTF of 10,000 hours and independent failures, the model loses a 64 TB volume "+
		"with probability %.1e per destroyed zone, and %.1e per year otherwise.", realistic.ZoneLoss(groups), realistic.LossRate()*groups*year))
	report.Goals = append(report.Goals, compare.Goal{Text: "the volume survives losing a zone and any other copy",
		Reached: fmt.Sprint(lost.tolerated(), " copies"), Met: lost.tolerated() > len(zoneNodes)})
	report.Tables, report.Charts = append(report.Tables, table), append(report.Charts, chart)
	return nil
}
