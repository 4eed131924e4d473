//go:build linux && (amd64 || arm64)

package vfs

import (
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/sim/simdisk"
)

// os.WriteFile creates and truncates a file in one call. If the program syncs only the file, the sync of the directory is missing, not late.
func TestSyncOfAFileDoesNotCountForItsName(t *testing.T) {
	const stack = "main.put at main.go:39"
	creation := &Change{Stack: stack, Sync: "fsync of the directory /data", target: syncTarget{directory: "data"}}
	truncation := &Change{Stack: stack, Sync: "fsync of /data/a", target: syncTarget{file: &simdisk.Inode{}}}

	var h History
	h.add(creation)
	h.add(truncation)
	truncation.State = SyncBegun
	h.endSync([]*Change{truncation}, 0, nil)

	require.True(t, h.WasSynced(truncation))
	require.False(t, h.WasSynced(creation))
}
