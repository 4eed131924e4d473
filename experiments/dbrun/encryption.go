package dbrun

import (
	"tornpage/engine/encrypt"
	"tornpage/engine/host"
	"tornpage/experiments/scenario"
)

// encryptDisks boots every server on encrypted disks. The key is a constant, so
// that plans replay and runs can share a bulk load.
func (x *Run) encryptDisks() {
	cfg := encrypt.Config{Key: encrypt.DataKey{1}, OnWrite: x.Observer.Encrypted}
	for _, nodes := range [][]scenario.Node{x.Topology.Nodes, x.Topology.Auxiliary} {
		for i, n := range nodes {
			nodes[i].Boot = func(m host.Machine) { n.Boot(encrypt.Attach(m, cfg)) }
		}
	}
}
