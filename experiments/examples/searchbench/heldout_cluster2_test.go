//go:build linux && (amd64 || arm64)

package searchbench

// Do not read this file or the folder heldout if you work on the search.

import (
	"tornpage/experiments/examples/internal/mistake"
	"tornpage/experiments/examples/searchbench/heldout/cluster2/api"
	"tornpage/experiments/simtest/plaingo"
	"tornpage/faults/zoo"
)

func cluster2Scenario() plaingo.Scenario {
	client := api.NewClient([]string{"s1", "s2"})
	return plaingo.Scenario{
		Servers: []plaingo.Server{
			{Name: "controller", Args: []string{"controller", "s1", "s2"}},
			{Name: "s1", Args: []string{"first-shard", "controller"}},
			{Name: "s2", Args: []string{"shard", "controller"}},
		},
		Put:    client.Put,
		Get:    client.Get,
		Delete: client.Delete,
	}
}

var cluster2Mistakes = []mistake.Mistake{
	{
		// The cleanup after a migration also runs if the slot has come back since, and deletes its rows.
		Name:   "1",
		Origin: "https://github.com/doyoubi/undermoon/issues/159",
		Check:  "linear",
		Edits:  []zoo.Edit{{File: "shard.go", Old: "if slot.epoch == request.Epoch {", New: "if slot.epoch >= request.Epoch {"}},
	},
	{
		// A delete during the copy does not reach the target, which brings the key back.
		Name:   "2",
		Origin: "https://github.com/mongodb/mongo/pull/1820",
		Check:  "linear",
		Edits:  []zoo.Edit{{File: "shard.go", Old: "if slot.changes != nil {", New: `if slot.changes != nil && request.Value != "" {`}},
	},
	{
		// The target applies the migrated changes each time that they arrive, also over the later writes of clients.
		Name:   "3",
		Origin: "https://github.com/doyoubi/undermoon/issues/162",
		Check:  "linear",
		Edits:  []zoo.Edit{{File: "shard.go", Old: "request.Epoch && !slot.isServing {", New: "request.Epoch {"}},
	},
	{
		// The controller takes an unanswered activation for a failed one and resumes the source, so both shards serve the slot.
		Name:   "4",
		Origin: "https://github.com/apache/kvrocks/issues/3147",
		Check:  "linear",
		Edits: []zoo.Edit{{File: "controller.go", Old: `
		deliver(activateMethod, target, step{Slot: m.Slot, Epoch: c.Epoch, Rows: m.Changes})
`, New: `
		_, err := activateMethod.Call(context.Background(), target, step{Slot: m.Slot, Epoch: c.Epoch, Rows: m.Changes})
		m.IsCommitted = err == nil
	}
	if m.IsCommitted {
`}},
	},
	{
		// The fence is only in memory, so a source that restarts serves the slot again.
		Name:   "5",
		Origin: "https://github.com/oxia-db/oxia/pull/87",
		Check:  "linear",
		Edits: []zoo.Edit{{
			File: "shard.go",
			Old:  "s.commit(record{Slot: request.Slot, Epoch: request.Epoch, IsServing: false})",
			New:  "s.apply(record{Slot: request.Slot, Epoch: request.Epoch, IsServing: false})",
		}},
	},
	{
		// A migration that fails while the source is unreachable leaves it fenced, so no shard serves the slot.
		Name:   "6",
		Origin: "https://github.com/vitessio/vitess/issues/17326",
		Check:  "progress",
		Edits: []zoo.Edit{{
			File: "controller.go",
			Old:  "deliver(resumeMethod, source, request)",
			New:  "resumeMethod.Call(context.Background(), source, request)",
		}},
	},
}
