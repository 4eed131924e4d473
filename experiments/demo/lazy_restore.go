package demo

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"tornpage/checkers"
	"tornpage/experiments/demo/recording"
)

var lazyRestore = Demo{
	Name:  "lazy-restore",
	Title: "Restoring a database from a snapshot",
	Question: "A database restarts on a volume restored from a snapshot. The volume fetches each chunk from object storage " +
		"on first access, and the rest in the background. When is the database ready for traffic?",
	Terms: []Term{
		{"volume", "a network block device that holds the database files"},
		{"snapshot", "a copy of a volume in object storage, such as S3"},
		{"chunk", "the part of a volume that one request to object storage fetches"},
	},
	Takeaway: "Lazy loading moves the wait from startup to the first access of each chunk. Warm the volume before sending it latency-sensitive traffic.",
	variants: []variant{{label: "lazy loading"}, {label: "preloaded", settings: "lazy.warmup=fast-restore"}},
	explain:  explainLazyRestore,
}

func explainLazyRestore(runs []*recording.Recording) (Figure, []Step, error) {
	lazy, preloaded := runs[0], runs[1]
	restored := lazy.Marks("db", "lazy.restored").Next(0)
	opened, openedPreloaded := lazy.Marks("db", "db.opened").Next(restored), preloaded.Marks("db", "db.opened").Next(restored)
	loaded := lazy.Gauge("db", "% loaded").Between(0, lazy.WorkloadEnd)
	i := slices.IndexFunc(loaded, func(s recording.Sample) bool { return s.Value == 100 })
	if i < 0 || loaded[i].At <= opened || openedPreloaded <= opened {
		return Figure{}, nil, errors.New("the volume did not load while the database was open")
	}
	complete := loaded[i].At
	queries := lazy.Latencies(func(*checkers.Op) bool { return true })
	queriesPreloaded := preloaded.Latencies(func(*checkers.Op) bool { return true })
	cold := queries.Between(opened, complete).Peak()
	warm := lazy.Latencies(func(op *checkers.Op) bool { return op.Start > complete }).Peak()
	slowestPreloaded := queriesPreloaded.Between(openedPreloaded, preloaded.WorkloadEnd).Peak()
	if warm.Value == 0 || cold.Value < 3*max(warm.Value, slowestPreloaded.Value) {
		return Figure{}, nil, fmt.Errorf("the slowest query took %s while loading and %s afterwards", formatTime(cold.Value), formatTime(warm.Value))
	}
	f := timeFigure("Loading progress and the slowest query, by time since the restore", restored, min(lazy.WorkloadEnd, preloaded.WorkloadEnd))
	f.addLevel("lazy: loaded", "%", loaded.At)
	f.addSeries("lazy: latency", "ms", queries, peakMillis)
	f.addLevel("preloaded: loaded", "%", preloaded.Gauge("db", "% loaded").At)
	f.addSeries("preloaded: latency", "ms", queriesPreloaded, peakMillis)
	loading := func(to time.Duration) Figure {
		chart := timeFigure("Progress, by time since the restore", restored, to)
		chart.addCurrentLevel("volume loaded", "%", loaded.At)
		return chart
	}
	whileLoading := loading(complete)
	whileLoading.addSeries("query latency", "ms", queries.Between(opened, complete), peakMillis)
	fetch := nextMessage(lazy, "s3", "db", restored+settleTime)
	return f.fromZero(), []Step{
		stepf(0, halfway(fetch), clusterView("db", "s3").since(fetch.Sent).note(fmt.Sprintf("%d%% loaded", loaded.At(halfway(fetch))), "db"),
			"As in RDS, the database starts on a volume restored from a snapshot. The volume fetches its chunks from object storage."),
		stepf(0, opened, chartView(loading(opened).fromZero()), "The database opens after %s, with %d%% of the volume loaded.", formatTime(opened-restored), loaded.At(opened)).
			ask("The database accepts queries. How do they fare?", 0, "Some are much slower", "Some fail", "As fast as usual"),
		stepf(0, complete, chartView(whileLoading.fromZero()), "A query that needs a missing chunk waits for object storage. The slowest takes %s.", formatTime(cold.Value)),
		stepf(0, lazy.WorkloadEnd, barsView("Slowest query", millisBar("while loading", cold.Value), millisBar("afterwards", warm.Value)),
			"Loading ends %s after the restore. From then on no query takes more than %s.", formatTime(complete-restored), formatTime(warm.Value)),
		stepf(1, preloaded.WorkloadEnd, barsView("Slowest query", millisBar("lazy loading", cold.Value), millisBar("preloaded", slowestPreloaded.Value)),
			"If the whole volume is loaded first, the slowest query takes %s.", formatTime(slowestPreloaded.Value)),
		stepf(1, openedPreloaded, barsView("Time until the database opens", millisBar("lazy loading", int64(opened-restored)), millisBar("preloaded", int64(openedPreloaded-restored))),
			"The price is downtime: the database opens after %s.", formatTime(openedPreloaded-restored)),
	}, nil
}
