//go:build !linux

package oshost

func (f *file) readCached([]byte, int64) bool { return false }

func adviseHugePages([]byte) {}
