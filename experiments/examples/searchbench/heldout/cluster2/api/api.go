// Package api has the client of cluster2, and the method that it calls.
package api

import (
	"context"
	"hash/crc32"
	"time"

	"tornpage/experiments/examples/searchbench/internal/node"
)

// Slots is the number of parts into which the keys are divided.
const Slots = 2

const redirectDelay = 2 * time.Millisecond

// SlotOf returns the slot of a key.
func SlotOf(key string) int {
	return int(crc32.ChecksumIEEE([]byte(key))>>16) % Slots
}

// Request reads or writes a key. A write with an empty Value deletes it.
type Request struct {
	Key, Value string
	IsWrite    bool
}

// Reply has the value that was read. If IsRefused is set, the shard does not serve the key's slot and has done nothing.
type Reply struct {
	Value     string
	IsRefused bool
}

// Access is the method that shards offer to clients.
const Access node.Method[Request, Reply] = "access"

// Client runs one operation at a time. It remembers which shard has last served each slot.
type Client struct {
	shards []*node.Peer
	routes [Slots]int
}

// NewClient returns a client of the shards with these host names.
func NewClient(hosts []string) *Client {
	c := &Client{}
	for _, host := range hosts {
		c.shards = append(c.shards, &node.Peer{Host: host, Timeout: time.Second})
	}
	return c
}

// Put stores a value. After an error it may or may not take effect.
func (c *Client) Put(ctx context.Context, key, value string) error {
	_, err := c.access(ctx, Request{Key: key, Value: value, IsWrite: true})
	return err
}

// Delete removes a key. After an error it may or may not take effect.
func (c *Client) Delete(ctx context.Context, key string) error {
	return c.Put(ctx, key, "")
}

// Get returns a key's value, or "" if it has none.
func (c *Client) Get(ctx context.Context, key string) (string, error) {
	return c.access(ctx, Request{Key: key})
}

// access tries the shards in turn, until one serves the request or its outcome is unknown.
func (c *Client) access(ctx context.Context, request Request) (string, error) {
	route := &c.routes[SlotOf(request.Key)]
	for delay := redirectDelay; ; delay = min(2*delay, 50*redirectDelay) {
		reply, err := Access.Call(ctx, c.shards[*route], request)
		if err == nil && !reply.IsRefused {
			return reply.Value, nil
		}

		*route = (*route + 1) % len(c.shards)
		if err != nil {
			return "", err
		}

		select {
		case <-ctx.Done():
			return "", ctx.Err()
		case <-time.After(delay):
		}
	}
}
