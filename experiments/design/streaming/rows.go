package streaming

import (
	"strings"

	"tornpage/experiments/scenario"
	"tornpage/faults"
)

// What the cells of PostgreSQL's rows need in order to break. Each was measured on a real server, unless it says otherwise.
const (
	needsCancel   = "With one failure, only if a commit's wait for the standby is cancelled. PostgreSQL then acknowledges it with a warning. If its session is terminated instead, a retry can find the row and succeed without one, which is not modelled."
	needsPower    = "Only if a wait for the standby is cancelled, or if the standby loses power too. The real server was not tested with power failures."
	needsFailover = "Only across a failover."
	needsRewind   = "Only just after the standby has crashed, or if a commit's wait for it is cancelled."
	longFork      = "The primary can show commits in another order than the standby (a long fork), without any fault."
	soleCopy      = "Under tornpage's simulated operator, a promoted standby commits alone until the old writer follows it, so the loss of its disk before then loses commits. " +
		"PostgreSQL's would inherit synchronous_standby_names, and wait."
	isStricter = "PostgreSQL is weaker, as the rows without streaming.like=strict show."
)

// withTableRows adds the rows of "tornpage guarantees": PostgreSQL's for each level of synchronous_commit, and the strict design's.
func withTableRows(d scenario.Design) scenario.Design {
	const (
		promoted = " standby.promote=on"
		strict   = likeKey + "=" + likeStrict
		durable  = scenario.DurableAfterFailover | scenario.DurableAfterDiskLoss
	)
	type notes = []scenario.CellNote

	d.ModelledOn = map[string]string{}
	add := func(system, settings string, cells notes) {
		var variant []faults.KV
		for word := range strings.FieldsSeq(settings) {
			key, value, _ := strings.Cut(word, "=")
			variant = append(variant, faults.KV{Key: key, Value: value})
		}
		if variant != nil {
			d.Variants = append(d.Variants, variant)
		}

		name := d.Name + " " + settings
		d.ModelledOn[strings.TrimSpace(name)] = system
		for _, note := range cells {
			note.Row = name
			d.CellNotes = append(d.CellNotes, note)
		}
	}

	alone := scenario.CellNote{Guarantees: scenario.DurableAfterDiskLoss, Text: soleCopy}
	fork := scenario.CellNote{Guarantees: scenario.ConsistentPrefix, Text: longFork}
	failover := scenario.CellNote{Guarantees: scenario.Linearizable, Text: needsFailover}
	cancel := scenario.CellNote{Guarantees: durable, Text: needsCancel}
	addLevel := func(level scenario.CommitLevel, cells ...scenario.CellNote) {
		add("PostgreSQL, synchronous_commit = "+string(level), "synchronous-commit="+string(level)+promoted, append(cells, fork))
	}

	add("PostgreSQL, with a synchronous standby", "", notes{failover, cancel, alone, fork})
	add("PostgreSQL's default", "standby.sync=off"+promoted, notes{failover, fork})
	addLevel(scenario.CommitAsync)
	addLevel(scenario.CommitLocal, failover)
	addLevel(scenario.CommitWritten, failover, scenario.CellNote{Guarantees: durable, Text: needsPower}, alone)
	addLevel(scenario.CommitFlushed, failover, cancel, alone)
	addLevel(scenario.CommitApplied, failover, cancel, scenario.CellNote{Guarantees: scenario.ReadYourWrites, Text: needsRewind})

	const alwaysWeaker = scenario.ConsistentPrefix | scenario.MonotonicReplicas
	const weaker = alwaysWeaker | durable | scenario.Linearizable
	add(scenario.OwnVariant, strict, notes{{Guarantees: weaker, Text: isStricter}, alone})
	add(scenario.OwnVariant, strict+" synchronous-commit=remote_apply", notes{{Guarantees: weaker | scenario.ReadYourWrites, Text: isStricter}})
	add(scenario.OwnVariant, strict+" standby.sync=off"+promoted, notes{{Guarantees: alwaysWeaker, Text: isStricter}})
	return d
}
