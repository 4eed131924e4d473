package quorum

import (
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/engine/page"
	"tornpage/engine/quorum/wire"
	"tornpage/engine/wal"
)

func TestChangesByPage(t *testing.T) {
	first, second := page.ID{Rel: 16384}, page.ID{Rel: 16384, Block: 1}
	log := groupLog{durable: []*entry{
		{end: 10, refs: []wire.Ref{{Page: first}, {Page: second}, {Group: 1, Page: page.ID{Rel: 16385}}}},
		{end: 20, refs: []wire.Ref{{Page: page.ID{Rel: 16384, Block: wire.Cut}, Before: 1}}},
	}}

	require.Equal(t, map[page.ID]wal.LSN{first: 10, second: 0}, log.changesByPage(20))
	require.Equal(t, map[page.ID]wal.LSN{first: 10, second: 20}, log.changesByPage(10))
}
