// Command cluster2 is a sharded key-value store that migrates slots of keys between its shards while they are in use.
// One shard at a time serves a slot. When the slot is busy, a controller moves it to the next shard.
//
//	cluster2 controller SHARD...
//	cluster2 first-shard CONTROLLER
//	cluster2 shard CONTROLLER
//
// The arguments are host names. In a new cluster, the first shard serves all slots.
package main

import (
	"log"
	"os"
	"time"

	"tornpage/experiments/examples/searchbench/heldout/cluster2/api"
	"tornpage/experiments/examples/searchbench/internal/node"
)

const callTimeout = 300 * time.Millisecond

// step is a request of the controller to a shard. Each migration has a higher Epoch than the one before.
type step struct {
	Slot, Epoch int
	Rows        rows
}

// rows maps keys to values. In a set of changes, an empty value is a deletion.
type rows map[string]string

// The steps of a migration, in order. One that fails before activateMethod ends with resumeMethod.
const (
	exportMethod   node.Method[step, rows]     = "export"
	importMethod   node.Method[step, struct{}] = "import"
	fenceMethod    node.Method[step, rows]     = "fence"
	activateMethod node.Method[step, struct{}] = "activate"
	cleanMethod    node.Method[step, struct{}] = "clean"
	resumeMethod   node.Method[step, struct{}] = "resume"
)

// busyMethod tells the controller that a slot has had many requests.
const busyMethod node.Method[int, struct{}] = "busy"

func main() {
	log.SetFlags(0)
	if len(os.Args) < 3 {
		log.Fatal("usage: cluster2 controller|first-shard|shard HOST...")
	}

	var peers []*node.Peer
	for _, host := range os.Args[2:] {
		peers = append(peers, &node.Peer{Host: host, Timeout: callTimeout})
	}

	server := node.Server{}
	if role := os.Args[1]; role == "controller" {
		c := openController(peers)
		go c.run()
		busyMethod.Handle(server, c.noteBusy)
	} else {
		s := openShard(peers[0], role == "first-shard")
		api.Access.Handle(server, s.access)
		exportMethod.Handle(server, s.export)
		importMethod.Handle(server, s.importCopy)
		fenceMethod.Handle(server, s.fence)
		activateMethod.Handle(server, s.activate)
		cleanMethod.Handle(server, s.clean)
		resumeMethod.Handle(server, s.resume)
	}
	server.Serve()
}
