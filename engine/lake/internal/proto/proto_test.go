package proto_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/engine/internal/codec"
	"tornpage/engine/lake/internal/proto"
	"tornpage/engine/page"
	"tornpage/engine/wal"
)

func sampleMessages() []codec.Value {
	members := proto.Membership{3, []proto.Member{{"sk1", 7}}, []proto.Member{{"sk4", 9}}}
	state := proto.CopyState{Membership: members, Term: 2, History: proto.History{{0, 8}, {2, 16}}}
	cluster := proto.ClusterMap{StripePages: 2, Shards: []proto.Attachment{{"ps1", 1, 2}}, Timelines: []proto.Timeline{{Name: "main", Membership: members}}}
	return []codec.Value{
		&proto.Vote{Membership: members}, &proto.VoteReply{true, state}, &proto.Elected{History: state.History}, &proto.Append{Records: []byte("wal")},
		&proto.LSNReply{}, &proto.ReadWAL{}, &proto.WALReply{}, &proto.Recover{History: state.History}, &proto.RecoverReply{State: state},
		&proto.ReadShardWAL{Shard: 1, Shards: 2, StripePages: 2},
		&proto.ShardWAL{0, 64, []proto.WALPart{{End: 24, Records: []byte("wal")}, {End: 48, XID: 5, Ends: true, Pages: []page.ID{{Rel: 1, Block: 2}}}}},
		&proto.ShardWAL{0, 4096, []proto.WALPart{{End: 8, Cleared: []wal.ClearedBits{{Heap: page.ID{Rel: 16384, Block: 300}, Bits: 3}}, HeapOp: wal.InfoHeapUpdate}}},
		&proto.GetPage{}, &proto.PageReply{true, new(page.Page)}, &proto.GetSize{}, &proto.SizeReply{}, &proto.Basebackup{}, &proto.AwaitProgress{},
		&proto.BasebackupReply{Running: wal.Running{XIDs: []uint32{4}}}, &proto.CreateBranch{Name: "b"}, &proto.DeleteBranch{}, &proto.MoveShard{}, &proto.Lease{},
		&proto.MoveSafekeepers{Nodes: []string{"sk4"}}, &proto.Heartbeat{cluster, []proto.Directive{{}}}, &proto.HeartbeatReply{[]proto.CopyState{state}, 1, []proto.Progress{{}}},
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
	m := proto.Membership{Members: []proto.Member{{"a", 1}, {"b", 2}, {"c", 4}}, Next: []proto.Member{{"a", 1}, {"b", 2}, {"c", 8}}}
	for copies, want := range map[uint64]bool{1 | 2: true, 1 | 4: false, 1 | 8: false, 4 | 8: false, 1 | 4 | 8: true} {
		require.Equal(t, want, m.Quorum(2, func(m proto.Member) bool { return m.Copy&copies != 0 }), "copies %04b", copies)
	}
}
