package experiments

import "slices"

// IsSampled reports whether sc is one of SampleScenarios.
func IsSampled(sc Scenario) bool {
	return slices.ContainsFunc(SampleScenarios(), func(s Scenario) bool { return s.Name == sc.Name })
}

// SampleScenarios pairs designs with workloads in rotation, so that a test can
// cover each of them without running every combination.
func SampleScenarios() (sample []Scenario) {
	designs, workloads := Designs(), huntedWorkloads()
	for i := range max(len(designs), len(workloads)) {
		for shift := range workloads { // the first workload that the design supports
			if sc, err := composeBuiltin(designs[i%len(designs)], workloads[(i+shift)%len(workloads)]); err == nil {
				sample = append(sample, sc)
				break
			}
		}
	}
	return sample
}
