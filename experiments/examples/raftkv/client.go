package main

import (
	"context"
	"math/rand/v2"
	"time"
)

const retryInterval = 50 * time.Millisecond

// Client is a session with the cluster. It runs one operation at a time.
type Client struct {
	servers  []*peer
	leader   int // the server to ask first
	id       uint64
	sequence int
}

// NewClient returns a client of the cluster with these host names.
func NewClient(members []string) *Client {
	c := &Client{id: rand.Uint64(), leader: rand.N(len(members))}
	for _, name := range members {
		c.servers = append(c.servers, &peer{name: name})
	}
	return c
}

// Put stores a value. After an error it may or may not take effect.
func (c *Client) Put(ctx context.Context, key, value string) error {
	_, err := c.execute(ctx, Command{IsPut: true, Key: key, Value: value})
	return err
}

// Get returns a key's value, or "" if it has none.
func (c *Client) Get(ctx context.Context, key string) (string, error) {
	return c.execute(ctx, Command{Key: key})
}

// execute sends a command to one server after another, until it succeeds or ctx ends.
func (c *Client) execute(ctx context.Context, command Command) (string, error) {
	c.sequence++
	command.Client, command.Sequence = c.id, c.sequence
	for {
		result, err := call[Command, Result](ctx, c.servers[c.leader], "Store.Execute", command)
		if err == nil && result.OK {
			return result.Value, nil
		}
		c.leader = (c.leader + 1) % len(c.servers)
		select {
		case <-ctx.Done():
			return "", ctx.Err()
		case <-time.After(retryInterval):
		}
	}
}
