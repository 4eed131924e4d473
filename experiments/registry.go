package experiments

import (
	"fmt"
	"slices"
	"strings"
	"sync"

	"tornpage/experiments/dbrun/runner"
	"tornpage/experiments/demo/torndemo"
	"tornpage/experiments/design/doublewrite"
	"tornpage/experiments/design/lake"
	"tornpage/experiments/design/lazy"
	"tornpage/experiments/design/local"
	"tornpage/experiments/design/mirrored"
	"tornpage/experiments/design/ndb"
	"tornpage/experiments/design/quorum"
	"tornpage/experiments/design/remote"
	"tornpage/experiments/design/streaming"
	"tornpage/experiments/scenario"
	"tornpage/experiments/scenario/misspelled"
	"tornpage/experiments/workload/bank"
	"tornpage/experiments/workload/ingest"
	"tornpage/experiments/workload/isolation"
	"tornpage/experiments/workload/mixed"
	"tornpage/experiments/workload/observed"
	"tornpage/experiments/workload/register"
	"tornpage/experiments/workload/sysbench"
	"tornpage/experiments/workload/tpcb"
	"tornpage/experiments/workload/tpcc"
	"tornpage/faults"
	"tornpage/internal/suggest"
	"tornpage/internal/sysmem"
)

// Designs lists the built-in storage designs, and then those added with Register.
func Designs() []scenario.Design { return append(newDesigns(), registered.designs...) }

// Workloads lists the built-in workloads, and then those added with Register.
func Workloads() []scenario.Workload { return append(newWorkloads(), registered.workloads...) }

func newDesigns() []scenario.Design {
	return append([]scenario.Design{
		local.Design(),
		remote.Design(),
		mirrored.Design(),
		streaming.Design(),
		quorum.Design(),
		quorum.Failover(),
		quorum.Restore(),
		lazy.Design(),
		doublewrite.Design(),
		lake.Design(),
		ndb.Design(),
	}, sqlDesigns()...)
}

func newWorkloads() []scenario.Workload {
	return slices.Concat([]scenario.Workload{
		register.Workload(),
		bank.Workload(),
		tpcb.Workload(),
		mixed.Workload(),
		isolation.Workload(),
		tpcc.Workload(),
		sysbench.Workload(),
		ingest.Workload(),
	}, sqlWorkloads(), []scenario.Workload{observed.Workload()})
}

// composeBuiltin is Compose with the exceptions that released scenarios have.
func composeBuiltin(d scenario.Design, w scenario.Workload) (Scenario, error) {
	name := d.Name + "/" + w.Name
	movingRows := []string{"btree.moved-right", "btree.split-completed", "btree.split-raced", "txn.rolled-back-to-savepoint"}
	switch name {
	case "remote/isolation":
		d = remote.WithoutReplica()
	case "local/bank":
		w.RequiredMarks = movingRows
	case "local/mixed":
		w.RequiredMarks = append(movingRows, "compute.table-dropped", "table.waited-for-key", "txn.deadlock", "txn.end-waited")
	case "restore/sqlgen": // other designs draw asynchronous commits under the workload sql
		w.Profile = w.Profile.With(faults.Profile{Config: []faults.Dim{faults.Vary("synchronous-commit", "off")}})
	case "failover/register":
		name = "quorum/failover"
	}
	return Catalog().Compose(name, d, w)
}

// Each list is built once.
var (
	builtinDesigns   = sync.OnceValue(newDesigns)
	builtinWorkloads = sync.OnceValue(newWorkloads)
)

func allDesigns() []scenario.Design {
	return append(slices.Clip(builtinDesigns()), registered.designs...)
}

func allWorkloads() []scenario.Workload {
	return append(slices.Clip(builtinWorkloads()), registered.workloads...)
}

// huntedWorkloads leaves out observed. It serves studies of a real server, and its checked runs are only crash trials.
func huntedWorkloads() []scenario.Workload {
	return slices.DeleteFunc(slices.Clone(allWorkloads()), func(w scenario.Workload) bool { return w.Name == observed.Name })
}

// Scenario is a storage design with a workload.
type Scenario = runner.Scenario

// Catalog returns the catalog of all designs and workloads.
func Catalog() *runner.Catalog { return catalog() }

var catalog func() *runner.Catalog

func init() { catalog = sync.OnceValue(newCatalog) } // an initializer cannot refer to Find, which uses it

