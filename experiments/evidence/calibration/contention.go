package calibration

import (
	"golang.org/x/exp/stats"

	"tornpage/experiments/evidence/measured"
	"tornpage/experiments/harness/costs"
)

// fitContention returns the percentage and the nanoseconds of sim.Contention, each the mean over two
// scripts whose clients never wait for a row. The rows come from another processor, so each script's
// times are scaled to what its transaction costs a single client here.
//
// The recheck is the user time that a second client adds to an update of one row, scaled in the same way.
// System time is left out, because the wait already has the cost of sleeping.
func fitContention() (percent, wait, recheck float64) {
	const (
		sessionsPerCore = 4
		flush           = 2*costs.Wake + costs.CachedCall
	)

	var percents, waits, scales []float64
	for script, statements := range map[string]float64{"update": 1, "own-branch": 7} {
		alone := 1000*fitCommit().Asynchronous + (statements-1)*(costs.Statement+costs.StatementProcess)
		shared := alone + statements*(sessionsPerCore-1)*costs.StatementProcess

		single, busy, committing := medianCPU(script, 1, false), medianCPU(script, 8, false), medianCPU(script, 8, true)
		scale := alone / single.total
		scales = append(scales, scale)

		// The client that flushes pays for the flush, and each of the others for a wait.
		slowdown := busy.total * scale / shared
		forWaits := (committing.total-busy.total)*scale/slowdown - committing.flushes*flush
		percents = append(percents, 100*(slowdown-1))
		waits = append(waits, forWaits/(1-committing.flushes))
	}

	afterWait := medianCPU("one-row", 2, true).serverUser - medianCPU("one-row", 1, true).serverUser
	return stats.Mean(percents), stats.Mean(waits), afterWait * stats.Mean(scales)
}

// transactionCost is what one transaction of a case takes. Times are in µs.
type transactionCost struct {
	total      float64 // CPU time of the backends and pgbench
	serverUser float64 // user time of the backends
	flushes    float64 // of the WAL
}

// medianCPU returns the medians over the rounds of a case.
func medianCPU(script string, clients int64, synchronous bool) transactionCost {
	var totals, serverUser, flushes []float64
	for _, r := range measured.Read(measured.CPUWaits) {
		if r.Text("script") != script || r.Int("clients") != clients || r.On("synchronous_commit") != synchronous {
			continue
		}
		server, client := r.Float("server_user_us")+r.Float("server_system_us"), r.Float("client_user_us")+r.Float("client_system_us")
		totals = append(totals, server+client)
		serverUser = append(serverUser, r.Float("server_user_us"))
		flushes = append(flushes, r.Float("syncs_per_txn"))
	}
	return transactionCost{stats.Median(totals), stats.Median(serverUser), stats.Median(flushes)}
}
