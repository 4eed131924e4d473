package aurora

import (
	"fmt"
	"slices"
	"time"

	"tornpage/experiments"
	"tornpage/experiments/design/mirrored"
	"tornpage/experiments/design/quorum"
	"tornpage/experiments/scenario"
	"tornpage/experiments/study"
	"tornpage/experiments/workload/bank"
	"tornpage/faults"
)

// comparison is one case: a study with a single factor, whose first level is the baseline.
type comparison struct {
	study.Study
	group, name string
	x           float64 // its place in the group's chart; 0: not in the chart
	result      *study.Result
}

// The groups of cases.
const (
	commitsGroup  = "commits"
	openGroup     = "open"
	restartGroup  = "restart"
	failoverGroup = "failover"
	replicasGroup = "replicas"
)

// The cases that goals and tables name.
const (
	healthy   = "nothing wrong"
	slowDisk  = "one copy's disk 100 times slower"
	lostZone  = "zone b lost"
	smallPool = "pool of a quarter of the data"
)

// must unwraps the result of a call whose arguments are constants of this package.
func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func arm(d scenario.Design, settings string, steps ...string) study.Level {
	return study.Level{Label: d.Name, Scenario: new(must(experiments.Compose(d, bank.Workload()))),
		Settings: study.Settings(settings), Faults: must(study.ParseFaults(steps...))}
}

// newCase runs 32 clients with a mean pause of 10 ms and a pool that holds the data.
func (z size) newCase(group, name string, window time.Duration, arms ...study.Level) *comparison {
	memory, warmup := "pool.pages=2048", z.window/4
	if group == replicasGroup {
		warmup = z.window // replicas first read every page
	}
	if name == smallPool {
		const accountsPerPage = 50
		memory = fmt.Sprintf("pool.pages=%d disk.cache=32", z.accounts/accountsPerPage/4)
	}
	settings := fmt.Sprintf("clients=32 think=20ms disk.profile=nvme keys=%d warmup=%s duration=%s %s",
		z.accounts, faults.FormatDuration(warmup), faults.FormatDuration(window), memory)
	return &comparison{group: group, name: name, Study: study.Study{Crashes: study.NoCrashes,
		Settings: study.Settings(settings), Seeds: z.seeds, Factors: []study.Factor{{Name: "storage", Levels: arms}}}}
}

func (z size) cases() []*comparison {
	all := append(z.commitCases(), z.restartCase(), z.failoverCase())
	for _, uptime := range z.uptimes {
		all = append(all, z.openCase(uptime))
	}
	for _, n := range z.replicas {
		all = append(all, z.replicaCase(n))
	}
	return all
}

func checkpointEvery(d time.Duration) string { return "checkpoint.time=" + faults.FormatDuration(d) }

func (z size) commitCases() (all []*comparison) {
	add := func(name string, cycle time.Duration, onMirrored, onQuorum []string) {
		c := z.newCase(commitsGroup, name, max(z.window, cycle),
			arm(mirrored.Design(), checkpointEvery(cycle), onMirrored...), arm(quorum.Design(), "", onQuorum...))
		c.Metrics = slices.Concat(trafficMetrics(), latencyCurve(), []study.Metric{commitDeviation})
		if name == healthy || cycle != z.window {
			c.x = cycle.Seconds()
		}
		all = append(all, c)
	}
	const far = "at 0s link zone b <-> zone %s delay=5ms"
	down := []string{"at 0s zone b down"}
	add(healthy, z.window, nil, nil)
	add(slowDisk, z.window, []string{"at 0s disk mir2-m/volume slow=100x"},
		[]string{"at 0s disk s2-m/hotlog slow=100x", "at 0s disk s2-m/pages slow=100x"})
	add("zone b 5 ms farther away", z.window, []string{fmt.Sprintf(far, "a")}, []string{fmt.Sprintf(far, "a"), fmt.Sprintf(far, "c")})
	add(lostZone, z.window, down, down)
	add(smallPool, z.window, nil, nil)
	add("checkpoints four times as often", z.window/4, nil, nil)
	if z.window == full.window {
		add("checkpoints four times as rare", 4*z.window, nil, nil)
	}
	return all
}

// openCase cuts the power of the writer alone, unlike the end of a measured run.
// It times a restart in place, so neither design has monitors.
func (z size) openCase(uptime time.Duration) *comparison {
	crash := fmt.Sprintf("at %s for 1ms power-off db-m", faults.FormatDuration(uptime))
	c := z.newCase(openGroup, "open after "+faults.FormatDuration(uptime), uptime+uptime/5+400*time.Millisecond,
		arm(timeOpening(mirrored.Design()), "mirrored.failover=off", crash), arm(timeOpening(quorum.Design()), "", crash))
	c.Metrics, c.x = []study.Metric{openTime}, uptime.Seconds()
	return c
}

func (z size) restartCase() *comparison {
	const crash = "at 0s for 1ms kill db"
	cold, warm := arm(timeOpening(quorum.Design()), "", crash), arm(timeOpening(quorum.Design()), "pool.lasting=on", crash)
	cold.Label, warm.Label = "empty pool", "surviving pool"
	c := z.newCase(restartGroup, restartGroup, 200*time.Millisecond, cold, warm)
	c.Metrics = restartMetrics
	return c
}
