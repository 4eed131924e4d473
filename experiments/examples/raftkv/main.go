// Command raftkv is a replicated key-value store of the kind that students write in a distributed systems
// course. It follows the Raft paper (Ongaro and Ousterhout, 2014), with snapshots and client sessions,
// and uses only the standard library. It does not know that it is simulated.
//
//	raftkv NAME MEMBER...
//
// NAME is this server's host name, and the members are those of the whole cluster. The server keeps
// its files in the working directory.
//
// cluster_test.go tests it under faults. The folder mistakes has classic mistakes as edits of
// this source, which its tests apply. See README.md.
package main

import (
	"log"
	"net"
	"net/rpc"
	"os"
	"slices"
)

func main() {
	log.SetFlags(0)
	if len(os.Args) < 3 || !slices.Contains(os.Args[2:], os.Args[1]) {
		log.Fatal("usage: raftkv NAME MEMBER..., where NAME is one of the members")
	}
	raft := NewRaft(os.Args[1], os.Args[2:])
	check(rpc.Register(raft))
	check(rpc.Register(NewStore(raft)))
	listener, err := net.Listen("tcp", ":"+port)
	check(err)
	rpc.Accept(listener)
}

// check exits on an error. After a failed write or fsync, memory and disk may disagree, and only a restart repairs that.
func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
