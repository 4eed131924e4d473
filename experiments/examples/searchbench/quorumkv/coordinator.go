package main

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"

	"tornpage/experiments/examples/searchbench/internal/node"
	"tornpage/experiments/examples/searchbench/quorumkv/api"
)

// coordinator runs clients' requests on a majority of the replicas. It has no state of its own.
type coordinator struct {
	local *replica
	peers []*node.Peer
}

// put writes a version above all that a majority has, and so above every completed write.
func (c *coordinator) put(request api.PutRequest) (struct{}, error) {
	copies, err := callMajority(c.peers, readMethod, c.local.read, request.Key)
	if err != nil {
		return struct{}{}, err
	}
	newest := slices.MaxFunc(copies, compareVersions)

	next := version{Counter: newest.Version.Counter + 1, Nonce: rand.Uint64()}
	return struct{}{}, c.replicate(register{Key: request.Key, Value: request.Value, Version: next})
}

// get returns the newest value that a majority has.
func (c *coordinator) get(key string) (string, error) {
	copies, err := callMajority(c.peers, readMethod, c.local.read, key)
	if err != nil {
		return "", err
	}
	newest := slices.MaxFunc(copies, compareVersions)
	oldest := slices.MinFunc(copies, compareVersions)

	// The newest version may be on a minority. It must reach a majority first, or a later get could miss it.
	if newest.Version != oldest.Version {
		err = c.replicate(newest)
	}
	return newest.Value, err
}

func (c *coordinator) replicate(update register) error {
	_, err := callMajority(c.peers, writeMethod, c.local.write, update)
	return err
}

// callMajority sends a request to all replicas, and returns as soon as a majority has replied. The other calls go on.
func callMajority[Request, Reply any](
	peers []*node.Peer, method node.Method[Request, Reply], callLocal func(Request) (Reply, error), request Request,
) (replies []Reply, err error) {
	type result struct {
		reply Reply
		err   error
	}
	replicas := len(peers) + 1
	results := make(chan result, replicas)

	go func() {
		reply, err := callLocal(request)
		results <- result{reply, err}
	}()
	for _, peer := range peers {
		go func() {
			reply, err := method.Call(context.Background(), peer, request)
			results <- result{reply, err}
		}()
	}

	for range replicas {
		r := <-results
		if r.err != nil {
			err = r.err
			continue
		}

		replies = append(replies, r.reply)
		if len(replies) > replicas/2 {
			return replies, nil
		}
	}
	return nil, fmt.Errorf("no majority: %w", err)
}
