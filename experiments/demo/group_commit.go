package demo

import (
	"fmt"
	"time"

	"tornpage/experiments/demo/recording"
)

var groupCommit = Demo{
	Name:  "group-commit",
	Title: "More clients on one WAL disk",
	Question: "A commit waits until its WAL is flushed. Any new record starts a flush, and only one runs at a time. " +
		"A single client keeps the disk busy with two flushes per transaction: the row, then the commit record. Can more clients commit any faster?",
	Terms: []Term{
		termWAL,
		{"flush", "a write and fsync of the WAL that is still in memory"},
		{"commit record", "the WAL record that marks a transaction as committed"},
	},
	Takeaway: "Commits that arrive during a flush all go into the next one. The disk limits flushes per second, not commits per second. No timer is needed, and one slows a single client down.",
	variants: groupCommitVariants,
	explain:  explainGroupCommit,
}

var groupCommitVariants = []variant{
	{label: "1 client"},
	{label: "4 clients", settings: "clients=4 ops=140"},
	{label: "16 clients", settings: "clients=16 ops=480"},
	{label: "1 client, timer", settings: "wal.commit-delay=2ms wal.commit-siblings=0"},
}

func explainGroupCommit(runs []*recording.Recording) (Figure, []Step, error) {
	const flushes = columns / 2
	const one, many, timer = 0, 2, 3
	f := Figure{Title: "Commits made durable by each WAL flush", Left: "flush 1", Right: fmt.Sprintf("flush %d", flushes)}
	var flushRates, commitRates []Bar
	var views []*View
	var ends []time.Duration
	var previousRate float64
	for i, r := range runs {
		flushed := r.Marks("db", "wal.flushed").Between(r.Commits.Next(0), r.WorkloadEnd)
		if len(flushed) <= flushes {
			return f, nil, fmt.Errorf("run %d had only %d flushes", i+1, len(flushed))
		}
		// A flush takes much longer than a reply, so its commits are those acknowledged before the next flush ends.
		sizes := make([]float64, columns)
		for n := range flushes {
			sizes[2*n] = count(r.Commits.Between(flushed[n].At, flushed[n+1].At))
		}
		clients := 0
		for _, op := range r.Result.History.Ops {
			clients = max(clients, op.Worker)
		}
		f.addBars(groupCommitVariants[i].label, "commits", sizes)

		from, to := flushed[0].At, flushed[flushes].At
		commits, seconds := r.Commits.Between(from, to), (to - from).Seconds()
		rate := count(commits) / seconds
		if i == timer && rate >= commitRates[one].Value {
			return f, nil, fmt.Errorf("the timer did not slow the client down: it reached %.0f commits per second", rate)
		} else if i != timer && rate < 1.3*previousRate {
			return f, nil, fmt.Errorf("%d clients reached only %.0f commits per second, after %.0f", clients, rate, previousRate)
		}
		previousRate = rate
		label := groupCommitVariants[i].label
		flushRates = append(flushRates, Bar{label, flushes / seconds, "flushes/s"})
		commitRates = append(commitRates, Bar{label, rate, "commits/s"})
		const shown = 8
		window := flushed[flushes-shown : flushes+1]
		views, ends = append(views, transactionsView(r, clients, window)), append(ends, to)
	}
	return f, []Step{
		stepf(one, ends[one], views[one], "One WAL flush runs at a time. A single client keeps the disk busy: each transaction waits for a flush of its row, then of its commit record."),
		stepf(one, ends[one], barsView("Throughput", commitRates[one]), "That client gets %.0f commits per second.", commitRates[one].Value).
			ask("The disk is already busy. What do 16 clients get in total?", 2, "Fewer commits", "About as many commits", "More commits"),
		stepf(many, ends[many], barsView("Throughput", commitRates[:timer]...), "With %s, throughput is %.1f times as high.",
			commitRates[many].Label, commitRates[many].Value/commitRates[one].Value),
		stepf(many, ends[many], barsView("WAL flushes", flushRates[:timer]...), "The disk does not explain that: it does %.0f flushes per second, against %.0f for one client.",
			flushRates[many].Value, flushRates[one].Value),
		stepf(many, ends[many], views[many], "Commits that arrive during a flush share the next one, so several end together: group commit. Clients without a reply are waiting for a row lock."),
		stepf(timer, ends[timer], barsView("Throughput", commitRates[one], commitRates[timer]),
			"Traditional group commit waits for a timer instead: here commit_delay=2ms, with commit_siblings=0. A single client has nobody to wait for, and falls from %.0f to %.0f commits per second. "+
				"PostgreSQL therefore waits only while commit_siblings other transactions are active.", commitRates[one].Value, commitRates[timer].Value),
	}, nil
}

// transactionsView draws each client's transactions between the first and the last of some flushes.
func transactionsView(r *recording.Recording, clients int, flushes recording.Series) *View {
	from, to := flushes[0].At, flushes[len(flushes)-1].At
	v := &LanesView{MarkLabel: "a WAL flush ends"}
	for _, flush := range flushes {
		v.Marks = append(v.Marks, flush.At)
	}
	for worker := 1; worker <= clients; worker++ {
		lane := Lane{Label: fmt.Sprint("c", worker), Tone: Good, Spans: []Span{}}
		for _, op := range r.Result.History.Ops {
			if op.Worker == worker && op.End > from && op.Start < to {
				lane.Spans = append(lane.Spans, Span{max(op.Start, from), min(op.End, to)})
			}
		}
		v.Lanes = append(v.Lanes, lane)
	}
	return &View{Title: "Transactions, from request to reply", From: from, Lanes: v}
}
