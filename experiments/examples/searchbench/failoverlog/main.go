// Command failoverlog is an append-only log on a primary and a synchronous standby. A third server, the monitor,
// records which replica has which role, and promotes the standby if the primary falls silent.
//
//	failoverlog monitor FIRST-PRIMARY
//	failoverlog replica NAME OTHER-REPLICA MONITOR
//
// The arguments in capitals are host names.
package main

import (
	"log"
	"os"
	"time"

	"tornpage/experiments/examples/searchbench/failoverlog/api"
	"tornpage/experiments/examples/searchbench/internal/node"
)

const (
	heartbeatInterval = 100 * time.Millisecond
	callTimeout       = 300 * time.Millisecond
	failoverTimeout   = 500 * time.Millisecond
)

func main() {
	log.SetFlags(0)
	server := node.Server{}

	switch args := os.Args[1:]; {
	case len(args) == 2 && args[0] == "monitor":
		m := openMonitor(args[1])
		heartbeatMethod.Handle(server, m.heartbeat)
		changeViewMethod.Handle(server, m.changeView)

	case len(args) == 4 && args[0] == "replica":
		r := openReplica(args[1], args[2], args[3])
		api.Append.Handle(server, r.append)
		api.Read.Handle(server, r.read)
		replicateMethod.Handle(server, r.replicate)
		go r.followMonitor()

	default:
		log.Fatal("usage: failoverlog monitor FIRST-PRIMARY | failoverlog replica NAME OTHER-REPLICA MONITOR")
	}

	server.Serve()
}
