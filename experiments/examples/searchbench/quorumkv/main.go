// Command quorumkv is a key-value store without a leader. Each key is a linearizable register on a majority of the
// servers, by the algorithm of Attiya, Bar-Noy and Dolev (ABD). Any server coordinates any request.
//
//	quorumkv NAME MEMBER...
//
// NAME is this server's host name, and the members are those of the whole cluster.
package main

import (
	"log"
	"os"
	"time"

	"tornpage/experiments/examples/searchbench/internal/node"
	"tornpage/experiments/examples/searchbench/quorumkv/api"
)

const replicaTimeout = 300 * time.Millisecond

func main() {
	log.SetFlags(0)
	if len(os.Args) < 3 {
		log.Fatal("usage: quorumkv NAME MEMBER...")
	}

	c := &coordinator{local: openReplica()}
	for _, member := range os.Args[2:] {
		if member != os.Args[1] {
			c.peers = append(c.peers, &node.Peer{Host: member, Timeout: replicaTimeout})
		}
	}

	server := node.Server{}
	api.Put.Handle(server, c.put)
	api.Get.Handle(server, c.get)
	readMethod.Handle(server, c.local.read)
	writeMethod.Handle(server, c.local.write)
	server.Serve()
}
