package main

import (
	"cmp"
	"maps"
	"slices"
	"sync"

	"tornpage/experiments/examples/searchbench/internal/node"
)

// maxObsoleteRecords is small, so that short tests reach a checkpoint.
const maxObsoleteRecords = 32

// The methods that coordinators call on replicas.
const (
	readMethod  node.Method[string, register]   = "read"
	writeMethod node.Method[register, struct{}] = "write"
)

// register is one version of a key. An empty Value is a tombstone, which hides the older values of other replicas.
type register struct {
	Key, Value string
	Version    version
}

// version orders the writes of a key.
type version struct {
	Counter int64
	Nonce   uint64 // random, to order concurrent writes that have chosen the same Counter
}

func compareVersions(a, b register) int {
	return cmp.Or(cmp.Compare(a.Version.Counter, b.Version.Counter), cmp.Compare(a.Version.Nonce, b.Version.Nonce))
}

// replica is this server's copy of the registers. It returns only versions that are durable.
type replica struct {
	mu        sync.Mutex
	registers map[string]register
	journal   node.Journal[register]
}

func openReplica() *replica {
	r := &replica{registers: map[string]register{}}
	for _, saved := range r.journal.Read() {
		r.registers[saved.Key] = saved
	}

	r.checkpoint()
	return r
}

func (r *replica) read(key string) (register, error) {
	r.mu.Lock()
	defer r.mu.Unlock()

	return r.registers[key], nil
}

// write stores a register, unless the replica has that version or a newer one.
func (r *replica) write(update register) (struct{}, error) {
	r.mu.Lock()
	defer r.mu.Unlock()

	if compareVersions(update, r.registers[update.Key]) <= 0 {
		return struct{}{}, nil
	}

	r.journal.Append(update)
	r.journal.Sync()
	r.registers[update.Key] = update

	if r.journal.Len()-len(r.registers) > maxObsoleteRecords {
		r.checkpoint()
	}
	return struct{}{}, nil
}

// checkpoint removes the overwritten versions from the journal.
func (r *replica) checkpoint() {
	r.journal.Rewrite(slices.Collect(maps.Values(r.registers)))
}
