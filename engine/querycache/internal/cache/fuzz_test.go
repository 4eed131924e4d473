package cache_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/engine/internal/codec"
	"tornpage/engine/querycache/internal/cache"
	"tornpage/engine/querycache/internal/lease"
)

func FuzzEntry(f *testing.F) {
	f.Add(codec.Append(nil, &cache.Entry{Tables: []lease.Table{1}, Result: []byte{2}}))
	f.Fuzz(func(t *testing.T, data []byte) {
		if decoded := new(cache.Entry); codec.Decode(data, decoded) == nil {
			require.Equal(t, data, codec.Append(nil, decoded))
		}
	})
}
