//go:build unix

package hostdisk

import (
	"fmt"
	"io/fs"

	"golang.org/x/sys/unix"
)

// devicesOf identifies the file system of dir and, on Linux, the disks below it.
func devicesOf(dir string) (volume string, disks []string, err error) {
	var stat unix.Stat_t
	if err := unix.Stat(dir, &stat); err != nil {
		return "", nil, &fs.PathError{Op: "stat", Path: dir, Err: err}
	}
	volume = fmt.Sprintf("%d:%d", unix.Major(uint64(stat.Dev)), unix.Minor(uint64(stat.Dev)))
	return volume, disksBelow("/sys/dev/block/" + volume), nil
}
