//go:build linux && (amd64 || arm64)

package nats

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"tornpage/experiments/examples/servers/internal/survey"
	"tornpage/experiments/simtest/plaingo"
)

// request is an operation of the scenario that covers the whole API of a stream.
type request struct {
	Kind    string
	Subject int    `json:",omitempty"`
	Back    uint64 `json:",omitempty"` // distance from the last sequence that the client has seen
}

var kinds = []string{
	"publish", "publish", "publish", "publish", "publish", "get", "get-last", "step-down",
	"delete", "delete", "consume", "consume", "consume", "purge", "purge-subject", "purge-below",
}

// removals lists the kinds of requests that remove messages, for each value of the setting "removal".
// The client publishes instead of the others, so that losses stay visible in some plans.
var removals = map[string][]string{
	"none":    nil,
	"consume": {"consume"},
	"delete":  {"delete"},
	"purge":   {"purge"},
	"all":     {"delete", "purge", "purge-subject", "purge-below"},
}

func (r request) kind(removal string) string {
	removes := r.Kind == "consume" || slices.Contains(removals["all"], r.Kind)
	if removes && !slices.Contains(removals[removal], r.Kind) {
		return "publish"
	}
	return r.Kind
}

func generate(r *rand.Rand) request {
	return request{Kind: kinds[r.IntN(len(kinds))], Subject: r.IntN(3), Back: []uint64{0, 0, 1, 2, 3, 8}[r.IntN(6)]}
}

type message struct {
	Sequence uint64
	Value    string
}

// report is the result of a request.
type report struct {
	Stream    string    // unique for each creation of the stream
	Published *message  `json:",omitempty"`
	Read      []message `json:",omitempty"`
	Removed   uint64    `json:",omitempty"`
	Problem   string    `json:",omitempty"` // a contradiction within this request
	Removal   string    `json:",omitempty"` // the setting; only in the report of the dump

	Replicas []replicaState `json:",omitempty"` // in the order of the servers
}

// session is the state of a client.
type session struct {
	client
	id       string // of the stream
	consumer jetstream.Consumer
	seen     uint64    // last sequence
	dumped   []message // by the final request, which may need several attempts

	comparingSince time.Time // zero unless a comparison of the replicas is in progress
}

func uniqueID() string { return strconv.FormatUint(rand.Uint64()>>16, 36) }

// open finds the stream, or creates it.
func (s *session) open(ctx context.Context) (err error) {
	if err := s.dial(); err != nil || s.stream != nil {
		return err
	}
	s.stream, err = s.js.Stream(ctx, "kv")
	if errors.Is(err, jetstream.ErrStreamNotFound) {
		config := jetstream.StreamConfig{Name: "kv", Description: uniqueID(), Subjects: []string{"kv.*"}, Replicas: len(s.servers)}
		config.FirstSeq, _ = strconv.ParseUint(plaingo.SettingValue("first-sequence"), 10, 64)
		if plaingo.SettingValue("removal") == "consume" {
			config.Retention = jetstream.WorkQueuePolicy
		}
		if plaingo.SettingValue("compression") == "s2" {
			config.Compression = jetstream.S2Compression
		}
		s.stream, err = s.js.CreateStream(ctx, config)
	}
	if err == nil {
		s.id = s.stream.CachedInfo().Config.Description
	}
	return err
}

func (s *session) do(ctx context.Context, r request) (result report, err error) {
	if r.Kind == "compare" {
		result.Replicas, err = s.compareReplicas(ctx)
		return result, err
	}
	if err := s.open(ctx); err != nil {
		return result, fmt.Errorf("%w: %w", plaingo.ErrAborted, err)
	}
	result.Stream = s.id
	err = s.send(ctx, r, &result)
	if err != nil && !errors.Is(err, jetstream.ErrMsgNotFound) {
		s.stream, s.consumer = nil, nil
		return result, err
	}
	return result, nil
}

func (s *session) send(ctx context.Context, r request, result *report) error {
	subject, sequence := fmt.Sprint("kv.", r.Subject), max(s.seen, r.Back+1)-r.Back
	switch r.kind(plaingo.SettingValue("removal")) {
	case "publish":
		return s.publish(ctx, subject, result)
	case "get":
		return result.addRead(s.stream.GetMsg(ctx, sequence))
	case "get-last":
		return result.addRead(s.stream.GetLastMsgForSubject(ctx, subject))
	case "delete":
		if err := result.addRead(s.stream.GetMsg(ctx, sequence)); err != nil {
			return err
		}
		result.Removed = sequence
		return s.stream.DeleteMsg(ctx, sequence)
	case "consume":
		return s.consume(ctx, result)
	case "purge":
		return s.stream.Purge(ctx)
	case "purge-subject":
		return s.stream.Purge(ctx, jetstream.WithPurgeSubject(subject), jetstream.WithPurgeKeep(r.Back))
	case "purge-below":
		return s.purgeBelow(ctx, sequence, result)
	case "step-down":
		if len(s.servers) == 1 || r.Back != 8 { // rarely, because an election takes long
			return s.publish(ctx, subject, result)
		}
		_, err := s.js.Conn().RequestWithContext(ctx, "$JS.API.STREAM.LEADER.STEPDOWN.kv", nil)
		return err
	}
	return s.dump(ctx, result)
}

