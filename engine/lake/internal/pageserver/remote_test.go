package pageserver

import (
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/engine/internal/codec"
	"tornpage/engine/lake/internal/layer"
)

func FuzzIndex(f *testing.F) {
	f.Add(codec.Append(nil, &index{{layers: layer.Stack{{Files: []layer.File{{}}}}}}))
	f.Fuzz(func(t *testing.T, b []byte) {
		if x := new(index); codec.Decode(b, x) == nil {
			require.Equal(t, b, codec.Append(nil, x))
		}
	})
}
