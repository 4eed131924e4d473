package dbrun

import (
	"maps"
	"slices"
	"strings"

	"tornpage/checkers"
	"tornpage/engine/standby"
	"tornpage/experiments/harness/narrative"
	"tornpage/experiments/harness/pagehistory"
	"tornpage/experiments/scenario"
)

// narrativeSystem collects what the design and the workload add to the record and the statements of a run.
func (x *Run) narrativeSystem() narrative.System {
	s := narrative.System{Marks: x.markMeanings(), Roles: rolesOf(x.Topology.Dependencies), LossesAreKnown: true, Shorten: shortenError, Timeout: x.Settings.Timeout}
	s.Describe = x.describeMessage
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

// shortenError leaves out of an error of the engine the layers that have wrapped it, what they repeat, and its advice, which no rerun has tested.
func shortenError(text string) string {
	text = strings.Replace(strings.Join(strings.Fields(text), " "), standby.OtherAdvice, "", 1)
	text, _, _ = strings.Cut(text, "; ")

	var parts []string
	for part := range strings.SplitSeq(text, ": ") {
		// The file rel-16384 holds what other layers call "rel 16384".
		isRepeated := func(earlier string) bool {
			return strings.HasPrefix(strings.ReplaceAll(part, "rel-", "rel "), strings.ReplaceAll(earlier, "rel-", "rel "))
		}
		parts = slices.DeleteFunc(parts, isRepeated)
		if !slices.Contains([]string{"does not open", "local", "remote", "follower", "page host"}, part) {
			parts = append(parts, part)
		}
	}
	return strings.Join(parts, ": ")
}

// serverActions says what the engine's marks mean on any design, as narrative.Acted describes.
var serverActions = map[string]string{
	"local.disk-full":               "began to refuse writes: a disk was full",
	"local.space-returned":          "accepted writes again",
	"checkpoint.failed":             "failed a checkpoint: an fsync failed",
	"standby.log-gone":              "turned its standby away: the WAL that it needed was removed",
	"standby.refused":               "turned its standby away: it did not find the standby's position in its WAL",
	"commit.unconfirmed":            "committed without its standby: the wait was cancelled",
	"volume.copied":                 "got rebuilt from another copy of the volume",
	"volume.degraded":               "continued in one zone: it recorded the other as stale, which cannot take over",
	"volume.rejoined":               "used both zones again",
	"quorum.member-suspected":       "began to replace a segment: its storage node did not answer",
	"quorum.member-returned":        "kept a segment: its storage node answered again",
	"quorum.member-replaced":        "replaced a segment with one on another node",
	"quorum.segment-filled":         "rebuilt a segment from its peers",
	"controller.shard-moved":        "decided to move a shard to another pageserver",
	"controller.membership-changed": "decided to replace a safekeeper",
	"ndb.copy-done":                 "copied rows to rejoin the cluster",
}

// serverLosses has the marks at which a server gives up data.
var serverLosses = map[string]string{
	"page.zeroed":                "replaced a damaged page with zeros: its rows are lost",
	"standby.anew":               "discarded its data: it could not follow the writer",
	"standby.cleared":            "discarded its data: it had lost a disk",
	"safekeeper.journal-damaged": "discarded its WAL: its journal was damaged",
}

// markMeanings adds the design's marks to the one that every design with package compute has.
func (x *Run) markMeanings() narrative.MarkMeanings {
	all := narrative.MarkMeanings{"txn.deadlock": {Event: narrative.Waited, Source: "the detection of a deadlock"}}
	for mark, source := range serverActions {
		all[mark] = narrative.MarkMeaning{Event: narrative.Acted, Source: source}
	}
	for mark, source := range serverLosses {
		all[mark] = narrative.MarkMeaning{Event: narrative.Discarded, Source: source}
	}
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
		roles[i].Unused = append(roles[i].Unused, d.Unused...)
		roles[i].Spares = roles[i].Spares || len(d.Nodes) > d.Copies
	}
	return roles
}
