package study

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"tornpage/experiments/dbrun/bench"
	"tornpage/experiments/dbrun/runner"
	"tornpage/experiments/harness/setting"
	"tornpage/experiments/study/internal/alternatives"
	"tornpage/experiments/study/internal/describe"
	"tornpage/experiments/study/internal/figures"
	"tornpage/experiments/study/stats"
	"tornpage/internal/format"
)

// The measured runs cover about ten checkpoints, but a policy's counters, timers and LSNs can overflow after thousands.
// A policy therefore also runs on a quiet server, which has a few pages and transactions per checkpoint and so
// simulates months in seconds. The policy's clock and LSNs advance at about the pace of the real server's.

const (
	quietInterval    = 20 * time.Millisecond // between checkpoints, in simulated time
	quietCycleBytes  = 64 << 10              // more than the WAL of such an interval
	quietCheckpoints = 70_000                // more than 16 bits can count
	mostQuietEvents  = 25e6                  // a policy with a fast timer gets fewer checkpoints

	// Vacuum is off because its bursts of images would fall into only one of the two windows that are compared.
	quietSettings = "keys=50 clients=1 rate=200 pool.pages=64 vacuum.nap=0s disk.profile=fast checkpoint.lag=0s checkpoint.target=0 window=cycles"
)

// Keys of the metrics of a quiet server, whose times are seconds on the policy's clock.
const (
	uptimeSeconds       = "uptime_s"
	firstUnprotected    = "first_unprotected_write_s"
	imagesPerCheckpoint = "images_per_checkpoint" // in the window at the end; 0 if that had no whole cycle
	eventsPerCheckpoint = "events_per_checkpoint"
)

func planQuietServer(d *description) []alternatives.Alternative {
	return d.planForArms(alternatives.QuietServer, "a quiet server, for limits of time", func(a *Arm) bool { return d.Crashes > 0 && a.run.HasPolicy() })
}

// runQuietServer gives a policy that has protected every page write so far two points: after its start, and after months.
func (q *queue) runQuietServer(ctx context.Context, t task) error {
	a, own, err := q.firstPoint(ctx, t)
	looksSafe := own.UnprotectedWrites != nil && *own.UnprotectedWrites == 0 && own.Problem == ""
	if err != nil || !a.run.HasPolicy() || !looksSafe || own.Unsettled != "" {
		return err
	}

	// The server's checkpoints, or else PostgreSQL's default ones.
	scale := max(a.Scale, 1)
	interval := cmp.Or(own.Metrics[CheckpointInterval]*scale, a.server.Duration("checkpoint.time").Seconds(), 300)
	distance := cmp.Or(own.Metrics[CheckpointDistance]*scale*mebibyte, a.server.Number("checkpoint.bytes"))
	clockFactor := max(int64(interval/quietInterval.Seconds()), 1)
	window := time.Duration(max(own.Metrics[Checkpoints], 8)) * quietInterval

	settings := fmt.Sprintf("%s checkpoint.time=%v duration=%v %s=%d %s=%d", quietSettings, quietInterval, window,
		setting.PolicyClockKey, clockFactor, setting.PolicyLSNKey, max(int64(distance/quietCycleBytes), 1))
	quiet, err := a.server.WithWorkload("tpcb", slices.Concat(a.trialPlan(own.Seed).Config, Settings(settings)))
	if err != nil {
		return err
	}
	quiet.Plan.Seed = own.Seed

	young, err := q.measureQuietServer(ctx, quiet, 0)
	old := young
	if err == nil && young.Problem == "" {
		old, err = q.measureQuietServer(ctx, quiet, int(min(quietCheckpoints, mostQuietEvents/young.Metrics[eventsPerCheckpoint])))
	}
	if err == nil {
		t.batch.arms[t.arm].run.Config = quiet
		q.addPoints(t.batch.arms[t.arm], &young, &old)
	}
	return err
}

// measureQuietServer measures a window after so many checkpoint intervals. If the server stops, the point has only its Trial.
func (q *queue) measureQuietServer(ctx context.Context, c describe.Config, checkpoints int) (Point, error) {
	warmup := time.Duration(checkpoints) * quietInterval
	c.Set("warmup", fmt.Sprintf("%dms", warmup.Milliseconds()))

	return q.points.once(q.Journal, "uptime "+c.Plan.String(), func() (Point, error) {
		u, err := runner.Probe(bench.Probe{}, c.Scenario, c.Plan, q.simulatorOptions(ctx))
		if errors.As(err, new(bench.RunFailure)) {
			return Point{Trial: Trial{Seed: c.Plan.Seed, Plan: c.Plan.String(), Outcome: Refused, Problem: err.Error()}}, ctx.Err()
		} else if err = cmp.Or(ctx.Err(), err); err != nil {
			return Point{}, err
		}

		p := Point{Trial: Trial{Seed: c.Plan.Seed, UnprotectedWrites: new(int(u.Counters[setting.UnprotectedWrites]))}}
		p.Metrics = map[string]float64{
			uptimeSeconds:       u.End.Seconds() * c.Number(setting.PolicyClockKey),
			firstUnprotected:    float64(u.Counters[setting.FirstUnprotected]),
			eventsPerCheckpoint: float64(u.Events) / float64(u.End/quietInterval),
		}
		if u.WholeCycles && u.Checkpoints > 0 {
			p.Metrics[imagesPerCheckpoint] = float64(u.Images) / float64(u.Checkpoints)
		}
		if checkpoints > 0 { // this run repeats the start of the young server
			err = p.tearUnprotected(c.Scenario, inOneWindow(c.Plan, u.End), u.Counters, q.simulatorOptions(ctx))
		}
		return p, err
	})
}

// quietServer returns the arm's point after months on a quiet server, or an empty one.
func (a *Arm) quietServer() Point {
	if quiet := a.finished(alternatives.QuietServer); quiet != nil {
		return *quiet.Points[1]
	}
	return Point{}
}

// withholdUptimeDependent withholds the figures of a policy that logs more or fewer images once it has run for long.
func (a *Arm) withholdUptimeDependent([]*Arm) {
	old := a.quietServer().Metrics
	if old[imagesPerCheckpoint] == 0 {
		return
	}

	atFirst := a.finished(alternatives.QuietServer).Points[0].Metrics[imagesPerCheckpoint]
	if atFirst > 0 && !withinFactor(atFirst, old[imagesPerCheckpoint], 1/(1-figures.LeastMove)) {
		a.withholdAll(fmt.Sprintf("they depend on the uptime: a quiet server logged page images at a rate of %s per checkpoint at first, but %s after %s",
			formatSingle(atFirst), formatSingle(old[imagesPerCheckpoint]), formatUptime(old[uptimeSeconds])))
	}
}

// formatUptime prints one digit, so that similar arms can share a sentence.
func formatUptime(seconds float64) string {
	const day = 86400
	value, unit := inNaturalUnit(stats.Estimate{Median: seconds}, "s")
	if seconds >= 2*day {
		value.Median, unit = seconds/day, "days"
	}
	return "about " + format.Number(describe.Round(value.Median, 1)) + " " + unit
}
