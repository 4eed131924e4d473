// Package api has the client of failoverlog, and the methods that it calls.
package api

import (
	"context"
	"time"

	"tornpage/experiments/examples/searchbench/internal/node"
)

const retryInterval = 50 * time.Millisecond

// Reply is the answer to both methods.
type Reply struct {
	NotPrimary bool     // the request had no effect
	Entries    []string // of Read
}

// The methods that a replica offers to clients. Append takes the entry.
const (
	Append node.Method[string, Reply]   = "append"
	Read   node.Method[struct{}, Reply] = "read"
)

// Client runs one operation at a time. It stays with the replica that has answered last.
type Client struct {
	replicas []*node.Peer
	primary  int
}

// NewClient returns a client of the replicas with these host names.
func NewClient(hosts []string) *Client {
	c := &Client{}
	for _, host := range hosts {
		c.replicas = append(c.replicas, &node.Peer{Host: host, Timeout: time.Second})
	}
	return c
}

// Append adds an entry to the log. After an error it may or may not take effect.
func (c *Client) Append(ctx context.Context, entry string) error {
	_, err := callPrimary(ctx, c, Append, entry)
	return err
}

// Read returns all entries, the oldest first.
func (c *Client) Read(ctx context.Context) ([]string, error) {
	return callPrimary(ctx, c, Read, struct{}{})
}

// callPrimary tries the replicas in turn. It stops at an error, because a repeated append could take effect twice.
func callPrimary[Request any](ctx context.Context, c *Client, method node.Method[Request, Reply], request Request) ([]string, error) {
	for {
		reply, err := method.Call(ctx, c.replicas[c.primary], request)
		if err == nil && !reply.NotPrimary {
			return reply.Entries, nil
		}

		c.primary = (c.primary + 1) % len(c.replicas)
		if err != nil {
			return nil, err
		}

		select {
		case <-ctx.Done():
			return nil, ctx.Err()
		case <-time.After(retryInterval):
		}
	}
}
