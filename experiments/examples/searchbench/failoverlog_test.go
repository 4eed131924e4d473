//go:build linux && (amd64 || arm64)

package searchbench

import (
	"tornpage/experiments/examples/internal/mistake"
	"tornpage/experiments/examples/searchbench/failoverlog/api"
	"tornpage/experiments/simtest/plaingo"
	"tornpage/faults/zoo"
)

func failoverlogScenario() plaingo.Scenario {
	client := api.NewClient([]string{"r1", "r2"})
	return plaingo.Scenario{
		Servers: []plaingo.Server{
			{Name: "r1", Args: []string{"replica", "r1", "r2", "monitor"}},
			{Name: "r2", Args: []string{"replica", "r2", "r1", "monitor"}},
			{Name: "monitor", Args: []string{"monitor", "r1"}},
		},
		Contracts: []plaingo.Contract{plaingo.Log{Append: client.Append, Read: client.Read}},
	}
}

var failoverlogMistakes = []mistake.Mistake{
	{
		// The primary answers reads alone, also after the monitor has promoted the standby.
		Name:   "unconfirmed-read",
		Origin: "https://github.com/yugabyte/yugabyte-db/issues/16",
		Check:  "log",
		Edits: []zoo.Edit{{File: "replica.go", Old: `
	if r.hasStandby {
		err = r.sendFrom(len(r.entries))
	}
`, New: "\n"}},
	},
	{
		// A replica accepts batches from a deposed primary.
		Name:   "unfenced-primary",
		Origin: string(zoo.DropEpoch),
		Check:  "log",
		Edits:  []zoo.Edit{{File: "replica.go", Old: "if b.Epoch < r.epoch {", New: "if b.Epoch < r.epoch && false {"}},
	},
	{
		// The monitor accepts a delayed request, which gives a deposed primary its role back.
		Name:   "stale-view-change",
		Origin: string(zoo.DropEpoch),
		Check:  "log",
		Edits:  []zoo.Edit{{File: "monitor.go", Old: "if request.Epoch != m.view.Epoch {", New: "if request.Epoch != m.view.Epoch && false {"}},
	},
	{
		// A replica becomes the standby without the entries that came during its copy, and can be promoted in that state.
		Name:   "incomplete-standby",
		Origin: string(zoo.NegateCondition),
		Check:  "log",
		Edits:  []zoo.Edit{{File: "replica.go", Old: "if len(r.entries) > len(full.Entries) {", New: "if !(len(r.entries) > len(full.Entries)) {"}},
	},
	{
		// A former primary rejoins by the length of its log, and keeps entries that it had never replicated.
		Name:   "divergent-tail",
		Origin: "https://github.com/reddb-io/reddb/issues/840",
		Check:  "log",
		Edits: []zoo.Edit{{File: "replica.go", Old: `
	case b.IsFullCopy:
`, New: `
	case b.IsFullCopy && len(b.Entries) >= len(r.entries):
		r.store(b.Entries[len(r.entries):])
	case b.IsFullCopy:
`}},
	},
	{
		// Calls have no deadline once they are connected, so a replica keeps waiting for a server that has lost power.
		Name:   "no-call-timeout",
		Origin: "https://github.com/memgraph/memgraph/pull/3942",
		Check:  "progress",
		Edits: []zoo.Edit{{File: "../internal/node/rpc.go", Old: `
	deadline, _ := ctx.Deadline()
	Check(conn.SetDeadline(deadline))
`, New: "\n"}},
	},
}
