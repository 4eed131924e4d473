package alternatives

import (
	"cmp"
	"slices"
	"strings"

	"tornpage/experiments/study/internal/describe"
	"tornpage/experiments/study/internal/plan"
	"tornpage/faults"
)

// realisticBytes is the data of the smallest built-in server. The default sizes are chosen to load quickly.
const realisticBytes = 1.6e9

// realisticData returns the plan with as much of realisticBytes as loads quickly.
func realisticData(p plan.Plan) Alternative {
	const leastGrowth = 4
	own := p.Servers()
	a := Alternative{Role: Assumption, Input: "the size of the data", Servers: own, Skipped: true}

	for bytes := realisticBytes; bytes >= max(leastGrowth*own[0].DataBytes, 1e6) && !isOneRunRepeated(p); bytes /= 2 {
		var settings []faults.KV
		for _, s := range slices.Backward(own) { // workloads that share a setting get the first one's value
			settings = faults.WithValues(settings, s.SettingsForData(bytes)...)
		}
		if settings == nil {
			break
		}

		larger := a.with(settings)
		q, err := plan.Make(larger.Servers, plan.Choices{})
		if err != nil || !q.LoadsQuickly() {
			continue
		}

		larger.Change, larger.Skipped = describeSizes(larger.Servers), false
		if p.Steady && !q.Steady {
			larger.Change += " that was just loaded"
		}
		return larger
	}
	return a
}

// describeSizes gives the size of the servers' data, which one setting can make differ between workloads.
func describeSizes(servers []describe.Server) string {
	bySize := func(a, b describe.Server) int { return cmp.Compare(a.DataBytes, b.DataBytes) }
	least, most := slices.MinFunc(servers, bySize), slices.MaxFunc(servers, bySize)
	sizes := []string{describe.FormatData(least.DataBytes), describe.FormatData(most.DataBytes)}
	return strings.Join(slices.Compact(sizes), " to ") + " of data"
}

// slowerFlushes returns the plan with another flush time that fits what is published about its disk.
func slowerFlushes(p plan.Plan) Alternative {
	a := like(p, Assumption, "the disk's flush time", "flushes of 2 ms")
	a = a.with(describe.Settings("disk.sync=2ms"))

	// Arms on other disks stay as they are, which no flag can say.
	for i, s := range p.Servers() {
		if !s.AssumesFlushTime() {
			a.Servers[i], a.Settings, a.Change = s, nil, "flushes of 2 ms on gp3"
		}
	}
	return a
}

func (a Alternative) with(settings []faults.KV) Alternative {
	a.Settings, a.Servers = settings, slices.Clone(a.Servers)
	for i, s := range a.Servers {
		a.Servers[i] = s.With(settings...)
	}
	return a
}
