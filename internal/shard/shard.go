// Package shard divides a job among machines. A shard is written I/N, and numbered from 1.
//
// Each shard of a command saves its results in its own --resume file, which only one process at a
// time may write. A hunt saves after every 50 seeds of each worker; study and claims save after
// every run. Shards may differ in --jobs. A hunt's shard reports its own failures and then exits with 1.
// It cannot use --for, and its --csv file is not merged.
package shard

import (
	"strconv"
	"strings"
)

// Parse reads "I/N". It reports false unless I is between 1 and N.
func Parse(text string) (index, count int, ok bool) {
	before, after, _ := strings.Cut(text, "/")
	index, indexErr := strconv.Atoi(strings.TrimSpace(before))
	count, countErr := strconv.Atoi(strings.TrimSpace(after))
	return index, count, indexErr == nil && countErr == nil && 1 <= index && index <= count
}

// Range returns a shard's consecutive part of total items. If they do not
// divide evenly, the first shards have one more.
func Range(index, count int, total uint64) (first, length uint64) {
	n, i := uint64(count), uint64(index)
	end := func(shards uint64) uint64 { return total/n*shards + min(shards, total%n) }
	return end(i - 1), end(i) - end(i-1)
}
