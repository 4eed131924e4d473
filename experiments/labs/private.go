package labs

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"tornpage/experiments/labs/internal/suite"
	"tornpage/faults"
)

// CheckPrivateTests reports whether dir is a valid value of Options.PrivateTests for a lab.
func CheckPrivateTests(lab Lab, dir string) error {
	_, err := readPrivateTests(lab, dir)
	return err
}

// readPrivateTests returns the plans in dir by the name of their part. dir may be "".
// Every file that is not hidden must be a plan of the lab, so that none is skipped unnoticed.
func readPrivateTests(lab Lab, dir string) (map[string][]suite.PrivatePlan, error) {
	if dir == "" {
		return nil, nil
	}
	if lab.FailurePlan != "" {
		return nil, fmt.Errorf("lab %s has no code to run private tests on", lab.Name)
	}
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	var parts []string
	for _, part := range lab.Parts {
		if !part.IsBudget() {
			parts = append(parts, part.Name)
		}
	}
	plans := map[string][]suite.PrivatePlan{}
	for _, entry := range entries {
		name, file := entry.Name(), filepath.Join(dir, entry.Name())
		if strings.HasPrefix(name, ".") {
			continue
		}
		part, _, _ := strings.Cut(strings.TrimSuffix(name, ".plan"), "-")
		if !strings.HasSuffix(name, ".plan") || !slices.Contains(parts, part) {
			return nil, fmt.Errorf("%s: want the name PART.plan or PART-LABEL.plan, where PART is one of %s", file, strings.Join(parts, ", "))
		}
		text, err := os.ReadFile(file)
		if err != nil {
			return nil, err
		}
		plan, err := faults.Parse(file, string(text))
		if err != nil {
			return nil, err
		}
		if plan.Scenario != lab.ScenarioName() {
			return nil, fmt.Errorf("%s: the scenario is %s; want %s", file, plan.Scenario, lab.ScenarioName())
		}
		plans[part] = append(plans[part], suite.PrivatePlan{File: file, Text: text})
	}
	if len(plans) == 0 {
		return nil, fmt.Errorf("%s holds no plans", dir)
	}
	return plans, nil
}
