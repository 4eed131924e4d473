//go:build linux || darwin

package tempfile

import (
	"runtime"
	"syscall"
)

func statVolume(dir string) volume {
	const tmpfs, ramfs = 0x01021994, 0x858458f6 // from linux/magic.h
	var s syscall.Statfs_t
	if syscall.Statfs(dir, &s) != nil {
		return volume{}
	}
	kind := uint64(s.Type) & 0xffffffff
	return volume{known: true, free: int64(s.Bavail) * int64(s.Bsize), inMemory: runtime.GOOS == "linux" && (kind == tmpfs || kind == ramfs)}
}
