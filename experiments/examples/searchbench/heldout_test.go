//go:build linux && (amd64 || arm64)

package searchbench

// Do not read this file or the folder heldout if you work on the search.
// The mistakes have numbers for names, so that the benchmark's output does not describe them.

import (
	"context"
	"net/http"
	"strings"
	"time"

	"tornpage/experiments/examples/internal/mistake"
	"tornpage/experiments/examples/searchbench/heldout/cluster/api"
	"tornpage/experiments/examples/searchbench/internal/node"
	"tornpage/experiments/simtest/plaingo"
	"tornpage/faults/zoo"
)

func singleScenario() plaingo.Scenario {
	const url = "http://queue:8080/"
	var receivedID string // of this client's last message

	queue := plaingo.Queue{
		Ordered: true,
		Publish: func(ctx context.Context, message string) error {
			_, err := callHTTP(ctx, http.MethodPost, url+"publish", message)
			return err
		},
		Receive: func(ctx context.Context) (message string, err error) {
			reply, err := callHTTP(ctx, http.MethodPost, url+"receive", "")
			receivedID, message, _ = strings.Cut(reply, " ")
			return message, err
		},
		Ack: func(ctx context.Context, _ string) error {
			for {
				_, err := callHTTP(ctx, http.MethodPost, url+"ack/"+receivedID, "")
				if err == nil {
					return nil
				}
				select {
				case <-ctx.Done():
					return err
				case <-time.After(100 * time.Millisecond):
				}
			}
		},
	}
	return plaingo.Scenario{Servers: []plaingo.Server{{Name: "queue"}}, Contracts: []plaingo.Contract{queue}}
}

var singleMistakes = []mistake.Mistake{
	{
		// A checkpoint leaves out the leased messages, so a restart loses those that no consumer has got.
		Name:   "1",
		Origin: "https://github.com/Azure/iotedge/pull/4356",
		Check:  "queue",
		Edits: []zoo.Edit{{File: "server.go", Old: `
		records = append(records, record{Kind: publishRecord, ID: m.id, Body: m.body})
`, New: `
		if time.Now().Before(m.leasedUntil) {
			continue
		}
		records = append(records, record{Kind: publishRecord, ID: m.id, Body: m.body})
`}},
	},
	{
		// After a restart the IDs continue from the remaining messages, so a repeated confirmation removes a new message.
		Name:   "2",
		Origin: "https://github.com/rabbitmq/rabbitmq-server/pull/4304",
		Check:  "queue",
		Edits: []zoo.Edit{{File: "server.go", Old: `
		q.lastID = max(q.lastID, r.ID)
`, New: `
	}
	for _, m := range q.messages {
		q.lastID = m.id
`}},
	},
	{
		// The durable position stays beyond the end of the shortened journal, so commits skip their fsync.
		Name:   "3",
		Origin: "https://github.com/serenedb/serenedb/pull/898",
		Check:  "queue",
		Edits:  []zoo.Edit{{File: "server.go", Old: "q.synced = len(records)", New: "q.synced = max(q.synced, len(records))"}},
	},
	{
		// Recovery appends to the old journal, so the next recovery stops at its torn record and misses all later ones.
		Name:   "4",
		Origin: "https://github.com/pmcfadin/cqlite/issues/1390",
		Check:  "queue",
		Edits: []zoo.Edit{
			{File: "server.go", Old: `
	q.checkpoint()
	return q
`, New: `
	q.journal.Reopen()
	return q
`},
			{File: "../../internal/node/journal.go", Old: `
// Append adds`, New: `
func (j *Journal[Record]) Reopen() {
	var err error
	j.file, err = os.OpenFile(journalFile, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o644)
	Check(err)
	j.Sync()
	SyncDir()
	j.length = len(j.Read())
}

// Append adds`},
		},
	},
	{
		// The temporary file of an interrupted checkpoint keeps the server from starting.
		Name:   "5",
		Origin: "https://github.com/scylladb/scylladb/issues/802",
		Check:  "progress",
		Edits:  []zoo.Edit{{File: "../../internal/node/file.go", Old: "os.O_TRUNC", New: "os.O_EXCL"}},
	},
	{
		// A checkpoint is renamed into place before its data is durable.
		Name:   "6",
		Origin: "https://github.com/influxdata/influxdb/issues/27624",
		Check:  "queue",
		Edits:  []zoo.Edit{{File: "../../internal/node/file.go", Old: "\tCheck(file.Sync())\n", New: ""}},
	},
}

func clusterScenario() plaingo.Scenario {
	coordinator := &node.Peer{Host: "coordinator", Timeout: 2 * time.Second}
	execute := func(ctx context.Context, statements []plaingo.Statement) ([]string, error) {
		var request []api.Statement
		for _, s := range statements {
			request = append(request, api.Statement(s))
		}

		result, err := api.Execute.Call(ctx, coordinator, request)
		if err == nil && !result.Committed {
			err = plaingo.ErrAborted
		}
		return result.Reads, err
	}

	return plaingo.Scenario{
		Servers: []plaingo.Server{
			{Name: "coordinator", Args: []string{"coordinator", "s1", "s2"}},
			{Name: "s1", Args: []string{"shard", "coordinator"}},
			{Name: "s2", Args: []string{"shard", "coordinator"}},
		},
		Contracts: []plaingo.Contract{plaingo.Transactions{Execute: execute, RealTime: true}},
	}
}

var clusterMistakes = []mistake.Mistake{
	{
		// A shard recovers its prepared transactions without their locks.
		Name:   "1",
		Origin: "https://github.com/CUBRID/cubrid/pull/7554",
		Check:  "isolation",
		Edits: []zoo.Edit{{File: "shard.go", Old: `
	s.checkpoint()
	return s
`, New: `
	clear(s.locked)
	s.checkpoint()
	return s
`}},
	},
	{
		// The coordinator presumes that a transaction has aborted while it is still preparing other shards.
		Name:   "2",
		Origin: "https://github.com/citusdata/citus/issues/1030",
		Check:  "isolation",
		Edits: []zoo.Edit{{File: "coordinator.go", Old: `
	case c.running[id]:
		return undecided, nil
`, New: "\n"}},
	},
	{
		// Transaction IDs start again after a restart, and collide with those that are still prepared or remembered.
		Name:   "3",
		Origin: "https://github.com/vitessio/vitess/pull/2320",
		Check:  "progress",
		Edits:  []zoo.Edit{{File: "coordinator.go", Old: "r.Boot + 1", New: "r.Boot"}},
	},
	{
		// The commit record is not synced before the shards learn of the decision.
		Name:   "4",
		Origin: string(zoo.DropSync),
		Check:  "isolation",
		Edits:  []zoo.Edit{{File: "coordinator.go", Old: "\tc.journal.Sync()\n", New: ""}},
	},
	{
		// The coordinator forgets a commit that a shard has not confirmed, and later tells that shard to abort.
		Name:   "5",
		Origin: "https://github.com/MartinKalema/horizontal-scaling-convex/issues/101",
		Check:  "isolation",
		Edits:  []zoo.Edit{{File: "coordinator.go", Old: "if allConfirmed {", New: "if allConfirmed || true {"}},
	},
	{
		// A shard takes the locks after one wakeup, without checking that they are free.
		Name:   "6",
		Origin: string(zoo.DropRecheck),
		Check:  "isolation",
		Edits: []zoo.Edit{{File: "shard.go", Old: `
		s.mu.Lock()
	}
	defer s.mu.Unlock()
`, New: `
		s.mu.Lock()
		break
	}
	defer s.mu.Unlock()
`}},
	},
}
