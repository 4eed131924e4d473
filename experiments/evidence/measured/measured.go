// Package measured holds what was measured on a real PostgreSQL 15.18: the CSV
// files in data, with data/README.md on how each was made. They are test data:
// nothing in them was computed by this project.
//
// This package is not supported API and may change in any release.
package measured

import (
	"embed"
	"encoding/csv"
	"fmt"
	"strconv"
)

//go:embed data/*.csv
var files embed.FS

// RigResults is data/rig.jsonl: what experiments/evidence/rig printed, one run on each line.
//
//go:embed data/rig.jsonl
var RigResults string

// RigBlindResults is data/rig-blind.jsonl, whose cases were predicted before they were measured.
//
//go:embed data/rig-blind.jsonl
var RigBlindResults string

// The files.
const (
	WALVolume      = "postgres-fpw.csv"
	WALCurve       = "postgres-fpw-curve.csv"
	WALRmgr        = "postgres-fpw-rmgr.csv"
	WALRecords     = "postgres-wal-records.csv"
	TornPage       = "postgres-tornpage.csv"
	Recovery       = "postgres-recovery.csv"
	RecoveryAgain  = "postgres-recovery-again.csv" // some of its cases, each several times
	GroupCommit    = "postgres-commit-latency.csv"
	OLTPWAL        = "postgres-oltp-wal.csv"
	WALDevice      = "postgres-wal-device.csv"
	CompressionCPU = "postgres-compression-cpu.csv"
	CPUTime        = "postgres-cpu.csv"
	CPUWaits       = "postgres-cpu-waits.csv"
	ImageCPU       = "postgres-image-cpu.csv"
	WALInsertCPU   = "postgres-wal-insert-cpu.csv"
	WALWriteCPU    = "wal-write-cpu.csv"
	RealDisk       = "postgres-real-disk.csv"
	RealDiskBlind  = "postgres-real-disk-blind.csv" // on another machine, and predicted first
	CPUBound       = "postgres-cpu-bound.csv"       // likewise, with more rounds
	CPUBound12     = "postgres-cpu-bound-scale12.csv"
	Paced          = "postgres-paced.csv"
	RigFlush       = "rig-flush.csv"
	CacheSpeed     = "pgpool-cache.csv"
	CacheBehaviour = "pgpool-cache-behaviour.csv"
	ServerName     = "PostgreSQL 15.18"
	ServerDetail   = "Debian 12, 2 vCPUs of an AMD EPYC, ext4 on a virtio disk; see experiments/evidence/measured/data/README.md"
)

// Row is a line of a file, its fields by the names of the columns. A field that
// is not there, or is no number where one is asked for, panics: the files are
// part of the program, and a test reads all of them.
type Row struct {
	file    string
	line    int
	columns map[string]int
	fields  []string
}

// Read gives the lines of a file, in their order.
func Read(file string) []Row {
	f, err := files.Open("data/" + file)
	if err != nil {
		panic(err)
	}
	all, err := csv.NewReader(f).ReadAll()
	if err != nil {
		panic(fmt.Errorf("%s: %w", file, err))
	}
	columns := map[string]int{}
	for i, name := range all[0] {
		columns[name] = i
	}
	rows := make([]Row, 0, len(all)-1)
	for i, fields := range all[1:] {
		rows = append(rows, Row{file, i + 2, columns, fields})
	}
	return rows
}

// Has reports that the field is not empty.
func (r Row) Has(column string) bool { return r.Text(column) != "" }

// Text is a field as it stands.
func (r Row) Text(column string) string {
	i, ok := r.columns[column]
	if !ok {
		panic(fmt.Sprintf("%s has no column %q", r.file, column))
	}
	return r.fields[i]
}

// Int is a field that holds a whole number.
func (r Row) Int(column string) int64 {
	n, err := strconv.ParseInt(r.Text(column), 10, 64)
	if err != nil {
		panic(r.bad(column, err))
	}
	return n
}

// Float is a field that holds a number.
func (r Row) Float(column string) float64 {
	n, err := strconv.ParseFloat(r.Text(column), 64)
	if err != nil {
		panic(r.bad(column, err))
	}
	return n
}

// On is a field that holds on or off.
func (r Row) On(column string) bool {
	switch r.Text(column) {
	case "on":
		return true
	case "off":
		return false
	}
	panic(r.bad(column, fmt.Errorf("want on or off, not %q", r.Text(column))))
}

func (r Row) bad(column string, err error) error {
	return fmt.Errorf("%s, line %d, %s: %w", r.file, r.line, column, err)
}
