package store

import (
	"bytes"
	"encoding/hex"
	"fmt"
	"time"

	"tornpage/engine/host"
	"tornpage/engine/querycache/internal/link"
)

// memcachedPort is where ServeMemcached listens.
const memcachedPort host.Port = 135

// MaxTTL is the longest expiry time. Memcached reads a larger number as a date.
const MaxTTL = 30 * 24 * time.Hour

// Memcached is a Store on a memcached server. It speaks the text protocol itself,
// because client libraries use sockets and goroutines that cannot be simulated.
type Memcached struct {
	m       host.Machine
	process string
	link    *link.Link
	reader  reader
	value   []byte // of the reply being received
}

// NewMemcached returns a client of the named process. It connects on first use.
func NewMemcached(m host.Machine, process string, timeout time.Duration) *Memcached {
	c := &Memcached{m: m, process: process}
	c.link = link.New(m, c, timeout)
	return c
}

// Get implements Store.
func (c *Memcached) Get(key Key) ([]byte, bool) {
	request := append(make([]byte, 0, 80), "get "...)
	value := c.call(append(hex.AppendEncode(request, key[:]), crlf...))
	return value, value != nil
}

// Set implements Store. It rounds ttl up to whole seconds.
func (c *Memcached) Set(key Key, value []byte, ttl time.Duration) {
	if len(value) <= MaxValue {
		c.call(fmt.Appendf(nil, "set %x 0 %d %d\r\n%s\r\n", key[:], (ttl+time.Second-1)/time.Second, len(value), value))
	}
}

// Delete implements Store.
func (c *Memcached) Delete(key Key) { c.call(fmt.Appendf(nil, "delete %x\r\n", key[:])) }

// Clear implements Store.
func (c *Memcached) Clear() { c.call([]byte("flush_all\r\n")) }

func (c *Memcached) call(request []byte) []byte {
	value, ok := c.link.Call(request)
	if !ok {
		c.m.Mark("cache.store-failed")
	}
	return value
}

// Dial implements link.Protocol.
func (c *Memcached) Dial() (host.Conn, error) {
	conn, err := c.m.Dial(c.m.Lookup(c.process), memcachedPort)
	if err != nil {
		c.m.Logf("query cache: cannot connect to memcached, so queries go to the database: %v", err)
	}
	return conn, err
}

// Receive implements link.Protocol.
func (c *Memcached) Receive(data []byte) error {
	return c.reader.feed(data, func(words [][]byte, value []byte) error {
		switch string(words[0]) {
		case "VALUE":
			c.value = bytes.Clone(value)
		case "END", "STORED", "DELETED", "NOT_FOUND", "OK", "SERVER_ERROR":
			c.link.Answer(c.value)
			c.value = nil
		default:
			return fmt.Errorf("unexpected reply %q", words)
		}
		return nil
	})
}

// Reset implements link.Protocol.
func (c *Memcached) Reset() { c.reader, c.value = reader{}, nil }
