package runner

import (
	"slices"
	"time"

	"tornpage/experiments/harness/run"
	"tornpage/experiments/harness/setting"
	"tornpage/experiments/scenario"
	"tornpage/faults"
)

// relaxedConfig replaces the tiny defaults under which growing tables would slow a healthy server down.
var relaxedConfig = []faults.KV{
	{Key: "pool.pages", Value: "2048"}, {Key: "heap.lines", Value: "0"}, {Key: "tree.items", Value: "0"}, {Key: "status.cache", Value: "65536"},
	{Key: "ndb.batch", Value: "256"}, {Key: "feedback.every", Value: "20ms"},
}

// withStress returns a plan with the defaults that follow from the setting stress. Unless
// the plan sets it, that is off for a long written plan. Generated and shrunk plans bound their operations.
func (s Scenario) withStress(p faults.Plan) faults.Plan {
	if !s.relational {
		return p
	}

	v := scenario.NewValues(p, nil)
	clients, isLong := setting.ReadClients(v), run.LengthOf(p) > time.Second
	if v.GivenParam("ops") {
		isLong = (isLong || len(p.Steps) == 0) && clients.Ops > setting.DefaultOps && !v.Given("pool.pages")
	}

	isRelaxed := !setting.ReadStress(v) || isLong && !v.GivenParam("only") && !v.GivenParam(setting.StressKey)

	if isRelaxed && !clients.Soak && !scenario.ReadWindow(v).Measure {
		p.Params = faults.WithValues(p.Params, faults.KV{Key: setting.StressKey, Value: "off"})
		isForeign := func(kv faults.KV) bool { return setting.Index(s.Settings(), kv.Key) < 0 }
		p.Config = faults.WithValues(slices.DeleteFunc(slices.Clone(relaxedConfig), isForeign), p.Config...)
	}
	return p
}
