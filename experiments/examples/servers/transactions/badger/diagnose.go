package main

import (
	"encoding/binary"
	"os"
	"slices"
	"sync"

	"github.com/dgraph-io/badger/v4"
	"github.com/dgraph-io/badger/v4/pb"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/protoadapt"

	"tornpage/experiments/examples/servers/transactions/api"
)

// diagnoser recognizes Badger's known bugs. They look like any other lost write to a client, so the server
// answers with the diagnosis in place of the value. The test can then excuse them, and no other loss.
type diagnoser struct {
	db       *badger.DB
	syncMode string

	mu            sync.Mutex
	tables        []uint64 // when the manifest was last read
	hasLostTables bool
	hasRead       bool
}

// explain returns the value of a read, or the known bug that has affected it.
func (d *diagnoser) explain(value []byte, found bool) string {
	switch {
	case d.lostTables():
		return "a compaction has deleted its input without output"
	case found && len(value) == 0: // no client writes an empty value
		return "a key lacks its value with -sync=" + d.syncMode
	}
	return string(value)
}

// lostTables reports whether a compaction has lost tables. It reads the manifest only when the tables have changed.
func (d *diagnoser) lostTables() bool {
	d.mu.Lock()
	defer d.mu.Unlock()

	var tables []uint64
	for _, table := range d.db.Tables() {
		tables = append(tables, table.ID)
	}
	if !d.hasRead || !slices.Equal(tables, d.tables) {
		manifest, err := os.ReadFile(badger.ManifestFilename)
		api.Must(err)
		d.tables, d.hasRead, d.hasLostTables = tables, true, deletesWithoutOutput(manifest)
	}
	return d.hasLostTables
}

// deletesWithoutOutput reports whether a manifest has a compaction that created no table. No client deletes a key, so each must have output.
func deletesWithoutOutput(manifest []byte) bool {
	// The file and each of its records have a header of 8 bytes. That of a record begins with its length.
	const header = 8
	for rest := manifest[header:]; len(rest) >= header; {
		end := header + int(binary.BigEndian.Uint32(rest))
		var set pb.ManifestChangeSet
		if end > len(rest) || proto.Unmarshal(rest[header:end], protoadapt.MessageV2Of(&set)) != nil {
			break
		}

		creates := func(c *pb.ManifestChange) bool { return c.Op == pb.ManifestChange_CREATE }
		if len(set.Changes) > 0 && !slices.ContainsFunc(set.Changes, creates) {
			return true
		}
		rest = rest[end:]
	}
	return false
}
