//go:build linux && (amd64 || arm64)

// Package nats tests a key-value bucket of unmodified NATS JetStream servers through their usual client.
package nats

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"tornpage/experiments/simtest/plaingo"
)

// client connects and creates its stream on first use. Each key is a subject, and its value is the last message.
type client struct {
	servers []string
	js      jetstream.JetStream
	stream  jetstream.Stream
}

func (c *client) dial() error {
	if c.js != nil {
		return nil
	}
	conn, err := nats.Connect(strings.Join(c.servers, ","), nats.MaxReconnects(-1), nats.ReconnectWait(200*time.Millisecond),
		nats.ReconnectBufSize(-1), nats.PingInterval(time.Second))
	if err != nil {
		return err
	}
	c.js, err = jetstream.New(conn)
	return err
}

func (c *client) connect(ctx context.Context) (err error) {
	if err := c.dial(); err != nil {
		return err
	}
	if c.stream == nil {
		c.stream, err = c.js.CreateStream(ctx, jetstream.StreamConfig{Name: "kv", Subjects: []string{"kv.*"}, Replicas: len(c.servers)})
	}
	return err
}

func (c *client) put(ctx context.Context, key, value string) error {
	if err := c.connect(ctx); err != nil {
		return fmt.Errorf("%w: %w", plaingo.ErrAborted, err)
	}
	_, err := c.js.Publish(ctx, "kv."+key, []byte(value))
	return err
}

func (c *client) get(ctx context.Context, key string) (string, error) {
	if err := c.connect(ctx); err != nil {
		return "", err
	}
	message, err := c.stream.GetLastMsgForSubject(ctx, "kv."+key)
	if errors.Is(err, jetstream.ErrMsgNotFound) {
		return "", nil
	} else if err != nil {
		return "", err
	}
	return string(message.Data), nil
}

func cluster(size int, jetStream string) plaingo.Scenario {
	c := &client{}
	// NATS asserts that its disk returns no errors. It needs no DelayPackages: its Raft and its store are in the server's module.
	s := plaingo.Scenario{Put: c.put, Get: c.get, JournaledNames: true, SkipFaults: []string{"eio-read", "eio-write", "fail-sync", "full"}}
	var routes []string
	for i := range size {
		c.servers, routes = append(c.servers, fmt.Sprint("n", i+1)), append(routes, fmt.Sprintf(`"nats://n%d:6222"`, i+1))
	}
	for _, name := range c.servers {
		config := fmt.Sprintf("server_name: %s\njetstream { store_dir: /data, %s }\n", name, jetStream)
		if size > 1 {
			config += fmt.Sprintf("cluster { name: test, port: 6222, routes: [%s] }\n", strings.Join(routes, ","))
			s.RecoveryTime = 30 * time.Second // elections take 4 to 9 seconds
		}
		s.Servers = append(s.Servers, plaingo.Server{
			Name: name, Package: "github.com/nats-io/nats-server/v2", Args: []string{"-c", "/etc/nats.conf"}, Files: map[string]string{"/etc/nats.conf": config},
		})
	}
	return s
}

// TestAcknowledgesBeforeSync reproduces https://github.com/nats-io/nats-server/issues/7564.
func TestAcknowledgesBeforeSync(t *testing.T) {
	plaingo.ExpectFailure(t, cluster(1, ""), "durable broken")
}

func withoutPowerFailures(s plaingo.Scenario) plaingo.Scenario {
	s.SkipFaults = append(s.SkipFaults, "power-off", "zone-down")
	return s
}

func TestKills(t *testing.T) {
	plaingo.Run(t, withoutPowerFailures(cluster(1, "sync_interval: always")))
}

// TestClusterKills replicates the stream on three servers.
func TestClusterKills(t *testing.T) {
	plaingo.Run(t, withoutPowerFailures(cluster(3, "sync_interval: always")))
}
