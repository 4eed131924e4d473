package measure

import (
	"errors"
	"slices"
	"time"

	"tornpage/cmd/tornpage/internal/pgconf"
	"tornpage/experiments/dbrun/bench"
	"tornpage/experiments/study"
)

// longestTransaction includes stalls, because the histogram lacks transactions that failed or never ended.
var longestTransaction = study.Metric{Key: "longest_txn_s", Value: func(m *bench.Measurement) float64 {
	return max(time.Duration(m.TransactionLatency.Max()), m.LongestStall).Seconds()
}}

// measureTimeouts adds the metric that checkTimeouts needs.
func (o *studyOptions) measureTimeouts() {
	if slices.ContainsFunc(o.config.Assumptions, func(a pgconf.Assumption) bool { return a.Quantity == pgconf.Transaction }) {
		o.Metrics = append(o.Metrics, longestTransaction)
	}
}

// checkTimeouts refuses a result in which PostgreSQL would have acted on a timeout of the configuration.
func (o *studyOptions) checkTimeouts(r *study.Result) error {
	seconds := map[pgconf.Quantity]float64{}
	note := func(q pgconf.Quantity, measured float64) { seconds[q] = max(seconds[q], measured) }
	for _, arm := range r.Arms {
		for _, p := range arm.Points {
			window := p.Metrics[study.WindowSeconds]
			note(pgconf.Transaction, p.Metrics[longestTransaction.Key])
			note(pgconf.Window, window)
			if len(o.Faults) > 0 {
				note(pgconf.Outage, window)
			}
			if p.Metrics[study.Aborts] > 0 {
				note(pgconf.Deadlock, window)
			}
		}
	}

	var refusals []error
	for _, a := range o.config.Assumptions {
		refusals = append(refusals, a.Check(time.Duration(seconds[a.Quantity]*float64(time.Second))))
	}
	return errors.Join(refusals...)
}
