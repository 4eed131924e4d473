package ndb

import (
	"time"

	"tornpage/experiments/dbrun/bench"
	"tornpage/experiments/evidence/published/claim"
	"tornpage/experiments/study"
	"tornpage/faults"
)

// killInterval separates the failures of a node group's three nodes.
const killInterval = 400 * time.Millisecond

var (
	outage = study.Metric{Key: "outage_s", Name: "longest outage", Unit: "s", Value: func(m *bench.Measurement) float64 {
		var longest, lastCommit time.Duration // an upper bound, in steps of the time series
		for _, step := range m.Series {
			if longest = max(longest, step.To-lastCommit); step.Commits > 0 {
				lastCommit = step.From
			}
		}
		return longest.Seconds()
	}}
	survived = study.Metric{Key: "failures_survived", Value: func(m *bench.Measurement) (failures float64) {
		for _, step := range m.Series {
			if step.Commits > 0 && step.From%killInterval > killInterval/2 {
				failures = float64(step.From / killInterval)
			}
		}
		return failures
	}}
	lostSpan = study.Metric{Key: "lost_span_s", Name: "lost at power cut", Unit: "s of commits", Value: func(m *bench.Measurement) (seconds float64) {
		for _, r := range m.Rollbacks {
			seconds += r.Span.Seconds()
		}
		return seconds
	}}
)

func withFaults(l study.Level, steps ...faults.Step) study.Level {
	l.Faults = steps
	return l
}

// failures runs the deck's production layout under a paced TPC-B.
func failures() part {
	at := func(n time.Duration, action faults.Action) faults.Step {
		return faults.Step{Trigger: faults.At(n * killInterval), Action: action}
	}
	crash := withFaults(claim.Level("process crash", "rate=400 duration=1500ms"), at(1, faults.Kill{Host: "d1"}))
	silent := withFaults(claim.Level("machine failure", "rate=50 duration=30s"), at(1, faults.PowerOff{Machine: "d1-m"}))
	group := withFaults(claim.Level("three of a group", "rate=400 duration=1600ms"),
		at(1, faults.Kill{Host: "d1"}), at(2, faults.Kill{Host: "d2"}), at(3, faults.Kill{Host: "d3"}))
	// Heartbeats are slow enough for the epoch timeout to come first. It ends the process.
	stop, _ := study.ParseFaults("at 400ms for 5s pause d2", "after 1 ndb.gcp-stop kill d2") // constant text
	hung := withFaults(claim.Level("hung node", "rate=50 duration=6s ndb.epoch-timeout=4s"), stop...)
	power := claim.Level("power failure", "rate=100 duration=3900ms") // just before a global checkpoint
	return part{
		name: "failures", scenario: named("ndb/tpcb"),
		settings: withHDD + "ndb.replicas=3 ndb.sql-nodes=3 ndb.mgm-nodes=2 keys=1000 clients=6 warmup=50ms",
		factors:  []study.Factor{factor("failure", crash, silent, group, hung, power)},
		metrics:  []study.Metric{outage, survived, lostSpan}, charts: []study.Metric{outage},
		claims: func(r *study.Result, values estimates) {
			values[claimFailover] = r.Arm(crash.Label).Metrics[outage.Key].Estimate
			values[claimSilentFailover] = r.Arm(silent.Label).Metrics[outage.Key].Estimate
			values[claimProduction] = r.Arm(group.Label).Metrics[survived.Key].Estimate
			values[claimGCPStop] = r.Arm(hung.Label).Metrics[outage.Key].Estimate
			values[claimLoss] = r.Arm(power.Label).Metrics[lostSpan.Key].Estimate
		},
	}
}
