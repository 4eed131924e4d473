// Package api has the client of quorumkv, and the methods that it calls.
package api

import (
	"context"
	"math/rand/v2"
	"time"

	"tornpage/experiments/examples/searchbench/internal/node"
)

// PutRequest stores a value. An empty Value deletes the key.
type PutRequest struct{ Key, Value string }

// The methods that every server offers to clients. Get takes a key and returns its value.
const (
	Put node.Method[PutRequest, struct{}] = "put"
	Get node.Method[string, string]       = "get"
)

// Client runs one operation at a time. It stays with one server until a call fails.
type Client struct {
	servers []*node.Peer
	current int
}

// NewClient returns a client of the servers with these host names.
func NewClient(hosts []string) *Client {
	c := &Client{current: rand.N(len(hosts))}
	for _, host := range hosts {
		c.servers = append(c.servers, &node.Peer{Host: host, Timeout: time.Second})
	}
	return c
}

// Put stores a value. After an error it may or may not take effect.
func (c *Client) Put(ctx context.Context, key, value string) error {
	_, err := Put.Call(ctx, c.servers[c.current], PutRequest{Key: key, Value: value})
	c.switchServerAfter(err)
	return err
}

// Delete removes a key. After an error it may or may not take effect.
func (c *Client) Delete(ctx context.Context, key string) error {
	return c.Put(ctx, key, "")
}

// Get returns a key's value, or "" if it has none.
func (c *Client) Get(ctx context.Context, key string) (string, error) {
	value, err := Get.Call(ctx, c.servers[c.current], key)
	c.switchServerAfter(err)
	return value, err
}

func (c *Client) switchServerAfter(err error) {
	if err != nil {
		c.current = (c.current + 1) % len(c.servers)
	}
}
