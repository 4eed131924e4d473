package hostdisk

import (
	"os"
	"path/filepath"
	"slices"
)

// layout says where the data files and the WAL are, and whether one device holds both.
type layout struct {
	dataDir, walDir string
	shared          bool
	reason          string
}

// findLayout compares the devices of two directories. Without walDir it looks for
// PostgreSQL's pg_wal in dataDir, which may be a link or a mount point.
func findLayout(dataDir, walDir string) (layout, error) {
	if walDir == "" {
		walDir = filepath.Join(dataDir, "pg_wal")
		if _, err := os.Lstat(walDir); os.IsNotExist(err) {
			return layout{dataDir, dataDir, true, "one directory was measured; see --wal-dir"}, nil
		}
	}
	dataVolume, dataDisks, err := devicesOf(dataDir)
	if err != nil {
		return layout{}, err
	}
	walVolume, walDisks, err := devicesOf(walDir)
	if err != nil {
		return layout{}, err
	}
	l := layout{dataDir: dataDir, walDir: walDir}
	switch {
	case dataVolume == walVolume:
		l.shared, l.reason = true, "WAL and data are on one file system"
	case slices.ContainsFunc(dataDisks, func(disk string) bool { return slices.Contains(walDisks, disk) }):
		l.shared, l.reason = true, "WAL and data are on file systems of one disk"
	case len(dataDisks) == 0 || len(walDisks) == 0:
		l.reason = "assumed: two file systems, on unknown disks"
	default:
		l.reason = "WAL and data are on different disks"
	}
	return l, nil
}

// disksBelow returns the disks that hold a block device, given its directory in Linux's
// sysfs. It follows partitions, RAID and the device mapper. It returns nil if there is no
// such directory.
func disksBelow(sysfsDir string) (disks []string) {
	dir, err := filepath.EvalSymlinks(sysfsDir)
	if err != nil {
		return nil
	}
	if _, err := os.Stat(filepath.Join(dir, "partition")); err == nil {
		dir = filepath.Dir(dir)
	}
	lower, _ := os.ReadDir(filepath.Join(dir, "slaves")) // a plain disk may not have the directory
	if len(lower) == 0 {
		return []string{filepath.Base(dir)}
	}
	for _, device := range lower {
		disks = append(disks, disksBelow(filepath.Join(dir, "slaves", device.Name()))...)
	}
	return disks
}
