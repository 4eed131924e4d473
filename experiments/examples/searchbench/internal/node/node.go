// Package node has what the benchmark's servers share: checksummed records, a journal, and remote
// procedure calls. Like them, it uses only the standard library and does not know that it is simulated.
package node

import "log"

// Check exits on an error. After a failed write or fsync, memory and disk may disagree, and only a restart repairs that.
func Check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
