package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"regexp"
	"strconv"

	"github.com/tidwall/buntdb"

	"tornpage/experiments/examples/servers/transactions/api"
)

// stamp is a stored value with the commit that wrote it. BuntDB can keep half of a commit, which
// clients see as any of several anomalies. Stamps let the server name that bug when it starts.
type stamp struct {
	Commit int      // counts from 1
	Keys   []string // all that the commit wrote
	Value  string
}

// parseStamp returns a value without a stamp, such as a damaged one, as that of commit 0.
func parseStamp(stored string) stamp {
	var s stamp
	if json.Unmarshal([]byte(stored), &s) != nil {
		return stamp{Value: stored}
	}
	return s
}

// addStamps replaces the value of each write with its stamp.
func addStamps(statements []api.Statement, commit int) {
	var keys []string
	for _, s := range statements {
		if s.Value != "" {
			keys = append(keys, s.Key)
		}
	}

	for i, s := range statements {
		if s.Value != "" {
			stored, _ := json.Marshal(stamp{commit, keys, s.Value})
			statements[i].Value = string(stored)
		}
	}
}

// checkLastCommit returns the number of the last commit, and an error if some of its keys are older.
func checkLastCommit(tx *buntdb.Tx) (int, error) {
	var last stamp
	commits := map[string]int{}
	err := tx.Ascend("", func(key, stored string) bool {
		s := parseStamp(stored)
		if commits[key] = s.Commit; s.Commit > last.Commit {
			last = s
		}
		return true
	})

	for _, key := range last.Keys {
		if commits[key] != last.Commit {
			return 0, fmt.Errorf("half of the last commit has survived: it lacks key %s", key)
		}
	}
	return last.Commit, err
}

// checkSyncedCommits returns an error if the log has lost sectors before its last commit. A server that syncs
// at its start and after each commit has only one commit in flight, so BuntDB's lack of checksums does not explain that.
func checkSyncedCommits(name string) error {
	log, err := os.ReadFile(name)
	before, after, _ := bytes.Cut(log, []byte{0})
	if intact, last := highestCommit(before), highestCommit(after); last > intact+1 {
		return fmt.Errorf("a synced commit is damaged: the log has a hole between commits %d and %d", intact, last)
	}
	return err
}

var commitNumber = regexp.MustCompile(`"Commit":(\d+),`)

func highestCommit(log []byte) (highest int) {
	for _, match := range commitNumber.FindAllSubmatch(log, -1) {
		n, _ := strconv.Atoi(string(match[1]))
		highest = max(highest, n)
	}
	return highest
}
