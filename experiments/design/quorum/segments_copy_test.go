package quorum

import (
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/engine/page"
	"tornpage/engine/quorum/wire"
)

func TestPagesAt(t *testing.T) {
	first, second := page.ID{Rel: 16384}, page.ID{Rel: 16384, Block: 1}
	log := groupLog{durable: []*entry{
		{end: 10, refs: []wire.Ref{{Page: first}, {Page: second}, {Group: 1, Page: page.ID{Rel: 16385}}}},
		{end: 20, refs: []wire.Ref{{Page: page.ID{Rel: 16384, Block: wire.Cut}, Before: 1}}},
	}}

	require.Equal(t, map[page.ID]pageState{first: {lsn: 10}, second: {lsn: 20, isTruncated: true}}, log.pagesAt(20))
	require.Equal(t, map[page.ID]pageState{first: {lsn: 10}, second: {lsn: 10, isTruncatedLater: true}}, log.pagesAt(10))
	require.Equal(t, map[page.ID]pageState{first: {changesLater: true}, second: {changesLater: true, isTruncatedLater: true}}, log.pagesAt(0))
}
