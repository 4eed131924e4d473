package register_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/engine/internal/codec"
	"tornpage/engine/quorum/internal/register"
	"tornpage/engine/quorum/member"
)

// FuzzDecode checks that an accepted record encodes to the same bytes, from which Swap computes its ETag.
func FuzzDecode(f *testing.F) {
	group, err := member.New(member.TwoOfThree, []member.Member{{Node: 0}, {Node: 4}, {Node: 2}})
	require.NoError(f, err)
	record := register.Record{Version: 7, Epoch: 5, Owner: 99, PublishedBy: 4, Groups: []member.Group{group, group}, Lost: []member.Node{1, 3}}
	decoded, err := register.Decode(record.Encode())
	require.NoError(f, err)
	require.Equal(f, record, decoded)

	f.Add(record.Encode())
	f.Add(register.Record{}.Encode())
	f.Fuzz(func(t *testing.T, b []byte) {
		if len(b) >= codec.HeaderSize {
			b = codec.Seal(b) // so that mutations get past the checksum
		}
		if r, err := register.Decode(b); err == nil {
			require.Equal(t, b, r.Encode())
		}
	})
}