func newCatalog() *runner.Catalog {
	c := &runner.Catalog{Settings: scenario.Universal(), Marks: MarkNames(), Find: Find, Memory: sysmem.Available,
		HasDesign: func(name string) bool { _, ok := findDesign(builtinDesigns(), name); return ok }, IsRegistered: isRegistered}
	for _, w := range allWorkloads() {
		c.Accept(w.Settings)
	}
	for _, d := range allDesigns() {
		c.AddDesign(d)
	}
	return c
}

// Scenarios lists every pair of a design and a workload that compose, the demo, and the
// complete scenarios added with Register. It leaves out the workload observed, which Find accepts.
func Scenarios() (all []Scenario) {
	for _, d := range allDesigns() {
		for _, w := range huntedWorkloads() {
			if sc, err := composeBuiltin(d, w); err == nil {
				all = append(all, sc)
			}
		}
	}
	return append(append(all, torndemo.Scenario(Catalog())), registered.scenarios...)
}

// WrappedScenarios lists the pairs of a design such as cache-quorum and a workload that
// compose. Scenarios has each wrapper only in front of its default design.
func WrappedScenarios() (all []Scenario) {
	for _, wrapper := range allDesigns() {
		for _, inner := range allDesigns() {
			if wrapper.Wrap == nil || inner.Wrap != nil || inner.Name == "local" {
				continue
			}
			d := wrapper.Wrap(inner)
			for _, w := range huntedWorkloads() {
				if sc, err := composeBuiltin(d, w); err == nil {
					all = append(all, sc)
				}
			}
		}
	}
	return all
}

// findDesign returns one of designs, or WRAPPER-DESIGN such as cache-quorum.
func findDesign(designs []scenario.Design, name string) (scenario.Design, bool) {
	index := func(name string) int {
		return slices.IndexFunc(designs, func(d scenario.Design) bool { return d.Name == name })
	}
	if i := index(name); i >= 0 {
		return designs[i], true
	}
	wrapper, inner, _ := strings.Cut(name, "-")
	if w, i := index(wrapper), index(inner); w >= 0 && i >= 0 && w != i && designs[w].Wrap != nil {
		return designs[w].Wrap(designs[i]), true
	}
	return scenario.Design{}, false
}

// Find returns the scenario named DESIGN/WORKLOAD, or one that was added with Register.
func Find(name string) (Scenario, error) {
	if sc, found, err := lookUp(name); found {
		return sc, err
	}
	designs, workloads := partNames()
	var tests []string
	for _, sc := range registered.scenarios {
		tests = append(tests, sc.Name)
	}
	for _, guess := range append(misspelled.Scenarios(name, designs, workloads), suggest.Closest(name, append(tests, torndemo.Name))) {
		if _, found, err := lookUp(guess); found && err == nil {
			return Scenario{}, fmt.Errorf("no scenario is named %.100q; did you mean %q?", name, guess)
		}
	}
	known := "designs: " + strings.Join(designs, ", ") + "\nworkloads: " + strings.Join(workloads, ", ")
	if len(tests) > 0 {
		known += "\nother scenarios: " + strings.Join(tests, ", ")
	}
	return Scenario{}, fmt.Errorf("no scenario is named %.100q; write DESIGN/WORKLOAD, such as local/register\n%s", name, known)
}

// lookUp is Find without suggestions. The error says why a design and a workload do not compose.
func lookUp(name string) (sc Scenario, found bool, err error) {
	if sc := registeredScenario(name); sc.Name != "" {
		return sc, true, nil
	}
	switch name = strings.ToLower(name); name {
	case torndemo.Name:
		return torndemo.Scenario(Catalog()), true, nil
	case "quorum/failover":
		name = "failover/register"
	}
	design, workload, _ := strings.Cut(name, "/")
	workloads := allWorkloads()
	w := slices.IndexFunc(workloads, func(w scenario.Workload) bool { return w.Name == workload })
	if d, ok := findDesign(allDesigns(), design); ok && w >= 0 {
		sc, err = composeBuiltin(d, workloads[w])
		return sc, true, err
	}
	return Scenario{}, false, nil
}

// partNames returns the names of all designs and of all workloads.
func partNames() (designs, workloads []string) {
	for _, d := range allDesigns() {
		designs = append(designs, d.Name)
	}
	for _, w := range allWorkloads() {
		workloads = append(workloads, w.Name)
	}
	return designs, workloads
}
