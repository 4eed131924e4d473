package format

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestMessage(t *testing.T) {
	type Header struct{ CommitLSN, ReadShardWAL int }
	type node int
	type message struct {
		Header
		ID       int `text:"-"`
		SCL      int `text:"complete"`
		Granted  bool
		Lease    time.Duration
		Body     []byte
		Previous *Header
		Nodes    []node
		private  int
	}
	name := func(value any) string {
		if n, ok := value.(node); ok {
			return string(rune('a' + n))
		}
		return ""
	}

	require.Equal(t, "ping", Message("ping", message{ID: 1, private: 2, Body: []byte{}, Previous: &Header{}}, nil))
	require.Equal(t, "vote, commit LSN 1, complete 2, granted, lease 1s, body of 2 bytes, previous (read shard WAL 3), nodes [a b]",
		Message("vote", &message{Header{CommitLSN: 1}, 9, 2, true, time.Second, []byte{0, 0}, &Header{ReadShardWAL: 3}, []node{0, 1}, 0}, name))
	require.Equal(t, "nodes [(1 more) a a a a a a a a]", Fields(message{Nodes: make([]node, 9)}, name))
}
