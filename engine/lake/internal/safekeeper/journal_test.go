package safekeeper

import (
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/engine/internal/codec"
	"tornpage/engine/lake/internal/proto"
)

func FuzzJournalRecord(f *testing.F) {
	for kind := range recordKinds {
		f.Add(codec.Append(nil, &journalRecord{kind, 1, &proto.CopyState{History: proto.History{{}}}, chunk{records: []byte("wal")}}))
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		if r := new(journalRecord); codec.Decode(b, r) == nil {
			require.Equal(t, b, codec.Append(nil, r))
		}
	})
}
