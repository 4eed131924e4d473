package groupcommit

import (
	"context"
	"fmt"
	"slices"

	"tornpage/experiments/evidence/measured"
	"tornpage/experiments/evidence/server"
	"tornpage/experiments/harness/resume"
	"tornpage/experiments/study/compare"
)

// Experiment is the comparison.
func Experiment() compare.Experiment {
	return compare.Experiment{
		Name:      "group-commit",
		Title:     "Group commit",
		Asks:      "How do commits per WAL flush and commit latency change with the number of clients?",
		Compares:  "commits per flush, throughput and latency by number of clients",
		UsefulFor: "how commits share flushes as clients are added, and relative latencies",
		Run:       run,
	}
}

// Quantities of points.
const (
	perFlush = "commits per flush"
	perSec   = "transactions/s"
	latency  = "latency " // and a name of latencyNames
)

var latencyNames = [...]string{"mean, ms", "p50, ms", "p95, ms", "p99, ms", "p99.9, ms"}

// latencyColumns are the file's, for latencyNames.
var latencyColumns = [...]string{"lat_avg_ms", "lat_p50_ms", "lat_p95_ms", "lat_p99_ms", "lat_p999_ms"}

// kase is what was measured with one number of clients: the means over runs.
type kase struct {
	clients int
	sync    bool
	delay   int // commit_delay in µs, with commit_siblings=5
	runs    int
	there   map[string]float64
}

func (k kase) name() string { return fmt.Sprintf("%d clients", k.clients) }
func (k kase) group() string {
	if k.delay > 0 {
		return fmt.Sprintf("commit_delay=%dus", k.delay)
	}
	return "synchronous_commit=" + map[bool]string{true: "on", false: "off"}[k.sync]
}

// cases are those of the file, in the order of clients.
func cases() []kase {
	var all []kase
	for _, sync := range []bool{true, false} {
		for _, r := range measured.Read(measured.GroupCommit) {
			if r.On("synchronous_commit") != sync {
				continue
			}
			n, delay := int(r.Int("clients")), int(r.Int("commit_delay_us"))
			i := slices.IndexFunc(all, func(k kase) bool { return k.clients == n && k.sync == sync && k.delay == delay })
			if i < 0 {
				i = len(all)
				all = append(all, kase{clients: n, sync: sync, delay: delay, there: map[string]float64{}})
			}
			k := &all[i]
			k.runs++
			k.there[perFlush] += r.Float("commits_per_sync")
			k.there[perSec] += r.Float("tps")
			for j, column := range latencyColumns {
				k.there[latency+latencyNames[j]] += r.Float(column)
			}
		}
	}
	for _, k := range all {
		for what := range k.there {
			k.there[what] /= float64(k.runs)
		}
	}
	return all
}

func run(ctx context.Context, job compare.Job) (*compare.Report, error) {
	z := whole
	if job.Short {
		z = short
	}
	var todo []kase
	for _, k := range cases() {
		if job.Selects(k.group() + " " + k.name()) {
			todo = append(todo, k)
		}
	}
	job.Plan(len(todo))
	rep := &compare.Report{Study: "group-commit", Short: job.Short}
	var img *server.Image
	for _, k := range todo {
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		name := k.group() + " " + k.name()
		o, err := resume.Once(job.Journal, name, func() (o outcome, err error) {
			if img == nil {
				if img, err = load(job.Seed, z); err != nil {
					return o, err
				}
			}
			return measure(img, job.Seed, z, k)
		})
		if err != nil {
			return nil, fmt.Errorf("group-commit, %s: %w", name, err)
		}
		rep.Points = append(rep.Points, points(k, o)...)
		job.Tell(name)
	}
	conclude(rep)
	return rep, nil
}

// points compares one case. A flush without a commit that waits for it is
// another thing there (the log writer's), so that those are left out.
func points(k kase, o outcome) []compare.Point {
	add := func(what string, here float64) compare.Point {
		return compare.Point{Group: k.group(), Case: k.name(), What: what, There: k.there[what], Here: here}
	}
	out := []compare.Point{add(perSec, float64(o.Commits)/o.Seconds)}
	if k.sync {
		out = append([]compare.Point{add(perFlush, o.PerFlush)}, out...)
	}
	for i, name := range latencyNames {
		out = append(out, add(latency+name, o.Latency[i]))
	}
	return out
}
