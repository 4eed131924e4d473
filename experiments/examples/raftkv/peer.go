package main

import (
	"context"
	"net"
	"net/rpc"
	"sync"
	"time"
)

const (
	port       = "7000"
	rpcTimeout = time.Second
)

// peer is a connection to one server. It reconnects after a failure, and is safe for concurrent use.
type peer struct {
	name string

	mu     sync.Mutex
	client *rpc.Client // nil while disconnected
}

// call sends a request and waits for its reply. After an error the server may still receive the request.
func call[Args, Reply any](ctx context.Context, p *peer, method string, args Args) (Reply, error) {
	ctx, cancel := context.WithTimeout(ctx, rpcTimeout)
	defer cancel()
	var reply Reply
	client, err := p.connect(ctx)
	if err != nil {
		return reply, err
	}
	// Package rpc has no timeouts, but closing the connection ends all calls on it.
	stop := context.AfterFunc(ctx, func() { p.disconnect(client) })
	defer stop()
	err = client.Call(method, args, &reply)
	if err != nil {
		p.disconnect(client)
	}
	return reply, err
}

func (p *peer) connect(ctx context.Context) (*rpc.Client, error) {
	p.mu.Lock()
	client := p.client
	p.mu.Unlock()
	if client != nil {
		return client, nil
	}
	var dialer net.Dialer
	conn, err := dialer.DialContext(ctx, "tcp", net.JoinHostPort(p.name, port))
	if err != nil {
		return nil, err
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.client == nil {
		p.client = rpc.NewClient(conn)
	} else {
		conn.Close() // another call connected first
	}
	return p.client, nil
}

func (p *peer) disconnect(client *rpc.Client) {
	p.mu.Lock()
	defer p.mu.Unlock()
	client.Close()
	if p.client == client {
		p.client = nil
	}
}
