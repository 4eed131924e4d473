package alternatives

import (
	"slices"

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
	for i := range own { // more data needs another factor
		own[i].Scale = 0
	}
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

		var sizes []float64 // one setting can give the workloads different ones
		for _, s := range larger.Servers {
			sizes = append(sizes, s.DataBytes)
		}
		larger.Change, larger.Skipped = describe.FormatRange(sizes, describe.FormatData)+" of data", false
		if p.Steady && !q.Steady {
			larger.Change += " that was just loaded"
		}
		return larger
	}
	return a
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
