//go:build linux && (amd64 || arm64)

// Package nsq tests an unmodified nsqd through its usual client.
package nsq

import (
	"context"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/nsqio/go-nsq"

	"tornpage/experiments/internal/excusetest"
	"tornpage/experiments/simtest/plaingo"
)

// client is a producer and a consumer, each of which connects on first use.
type client struct {
	producer *nsq.Producer
	consumer *nsq.Consumer
	messages chan *nsq.Message
	last     *nsq.Message
}

func config() *nsq.Config {
	c := nsq.NewConfig()
	c.DialTimeout, c.LookupdPollInterval = 500*time.Millisecond, 200*time.Millisecond // the second also paces reconnects
	c.HeartbeatInterval, c.ReadTimeout = time.Second, 2*time.Second
	c.MaxAttempts = 0 // by default the client discards a message after five deliveries
	return c
}

func (c *client) publish(ctx context.Context, message string) (err error) {
	if c.producer == nil {
		c.producer, err = nsq.NewProducer("nsqd:4150", config())
		if err != nil {
			return err
		}
	}
	done := make(chan error, 1)
	go func() { done <- c.producer.Publish("topic", []byte(message)) }() // Publish takes no context
	select {
	case err = <-done:
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (c *client) subscribe() error {
	consumer, err := nsq.NewConsumer("topic", "channel", config())
	if err != nil {
		return err
	}
	consumer.AddHandler(nsq.HandlerFunc(func(m *nsq.Message) error {
		m.DisableAutoResponse()
		c.messages <- m
		return nil
	}))
	if err := consumer.ConnectToNSQD("nsqd:4150"); err != nil {
		consumer.Stop()
		return err
	}
	c.consumer = consumer
	return nil
}

func (c *client) receive(ctx context.Context) (string, error) {
	if c.consumer == nil {
		if err := c.subscribe(); err != nil {
			return "", err
		}
	}
	select {
	case c.last = <-c.messages:
		return string(c.last.Body), nil
	case <-ctx.Done():
		return "", nil
	}
}

func (c *client) ack(context.Context, string) error {
	c.last.Finish()
	return nil
}

// scenario claims what NSQ documents: every message is delivered at least once, in any order.
func scenario(skipFaults ...string) plaingo.Scenario {
	c := &client{messages: make(chan *nsq.Message, 1000)}
	return plaingo.Scenario{
		Servers: []plaingo.Server{{
			Name: "nsqd", Package: "github.com/nsqio/nsq/apps/nsqd",
			Args: []string{"-data-path=/data", "-mem-queue-size=0", "-sync-every=1", "-msg-timeout=1s"},
		}},
		Contracts:      []plaingo.Contract{plaingo.Queue{Publish: c.publish, Receive: c.receive, Ack: c.ack, AllowDuplicates: true}},
		SkipFaults:     append(skipFaults, "eio-read", "eio-write", "fail-sync", "full"),
		JournaledNames: true,
	}
}

// The client library panics if it gets a response that it does not expect: testdata/early-heartbeat.plan.
const unexpectedResponse = `(?s)index out of range \[0\] with length 0.*\(\*Producer\)\.popTransaction`

func TestNetworkFaults(t *testing.T) {
	s := scenario("kill", "power-off", "zone-down", "sigterm")
	s.KnownFailures = []string{unexpectedResponse}
	plaingo.Run(t, s)
}

// The mistake is another index out of range in a client.
func TestExcuseHidesNoOtherPanic(t *testing.T) {
	s := scenario("kill", "power-off", "zone-down", "sigterm")
	s.KnownFailures = []string{unexpectedResponse}
	careless := func(context.Context, *rand.Rand) error { return make([]error, 0)[0] }
	s.Contracts = append(s.Contracts, plaingo.Freeform{
		Clients: map[string]func(context.Context, *rand.Rand) error{"careless": careless},
		Check:   func(context.Context) error { return nil },
	})
	excusetest.RequireFailure(t, s, "index out of range")
}

// TestKillLosesMessages shows that nsqd keeps some messages only in memory, even with -mem-queue-size=0.
func TestKillLosesMessages(t *testing.T) {
	plaingo.ExpectFailure(t, scenario("power-off", "zone-down", "sigterm"), "queue broken: .* never delivered")
}
