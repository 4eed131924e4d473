// This file is provided. The grader replaces it with the original.

package lab

import (
	"tornpage/engine/host"
	"tornpage/experiments/labs/kit"
)

// Solution connects this package to the tests. They run a key-value store that
// appends one record per transaction, and replays all records at every boot.
func Solution() kit.Solution {
	return kit.Solution{OpenLog: func(m host.Machine) (kit.Log, [][]byte, error) { return OpenLog(m) }}
}
