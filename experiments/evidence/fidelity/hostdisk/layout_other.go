//go:build !unix

package hostdisk

import (
	"path/filepath"
	"strings"
)

// devicesOf identifies the drive of dir. The disks below it are not known.
func devicesOf(dir string) (volume string, disks []string, err error) {
	if dir, err = filepath.Abs(dir); err == nil {
		dir, err = filepath.EvalSymlinks(dir)
	}
	return strings.ToUpper(filepath.VolumeName(dir)), nil, err
}
