// Command cluster is a sharded store with strictly serializable transactions. Shards lock the keys of a transaction,
// and a coordinator commits it in two phases. A transaction without a commit record is presumed to have aborted.
//
//	cluster coordinator SHARD...
//	cluster shard COORDINATOR
//
// The arguments in capitals are host names.
package main

import (
	"log"
	"os"
	"time"

	"tornpage/experiments/examples/searchbench/heldout/cluster/api"
	"tornpage/experiments/examples/searchbench/internal/node"
)

const (
	lockTimeout      = 200 * time.Millisecond
	callTimeout      = 400 * time.Millisecond
	recoveryInterval = 250 * time.Millisecond

	// checkpointRecords is small, so that short tests reach a checkpoint.
	checkpointRecords = 32
)

// The methods that the coordinator and the shards call on each other.
const (
	prepareMethod node.Method[preparation, []string]  = "prepare" // returns the results of the reads
	finishMethod  node.Method[decision, struct{}]     = "finish"
	outcomeMethod node.Method[transactionID, outcome] = "outcome"
)

// transactionID is unique across the coordinator's restarts.
type transactionID struct{ Boot, Sequence int }

// preparation is one shard's part of a transaction.
type preparation struct {
	ID         transactionID
	Statements []api.Statement
}

type outcome string

const (
	undecided outcome = "undecided"
	committed outcome = "committed"
	aborted   outcome = "aborted"
)

type decision struct {
	ID      transactionID
	Outcome outcome
}

func main() {
	log.SetFlags(0)
	server := node.Server{}

	switch args := os.Args[1:]; {
	case len(args) >= 2 && args[0] == "coordinator":
		c := openCoordinator(args[1:])
		api.Execute.Handle(server, c.execute)
		outcomeMethod.Handle(server, c.outcome)
		go c.repeatCommits()

	case len(args) == 2 && args[0] == "shard":
		s := openShard()
		prepareMethod.Handle(server, s.prepare)
		finishMethod.Handle(server, s.finish)
		go s.resolveInDoubt(&node.Peer{Host: args[1], Timeout: callTimeout})

	default:
		log.Fatal("usage: cluster coordinator SHARD... | cluster shard COORDINATOR")
	}

	server.Serve()
}