func valueOf(data []byte) string { return strings.TrimRight(string(data), " ") }

func (r *report) addRead(m *jetstream.RawStreamMsg, err error) error {
	if err == nil {
		r.Read = append(r.Read, message{m.Sequence, valueOf(m.Data)})
	}
	return err
}

func (s *session) publish(ctx context.Context, subject string, result *report) error {
	value := uniqueID()
	padding, _ := strconv.Atoi(plaingo.SettingValue("padding"))
	ack, err := s.js.Publish(ctx, subject, []byte(value+strings.Repeat(" ", padding)))
	if err == nil {
		result.Published, s.seen = &message{ack.Sequence, value}, ack.Sequence
	}
	return err
}

// consume takes a message from the work queue, if there is one.
func (s *session) consume(ctx context.Context, result *report) (err error) {
	if s.consumer == nil {
		s.consumer, err = s.stream.CreateOrUpdateConsumer(ctx, jetstream.ConsumerConfig{Durable: "workers", AckWait: time.Second})
		if err != nil {
			return err
		}
	}
	batch, err := s.consumer.Fetch(1, jetstream.FetchMaxWait(50*time.Millisecond))
	if err != nil {
		return err
	}
	select {
	case <-ctx.Done():
		return ctx.Err()
	case m := <-batch.Messages():
		if m == nil { // only an answer proves that the server works
			_, err := s.consumer.Info(ctx)
			return err
		}
		metadata, err := m.Metadata()
		if err != nil {
			return err
		}
		result.Removed = metadata.Sequence.Stream
		result.Read = []message{{result.Removed, valueOf(m.Data())}}
		return m.DoubleAck(ctx)
	}
}

// purgeBelow removes the messages before a sequence, and checks where the stream then starts.
func (s *session) purgeBelow(ctx context.Context, sequence uint64, result *report) error {
	if err := s.stream.Purge(ctx, jetstream.WithPurgeSequence(sequence)); err != nil {
		return err
	}
	if _, err := s.stream.GetMsg(ctx, sequence); !errors.Is(err, jetstream.ErrMsgNotFound) {
		return err
	}
	info, err := s.stream.Info(ctx)
	// In a cluster the two answers may come from different leaders.
	if err == nil && len(s.servers) == 1 && info.State.Msgs > 0 && info.State.FirstSeq == sequence && sequence <= s.seen {
		result.Problem = fmt.Sprintf("the first sequence %d names no message after a purge up to it", sequence)
	}
	return err
}

// dump reads all messages. It publishes one first, because a new leader answers reads before it has applied its log.
func (s *session) dump(ctx context.Context, result *report) error {
	if err := s.publish(ctx, "kv.0", result); err != nil {
		return err
	}
	for next := uint64(1); next <= s.seen; {
		if len(s.dumped) > 0 {
			next = s.dumped[len(s.dumped)-1].Sequence + 1
		}
		m, err := s.stream.GetMsg(ctx, next, jetstream.WithGetMsgSubject("kv.*"))
		if err != nil {
			return errors.New(err.Error()) // not even "not found" is a regular answer
		}
		s.dumped, next = append(s.dumped, message{m.Sequence, valueOf(m.Data)}), m.Sequence+1
	}
	result.Read, result.Removal = s.dumped, plaingo.SettingValue("removal")
	return nil
}

// wholeAPI is the scenario that the benchmark of real bugs runs on every release. It has no power failures,
// because they make even the current release show the symptoms of the bugs that a kill exposes.
func wholeAPI(size int) plaingo.Scenario {
	if size == 1 {
		return withoutPowerFailures(withPowerFailures(size))
	}
	s := withPowerFailures(size, comparisons...)
	for i := range s.Servers {
		s.Servers[i].Args = append(s.Servers[i].Args, "--http_port", monitorPort)
	}
	return withoutPowerFailures(s)
}

// withPowerFailures covers the whole API of a stream that syncs every message. The requests afterDump end each run.
func withPowerFailures(size int, afterDump ...request) plaingo.Scenario {
	s := cluster(size, "sync_interval: always")
	c := &session{}
	for _, server := range s.Servers {
		c.servers = append(c.servers, server.Name)
	}
	s.Put, s.Get = nil, nil
	s.Contracts = []plaingo.Contract{plaingo.Custom[request, report]{
		Name: "stream", Generate: generate, Do: c.do, Final: append([]request{{Kind: "dump"}}, afterDump...),
		Check: func(h history) error { return check(h, size) },
	}}
	s.Settings = []plaingo.Setting{
		{Name: "removal", Values: []string{"none", "consume", "delete", "purge", "all"}},
		{Name: "first-sequence", Values: []string{"0", "0", "0", "1000"}},
		{Name: "compression", Values: []string{"none", "s2"}},
		{Name: "padding", Values: []string{"0", "2000"}},
	}
	return s
}

func TestWholeAPISingle(t *testing.T) { survey.Run(t, wholeAPI(1)) }

func TestWholeAPICluster(t *testing.T) {
	s := wholeAPI(3)
	if survey.Module() == "" { // testdata/empty-purge.plan shows this bug of NATS 2.12.1
		s.KnownFailures = []string{emptyPurge}
	}
	survey.Run(t, s)
}
