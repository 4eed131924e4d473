package dbrun

import (
	"maps"
	"slices"

	"tornpage/checkers"
	"tornpage/experiments/internal/narrative"
	"tornpage/experiments/internal/pagehistory"
	"tornpage/experiments/scenario"
)

// narrativeSystem collects what the design and the workload add to the record and the statements of a run.
func (x *Run) narrativeSystem() narrative.System {
	s := narrative.System{Marks: x.markMeanings(), Roles: rolesOf(x.Topology.Dependencies), LossesAreKnown: true, Timeout: x.Settings.Timeout}
	if !x.Spec.OwnEngine() {
		s.FirstWriter, s.PageAt = scenario.WriterName, pagehistory.RelationFiles
		s.CommitsAreOperations = !x.Spec.Relational // the key-value table has no DDL
	}

	if d, ok := x.Driver.(interface{ Writes(*checkers.Op) bool }); ok {
		s.Writes = d.Writes
	}
	switch d := x.Driver.(type) {
	case interface{ Ledger() *checkers.Ledger }:
		s.Ledger = d.Ledger
	case interface{ Journal() *checkers.Ledger }:
		s.Ledger = d.Journal
	}
	return s
}

// markMeanings adds the design's marks to the one that every design with package compute has.
func (x *Run) markMeanings() narrative.MarkMeanings {
	all := narrative.MarkMeanings{"txn.deadlock": {Event: narrative.Waited, Source: "the detection of a deadlock"}}
	maps.Copy(all, x.Spec.Design.Marks)
	return all
}

// rolesOf merges the dependencies on servers of one role, such as several node groups.
func rolesOf(dependencies []scenario.Dependency) (roles []narrative.Role) {
	for _, d := range dependencies {
		i := slices.IndexFunc(roles, func(r narrative.Role) bool { return r.Name == d.Role })
		if i < 0 {
			i, roles = len(roles), append(roles, narrative.Role{Name: d.Role})
		}
		roles[i].Servers = append(roles[i].Servers, d.Nodes...)
		roles[i].Spares = roles[i].Spares || len(d.Nodes) > d.Copies
	}
	return roles
}
