package quorum

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"tornpage/experiments/scenario"
	"tornpage/faults"
)

const (
	maxInstances = 16 // a writer and Aurora's 15 replicas
	// targetedInstances exist in every run with drawn faults. Those beyond cluster.instances are idle.
	targetedInstances = 3
)

// instanceAt is the process of a database instance, from 0.
func instanceAt(i int) string {
	if i == 0 {
		return scenario.WriterName
	}
	return scenario.WriterName + strconv.Itoa(i+1)
}

func instanceNames(count int) (names []string) {
	for i := range count {
		names = append(names, instanceAt(i))
	}
	return names
}

// readInstanceCount includes those of the first three instances that the order names, whatever count a hunt has drawn.
func readInstanceCount(v *scenario.Values) int {
	count := int(v.Config("cluster.instances", "database instances db, db2, db3 and so on: a writer and its replicas").
		Runtime().Unscaled().Int(targetedInstances, 1, maxInstances))

	for _, name := range splitOrder(readOrder(v)) {
		count = max(count, 1+slices.Index(instanceNames(targetedInstances), name))
	}
	return count
}

const orderKey = "cluster.order"

func readOrder(v *scenario.Values) string {
	return v.Config(orderKey, "order of promotion; db starts as the writer unless it is named, and other unnamed instances come last").
		Runtime().Text("ascending", "ascending, descending, or names such as db3+db2")
}

func splitOrder(text string) []string { return strings.Split(strings.ReplaceAll(text, ",", "+"), "+") }

// readInstances returns the instances in their order of promotion. The first is the first writer.
func readInstances(v *scenario.Values) ([]string, error) {
	names, text := instanceNames(readInstanceCount(v)), readOrder(v)

	switch text {
	case "ascending":
		return names, nil
	case "descending":
		slices.Reverse(names[1:])
		return names, nil
	}

	order := splitOrder(text)
	for i, name := range order {
		if !slices.Contains(names, name) || slices.Contains(order[:i], name) {
			err := fmt.Errorf("%q is no instance or is named twice; give ascending, descending, or names from db to %s, "+
				"or raise cluster.instances", name, instanceAt(max(len(names), targetedInstances)-1))
			return names, &faults.SettingError{Line: "config", Key: orderKey, Err: err}
		}
	}

	if !slices.Contains(order, names[0]) {
		order = slices.Insert(order, 0, names[0])
	}
	return append(order, slices.DeleteFunc(names, func(name string) bool { return slices.Contains(order, name) })...), nil
}

// targetInstances extends the faults to the instances beyond the first three.
func targetInstances(layout *scenario.Values, f *scenario.Faults) {
	writers := &f.Profile.Roles[slices.IndexFunc(f.Profile.Roles, func(r faults.Role) bool { return r.Leader })]
	writers.Hosts = writers.Hosts[:min(len(writers.Hosts), readInstanceCount(layout))]
	for i := targetedInstances; i < readInstanceCount(layout); i++ {
		f.Target(instanceAt(i))
		f.Markers = append(f.Markers, instanceAt(i))
		writers.Hosts = append(slices.Clip(writers.Hosts), instanceAt(i))
	}
}
