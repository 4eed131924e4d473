//go:build linux && (amd64 || arm64)

package nats

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"testing"
	"time"
)

// monitorPort serves each server's own view. The client API shows only the leader's.
const monitorPort = "8222"

// The replicas get a minute to agree, in parts, because a run fails if no final request succeeds for 30 seconds.
var comparisons = slices.Repeat([]request{{Kind: "compare"}}, 3)

const comparisonTime = 20 * time.Second

// replicaState summarizes one server's copy of the stream. It is zero if the server has none.
type replicaState struct {
	Messages uint64 `json:"messages"`
	Bytes    uint64 `json:"bytes"`
	First    uint64 `json:"first_seq"`
	Last     uint64 `json:"last_seq"`
}

func agree(states []replicaState) bool { return len(slices.Compact(slices.Clone(states))) <= 1 }

// compareReplicas returns the state of each replica. If they differ, it
// returns an error instead for comparisonTime, so that it is called again.
func (s *session) compareReplicas(ctx context.Context) (states []replicaState, err error) {
	if s.comparingSince.IsZero() {
		s.comparingSince = time.Now()
	}
	for _, server := range s.servers {
		state, err := readReplica(ctx, server)
		if err != nil {
			return nil, err
		}
		states = append(states, state)
	}

	if !agree(states) && time.Since(s.comparingSince) < comparisonTime {
		time.Sleep(250 * time.Millisecond)
		return nil, errors.New("the replicas still differ")
	}
	s.comparingSince = time.Time{}
	return states, nil
}

// getPage does without net/http, whose initialization would change the schedules of the saved plans.
func getPage(ctx context.Context, server, path string) (body []byte, err error) {
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", server+":"+monitorPort)
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.Close() })()

	if _, err := fmt.Fprintf(conn, "GET %s HTTP/1.0\r\n\r\n", path); err != nil {
		return nil, err
	}
	response, err := io.ReadAll(conn)
	_, body, _ = bytes.Cut(response, []byte("\r\n\r\n"))
	return body, err
}

func readReplica(ctx context.Context, server string) (state replicaState, err error) {
	body, err := getPage(ctx, server, "/jsz?streams=true")
	if err != nil {
		return state, err
	}

	var page struct {
		Accounts []struct {
			Streams []struct{ State replicaState } `json:"stream_detail"`
		} `json:"account_details"`
	}
	err = json.Unmarshal(body, &page)
	for _, account := range page.Accounts {
		for _, stream := range account.Streams {
			state = stream.State
		}
	}
	return state, err
}

// checkReplicas verifies that the last comparison found equal replicas, which have the message that the dump published.
func (c *checker) checkReplicas() error {
	var states []replicaState
	for _, op := range c.history {
		if op.Err == nil && op.Input.Kind == "compare" {
			states = op.Output.Replicas
		}
	}

	switch {
	case !agree(states):
		return fmt.Errorf("the replicas still differ%s, a minute after the last write: states=%+v", c.describeEmptyPurge(), states)
	case len(states) > 0 && states[0].Last < c.final.Published.Sequence:
		return fmt.Errorf("all replicas end at sequence %d, before the last write", states[0].Last)
	}
	return nil
}

func TestReplicasAreCompared(t *testing.T) {
	last, good := message{2, "b"}, replicaState{Messages: 1, Bytes: 40, First: 2, Last: 2}
	for want, states := range map[string][]replicaState{
		"<nil>":              {good, good, good},
		"still differ":       {good, good, {Messages: 2, Bytes: 80, First: 1, Last: 2}},
		"end at sequence 0,": {{}, {}, {}},
	} {
		err := check(history{
			{Input: request{Kind: "dump"}, Output: report{Published: &last, Read: []message{last}}, Call: 1, Return: 2},
			{Input: request{Kind: "compare"}, Output: report{Replicas: states}, Call: 3, Return: 4},
		}, 3)
		if !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("got %v for %+v, want %q", err, states, want)
		}
	}
}
