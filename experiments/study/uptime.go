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

// quietRun is the result of a policy on a quiet server. Its times are seconds on the policy's clock.
type quietRun struct {
	Failure *Trial // if the server stopped, as after a panic; the other fields are then 0

	Uptime           float64
	Unprotected      int     // page writes that redo could not have repaired
	FirstUnprotected float64 // the time of the first of those
	Images           float64 // per checkpoint in the window at the end; 0 if that had no whole cycle

	EventsPerCheckpoint float64
}

// measureUptime gives a policy that has protected every page write so far its runs on a quiet server. own is the arm's point with the first seed.
func (q *queue) measureUptime(ctx context.Context, a *Arm, own Point) error {
	looksSafe := own.UnprotectedWrites != nil && *own.UnprotectedWrites == 0 && own.Problem == ""
	if q.study.Crashes == 0 || !a.run.HasPolicy() || !looksSafe || own.Unsettled != "" {
		return nil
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

	young, err := q.runQuietServer(ctx, quiet, 0)
	old := young
	if err == nil && young.Failure == nil {
		old, err = q.runQuietServer(ctx, quiet, int(min(quietCheckpoints, mostQuietEvents/young.EventsPerCheckpoint)))
	}
	if err != nil {
		return err
	}

	q.mu.Lock()
	defer q.mu.Unlock()
	a.young, a.old, a.QuietFailure = &young, &old, old.Failure
	return nil
}

// runQuietServer measures a window after so many checkpoint intervals.
func (q *queue) runQuietServer(ctx context.Context, c describe.Config, checkpoints int) (quietRun, error) {
	warmup := time.Duration(checkpoints) * quietInterval
	c.Set("warmup", fmt.Sprintf("%dms", warmup.Milliseconds()))

	return q.uptimes.once(q.Journal, "uptime "+c.Plan.String(), func() (quietRun, error) {
		u, err := runner.Probe(bench.Probe{}, c.Scenario, c.Plan, q.simulatorOptions(ctx))
		if errors.As(err, new(bench.RunFailure)) {
			return quietRun{Failure: &Trial{Seed: c.Plan.Seed, Plan: c.Plan.String(), Outcome: Refused, Problem: err.Error()}}, ctx.Err()
		} else if err = cmp.Or(ctx.Err(), err); err != nil {
			return quietRun{}, err
		}

		run := quietRun{
			Uptime:              u.End.Seconds() * c.Number(setting.PolicyClockKey),
			Unprotected:         int(u.Counters[setting.UnprotectedWrites]),
			FirstUnprotected:    float64(u.Counters[setting.FirstUnprotected]),
			EventsPerCheckpoint: float64(u.Events) / float64(u.End/quietInterval),
		}
		if u.WholeCycles && u.Checkpoints > 0 {
			run.Images = float64(u.Images) / float64(u.Checkpoints)
		}
		return run, nil
	})
}

// uptimeVerdict says what went wrong on the quiet server, or returns "".
func (a *Arm) uptimeVerdict() string {
	switch {
	case a.old == nil:
	case a.old.Failure != nil:
		return "unsafe on a server that runs for long, because " + a.old.Failure.Problem
	case a.old.Unprotected > 0:
		return "unsafe after " + formatUptime(a.old.FirstUnprotected) + " of uptime, because the policy then leaves page writes without an image"
	}
	return ""
}

// withholdUptimeDependent withholds the figures of a policy that logs more or fewer images once it has run for long.
func (a *Arm) withholdUptimeDependent() {
	if a.old == nil || a.young.Images == 0 || a.old.Images == 0 || withinFactor(a.young.Images, a.old.Images, 1/(1-figures.LeastMove)) {
		return
	}

	a.withholdAll(fmt.Sprintf("they depend on the uptime: a quiet server logged page images at a rate of %s per checkpoint at first, but %s after %s",
		formatSingle(a.young.Images), formatSingle(a.old.Images), formatUptime(a.old.Uptime)))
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
