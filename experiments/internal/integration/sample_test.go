package integration_test

import (
	"slices"
	"sync"

	"tornpage/experiments"
	"tornpage/experiments/scenario"
	"tornpage/experiments/workload/observed"
)

// isSampled reports whether sc is one of sampleScenarios.
func isSampled(sc experiments.Scenario) bool {
	return slices.ContainsFunc(sampleScenarios(), func(s experiments.Scenario) bool { return s.Name == sc.Name })
}

// sampleScenarios pairs designs with workloads in rotation, so that a test can
// cover each of them without running every combination.
var sampleScenarios = sync.OnceValue(func() (sample []experiments.Scenario) {
	designs := experiments.Designs()
	workloads := slices.DeleteFunc(experiments.Workloads(), func(w scenario.Workload) bool { return w.Name == observed.Name })

	for i := range max(len(designs), len(workloads)) {
		for shift := range workloads { // the first workload that the design supports
			name := designs[i%len(designs)].Name + "/" + workloads[(i+shift)%len(workloads)].Name
			if sc, err := experiments.Find(name); err == nil {
				sample = append(sample, sc)
				break
			}
		}
	}
	return sample
})
