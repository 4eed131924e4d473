package wire_test

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"tornpage/engine/page"
	"tornpage/engine/quorum/wire"
)

func TestPackPage(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var want page.Page
		used, blocks := rapid.Uint32().Draw(t, "used"), 0
		for i := range 32 {
			if used>>i&1 == 1 {
				want[i*256+int(rapid.Byte().Draw(t, "offset"))] = byte(i + 1)
				blocks++
			}
		}
		var m wire.Message
		inPlace, got := want, page.Page(bytes.Repeat([]byte{0xff}, page.Size))
		m.PackPage(&inPlace, &inPlace)
		require.Len(t, m.Body, blocks*256)
		require.True(t, m.UnpackPage(&got))
		require.True(t, want == got)

		m.Count ^= 1 << rapid.IntRange(0, 31).Draw(t, "bit")
		require.False(t, m.UnpackPage(&got))
	})
}
