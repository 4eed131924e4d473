package main

import (
	"bytes"
	"errors"
	"io/fs"
	"log"
	"maps"
	"os"
	"slices"

	"tornpage/experiments/examples/searchbench/internal/node"
)

const tableFile = "table"

// row is a record of the journal or the table. In the journal, an empty Value is a deletion.
type row struct{ Key, Value string }

// table is an immutable file of rows, with an index in memory.
type table struct {
	file  *os.File
	index map[string]extent
}

type extent struct{ offset, size int }

// mergeTable durably replaces the table file with one that also has these changes.
// The previous table stays readable until it is closed.
func mergeTable(changes map[string]string) *table {
	old, err := os.ReadFile(tableFile)
	if !errors.Is(err, fs.ErrNotExist) {
		node.Check(err)
	}

	values := map[string]string{}
	for line := range bytes.Lines(old) {
		r := decodeRow(line)
		values[r.Key] = r.Value
	}
	maps.Copy(values, changes)
	maps.DeleteFunc(values, func(_, value string) bool { return value == "" })

	var data []byte
	index := map[string]extent{}
	for _, key := range slices.Sorted(maps.Keys(values)) {
		line := node.EncodeRecord(row{Key: key, Value: values[key]})
		index[key] = extent{offset: len(data), size: len(line)}
		data = append(data, line...)
	}
	return &table{file: node.ReplaceFile(tableFile, data), index: index}
}

func (t *table) read(key string) string {
	e, ok := t.index[key]
	if !ok {
		return ""
	}

	line := make([]byte, e.size)
	_, err := t.file.ReadAt(line, int64(e.offset))
	node.Check(err)
	return decodeRow(line).Value
}

func decodeRow(line []byte) row {
	r, ok := node.DecodeRecord[row](line)
	if !ok {
		log.Fatal("the table is damaged")
	}
	return r
}
