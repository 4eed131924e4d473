package proto

import (
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/engine/internal/codec"
	"tornpage/engine/page"
	"tornpage/engine/wal"
)

func sampleMessages() []codec.Value {
	members := Membership{3, []Member{{"sk1", 7}}, []Member{{"sk4", 9}}}
	state := CopyState{Membership: members, Term: 2, History: History{{0, 8}, {2, 16}}}
	cluster := ClusterMap{StripePages: 2, Shards: []Attachment{{"ps1", 1, 2}}, Timelines: []Timeline{{Name: "main", Membership: members}}}
	return []codec.Value{
		&Vote{Membership: members}, &VoteReply{true, state}, &Elected{History: state.History}, &Append{Records: []byte("wal")},
		&LSNReply{}, &ReadWAL{}, &WALReply{}, &Recover{History: state.History}, &RecoverReply{State: state},
		&ReadShardWAL{Shard: 1, Shards: 2, StripePages: 2},
		&ShardWAL{0, 64, []WALPart{{End: 24, Records: []byte("wal")}, {End: 48, XID: 5, Ends: true, Pages: []page.ID{{Rel: 1, Block: 2}}}}},
		&ShardWAL{0, 4096, []WALPart{{End: 8, Cleared: []wal.ClearedBits{{Heap: page.ID{Rel: 16384, Block: 300}, Bits: 3}}, HeapOp: wal.InfoHeapUpdate}}},
		&GetPage{}, &PageReply{true, new(page.Page)}, &GetSize{}, &SizeReply{}, &Basebackup{}, &AwaitProgress{},
		&BasebackupReply{Running: wal.Running{XIDs: []uint32{4}}}, &CreateBranch{Name: "b"}, &DeleteBranch{}, &MoveShard{}, &Lease{},
		&MoveSafekeepers{Nodes: []string{"sk4"}}, &Heartbeat{cluster, []Directive{{}}}, &HeartbeatReply{[]CopyState{state}, 1, []Progress{{}}},
	}
}

// FuzzMessages checks that whatever decodes encodes to the same bytes.
func FuzzMessages(f *testing.F) {
	for _, m := range sampleMessages() {
		b := codec.Append(nil, m)
		require.NoError(f, codec.Decode(b, m))
		require.Error(f, codec.Decode(b[:len(b)-1], m))
		f.Add(b)
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		for _, m := range sampleMessages() {
			if codec.Decode(b, m) == nil {
				require.Equal(t, b, codec.Append(nil, m))
			}
		}
	})
}

func TestJointQuorumNeedsBothMajorities(t *testing.T) {
	m := Membership{Members: []Member{{"a", 1}, {"b", 2}, {"c", 4}}, Next: []Member{{"a", 1}, {"b", 2}, {"c", 8}}}
	for copies, want := range map[uint64]bool{1 | 2: true, 1 | 4: false, 1 | 8: false, 4 | 8: false, 1 | 4 | 8: true} {
		require.Equal(t, want, m.Quorum(func(m Member) bool { return m.Copy&copies != 0 }), "copies %04b", copies)
	}
}
