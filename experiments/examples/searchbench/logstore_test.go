//go:build linux && (amd64 || arm64)

package searchbench

import (
	"context"
	"net/http"

	"tornpage/experiments/examples/internal/mistake"
	"tornpage/experiments/simtest/plaingo"
	"tornpage/faults/zoo"
)

func logstoreScenario() plaingo.Scenario {
	const url = "http://store:8080/"
	return plaingo.Scenario{
		Servers: []plaingo.Server{{Name: "store"}},
		Put: func(ctx context.Context, key, value string) error {
			_, err := callHTTP(ctx, http.MethodPut, url+key, value)
			return err
		},
		Get: func(ctx context.Context, key string) (string, error) {
			return callHTTP(ctx, http.MethodGet, url+key, "")
		},
		Delete: func(ctx context.Context, key string) error {
			_, err := callHTTP(ctx, http.MethodDelete, url+key, "")
			return err
		},
	}
}

var logstoreMistakes = []mistake.Mistake{
	{
		// The directory is not synced after a segment is created, so a power failure can remove the whole file.
		Name:   "unsynced-segment",
		Origin: "https://github.com/apache/kafka/pull/10405",
		Check:  "durable",
		Edits:  []zoo.Edit{{File: "store.go", Old: "\tnode.SyncDir()\n", New: ""}},
	},
	{
		// A failed append leaves a part of its record in the segment, and later records follow it.
		Name:   "partial-append",
		Origin: "https://github.com/HarperFast/rocksdb-js/issues/748",
		Check:  "durable",
		Edits:  []zoo.Edit{{File: "store.go", Old: "\t\tnode.Check(active.file.Truncate(active.size))\n", New: ""}},
	},
	{
		// The store goes on after a failed fsync, and acknowledges records that lie behind the dropped data.
		Name:   "survived-fsync-error",
		Origin: "https://github.com/cockroachdb/cockroach/pull/37102",
		Check:  "durable",
		Edits: []zoo.Edit{{File: "store.go", Old: `
	node.Check(active.file.Sync())
`, New: `
	if err := active.file.Sync(); err != nil {
		return err
	}
`}},
	},
	{
		// Recovery sorts the segments by name, and so replays segment 10 before segment 9.
		Name:   "text-order",
		Origin: "https://github.com/prometheus/prometheus/issues/6979",
		Check:  "durable",
		Edits:  []zoo.Edit{{File: "segment.go", Old: "a.number - b.number", New: "strings.Compare(a.name(), b.name())"}},
	},
	{
		// Recovery keeps the values of a leftover segment, although compaction has dropped their tombstones.
		Name:   "resurrected-key",
		Origin: "https://github.com/basho/bitcask/issues/82",
		Check:  "durable",
		Edits: []zoo.Edit{{File: "store.go", Old: `
	if segment.kind == baseSegment {
		clear(s.index)
	}
`, New: "\n"}},
	},
	{
		// Compaction points the index at its copy of a value, even if a client has written the key in the meantime.
		Name:   "compaction-race",
		Origin: string(zoo.DropRecheck),
		Check:  "linear",
		Race:   true,
		Edits:  []zoo.Edit{{File: "store.go", Old: "if hasChanged {", New: "if hasChanged && false {"}},
	},
}
