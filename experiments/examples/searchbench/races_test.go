//go:build linux && (amd64 || arm64)

package searchbench

import (
	"tornpage/experiments/examples/internal/mistake"
	"tornpage/experiments/simtest/plaingo"
	"tornpage/faults/zoo"
)

// putGetScenario is for the stores that have the API of logstore without deletes.
func putGetScenario() plaingo.Scenario {
	scenario := logstoreScenario()
	scenario.Delete = nil
	return scenario
}

var clearBeforePublish = zoo.Edit{File: "store.go", Old: `
	s.publish(flushed)
	s.clearMemtable()
`, New: `
	s.clearMemtable()
	s.publish(flushed)
`}

var lsmstoreMistakes = []mistake.Mistake{
	{
		// A flush clears the memtable before it publishes the new table, so a read between the two finds an older value.
		Name:   "read-during-flush",
		Origin: mistake.OwnCase,
		Check:  "linear",
		Race:   true,
		Edits:  []zoo.Edit{clearBeforePublish},
	},
	{
		// The same, with a memtable that only a plan of more than a hundred writes fills.
		Name:   "read-during-late-flush",
		Origin: mistake.OwnCase,
		Check:  "linear",
		Race:   true,
		Edits:  []zoo.Edit{clearBeforePublish, {File: "store.go", Old: "writesPerFlush = 32", New: "writesPerFlush = 128"}},
	},
}

var blobstoreMistakes = []mistake.Mistake{
	{
		// Two writes of a key share a temporary file, so a write can publish an empty file or a mix of both values.
		Name:   "shared-temp-file",
		Origin: mistake.OwnCase,
		Check:  "dirty",
		Race:   true,
		Edits:  []zoo.Edit{{File: "main.go", Old: `fmt.Sprint("upload-", s.uploads.Add(1))`, New: `blobFile(key) + ".tmp"`}},
	},
}
