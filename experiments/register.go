package experiments

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"

	"tornpage/experiments/scenario"
)

// registered holds what Register has added to the built-in lists.
var registered struct {
	designs   []scenario.Design
	workloads []scenario.Workload
	scenarios []Scenario
}

// partName is what the name of a design or a workload must look like.
var partName = regexp.MustCompile(`^[a-z][a-z0-9_-]*$`)

// Register makes designs, workloads and complete scenarios known to Find, and so to
// everything that takes a scenario's name or a plan. Each design is paired with every
// workload that it supports. If a name is invalid or taken, nothing is added.
//
// Call Register at the start of main: it is not safe while other goroutines use this
// package. Programs that call cli.Main need not call it.
func Register(designs []scenario.Design, workloads []scenario.Workload, scenarios ...Scenario) error {
	takenDesigns, takenWorkloads := partNames()
	takenDesigns, takenWorkloads = append(takenDesigns, "demo"), append(takenWorkloads, "failover") // see Find
	for _, d := range designs {
		if _, ok := findDesign(allDesigns(), d.Name); ok {
			takenDesigns = append(takenDesigns, d.Name)
		}
		if err := claimName("design", d.Name, &takenDesigns); err != nil {
			return err
		} else if d.Build == nil {
			return fmt.Errorf("design %s has no Build function", d.Name)
		}
	}
	for _, w := range workloads {
		if err := claimName("workload", w.Name, &takenWorkloads); err != nil {
			return err
		} else if w.New == nil {
			return fmt.Errorf("workload %s has no New function", w.Name)
		}
	}
	for i, sc := range scenarios {
		design, workload, _ := strings.Cut(strings.ToLower(sc.Name), "/")
		_, unknown := Find(sc.Name)
		if sc.Name == "" || unknown == nil || indexScenario(scenarios[:i], sc.Name) >= 0 ||
			slices.Contains(takenDesigns, design) && slices.Contains(takenWorkloads, workload) {
			return fmt.Errorf("scenario name %q is empty or already taken; give it another name", sc.Name)
		}
	}
	for _, d := range designs {
		registered.designs = append(registered.designs, withOwnDescription(d))
	}
	registered.workloads = append(registered.workloads, workloads...)
	registered.scenarios = append(registered.scenarios, scenarios...)
	catalog = sync.OnceValue(newCatalog)
	return nil
}

// withOwnDescription removes what a copy of another design still says about the original.
func withOwnDescription(d scenario.Design) scenario.Design {
	for _, original := range builtinDesigns() {
		if d.About == original.About {
			d.About = "the design " + d.Name + ", which this program adds"
		}
		if d.RealSystem == original.RealSystem {
			d.RealSystem = ""
		}
	}
	return d
}

// claimName checks the name of a design or a workload, and adds it to taken.
func claimName(kind, name string, taken *[]string) error {
	switch {
	case !partName.MatchString(name):
		return fmt.Errorf("%s name %q must start with a letter, and contain only lower-case letters, digits, - and _", kind, name)
	case slices.Contains(*taken, name):
		return fmt.Errorf("%s name %q is already taken; set its Name to another", kind, name)
	}
	*taken = append(*taken, name)
	return nil
}

func indexScenario(all []Scenario, name string) int {
	return slices.IndexFunc(all, func(sc Scenario) bool { return strings.EqualFold(sc.Name, name) })
}

// registeredScenario returns the complete scenario that was registered under name.
// Otherwise it returns the empty Scenario, which has the settings of all designs and workloads.
func registeredScenario(name string) Scenario {
	if i := indexScenario(registered.scenarios, name); i >= 0 {
		return registered.scenarios[i]
	}
	return Catalog().Empty()
}

// isRegistered reports whether any part of a scenario comes from Register.
func isRegistered(sc Scenario) bool {
	_, builtin := findDesign(builtinDesigns(), sc.Design().Name)
	return indexScenario(registered.scenarios, sc.Name) >= 0 || len(registered.designs) > 0 && !builtin ||
		slices.ContainsFunc(registered.workloads, func(w scenario.Workload) bool { return w.Name == sc.Workload().Name })
}
