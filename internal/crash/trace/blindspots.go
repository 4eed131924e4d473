//go:build linux && (amd64 || arm64)

package trace

import (
	"fmt"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"

	"tornpage/internal/crash"
	"tornpage/internal/format"
)

// splitLines detects an acknowledgement that is printed in parts, with file operations between
// them. It is recorded at its newline, although its first part may have been the real promise.
type splitLines struct {
	lineThread   int    // that began the incomplete line
	lineOps      int    // the number of operations at that time
	linePrograms int    // processes.programs at that time
	isLineHeld   bool   // that thread, or a process that is new since, has made a recorded call
	splitLine    string // the first part of the first such acknowledgement
}

func (r *recorder) noteCallWithinLine(c *call) {
	if len(r.acksLine) > 0 && (c.tid == r.lineThread || r.processOf(c.tid).program > r.linePrograms) {
		r.isLineHeld = true
	}
}

// noteLinePart is called before text is added to the incomplete line.
func (r *recorder) noteLinePart(c *call, part []byte, endsLine bool) {
	if len(r.acksLine) == 0 {
		r.lineThread, r.lineOps, r.linePrograms, r.isLineHeld = c.tid, len(r.Ops), r.programs, false
		return
	}

	// Python prints the newline with a call of its own, and other threads may run in between.
	isOnePrint := c.tid == r.lineThread && endsLine && len(part) == 0 && !r.isLineHeld
	if len(r.Ops) > r.lineOps && !isOnePrint && r.splitLine == "" {
		r.splitLine = string(r.acksLine)
	}
}

// leadsOutside reports whether a symbolic link leads to a file or directory outside the tested one.
func (r *recorder) leadsOutside(link string) bool {
	target, err := filepath.EvalSymlinks(link)
	if _, inside := crash.Inside(r.Dir, target); inside || err != nil {
		return false
	}
	info, err := os.Stat(target)
	return err == nil && (info.IsDir() || info.Mode().IsRegular())
}

// blindSpots returns Result.BlindSpots.
func (r *recorder) blindSpots() (spots []string) {
	if r.splitLine != "" {
		spots = append(spots, fmt.Sprintf("the workload printed %.40q without a newline and made more file operations; an acknowledgement "+
			"is recorded only at the end of its line, so one that comes before its sync can go unnoticed; print whole lines", r.splitLine))
	}
	spots = append(spots, r.stagingGaps...)
	if r.outwardLink != "" {
		spots = append(spots, fmt.Sprintf("the symbolic link %v leads out of the directory, where no crash loses anything; "+
			"if the workload writes its target, keep that inside $TORNPAGE_DIR", r.outwardLink))
	}
	if len(r.storedTo) > 0 {
		files := r.storedTo[0].String()
		if len(r.storedTo) > 1 {
			files += " and " + format.Plural(len(r.storedTo)-1, "other file")
		}
		spots = append(spots, fmt.Sprintf("the workload maps %s for writing; stores to a mapping are seen only at the next "+
			"file operation or acknowledgement, so no image has a crash between two of them", files))
	}
	if kind := UnusualFileSystem(r.Dir); kind != "" {
		spots = append(spots, fmt.Sprintf("the workload ran on %s, where programs can skip syncs or use other calls than on a "+
			"local disk; set TMPDIR to a directory on a disk", kind))
	}
	return spots
}

// UnusualFileSystem returns the type of a directory's file system if programs are known to
// behave differently on it, and otherwise "". MariaDB, for one, does not sync its log in /dev/shm.
func UnusualFileSystem(dir string) string {
	var s unix.Statfs_t
	if unix.Statfs(dir, &s) != nil {
		return ""
	}
	return map[uint32]string{
		unix.TMPFS_MAGIC: "tmpfs", unix.RAMFS_MAGIC: "ramfs", unix.HUGETLBFS_MAGIC: "hugetlbfs",
		unix.NFS_SUPER_MAGIC: "NFS", unix.CIFS_SUPER_MAGIC: "SMB", unix.SMB2_SUPER_MAGIC: "SMB", unix.V9FS_MAGIC: "9p",
		unix.CEPH_SUPER_MAGIC: "CephFS", unix.FUSE_SUPER_MAGIC: "FUSE", unix.MSDOS_SUPER_MAGIC: "FAT", unix.EXFAT_SUPER_MAGIC: "exFAT",
	}[uint32(s.Type)]
}
