package simdisk

// Report says what a power-off did. It belongs to the caller.
type Report struct {
	Crash       uint64 // which power-off of the disk, from 1
	NamesAtRisk int    // name operations since the last directory sync
	NamesKept   int    // those that persisted
	Files       []FileReport
	Digest      uint64 // of every choice made, for the trace

	// Undone are the name operations that did not persist, in order.
	Undone []NameChange `json:"-"`
}

// NameChange is an operation on a directory.
type NameChange struct {
	Kind     string // "create", "remove" or "rename"
	Name, To string // To is the new name of a rename
}

// FileReport is a file that had something at risk, in order of creation.
type FileReport struct {
	Name       string
	Mode       Mode
	AtRisk     int // sectors that a sync would have brought down
	New        int // of them and of Lost: kept the newest bytes,
	Old        int // went back to the persisted ones,
	Between    int // or became a version in between
	Lost       int // sectors that were visible in the cache alone: Old, all of them
	SizeBefore int64
	Size       int64
	Torn       []int64 // pages (8 KiB, from 0) that are a mixture of versions
}

// Torn counts the torn pages of all files.
func (r *Report) Torn() int {
	n := 0
	for i := range r.Files {
		n += len(r.Files[i].Torn)
	}
	return n
}

// Stats counts what a disk did since New.
type Stats struct {
	Reads, Writes, Syncs, DirSyncs uint64 // calls
	ReadBytes, WrittenBytes        uint64 // of the calls
	CacheHits                      uint64 // reads that the cache served
	DeviceReads                    uint64 // pages read from the device
	Evicted                        uint64 // pages pushed out of the cache
	WrittenBack                    uint64 // bytes that the kernel's flusher sent to the device
	Reverted                       uint64 // sectors that showed old bytes after eviction
	Overflows                      uint64 // writes that did not fit into Config.Size
	PowerOffs, Losses              uint64
	Struck                         [numFaults]uint64 // faults that struck, by kind
	// RequestTime and TransferTime are the nanoseconds of the device's capacity that were
	// used, by the number of requests and by their bytes. Either can be the limit.
	// Disks that share a device all report the device's total.
	RequestTime, TransferTime int64
	// BusyTime is how long a Profile.Serial device was occupied, which may exceed both.
	BusyTime int64
	// DeviceWrittenBytes is what this disk sent to the device, with the file system's own writes.
	DeviceWrittenBytes uint64
}

// Stats gives the counters.
func (d *Disk) Stats() Stats {
	s := d.stats
	s.Evicted = d.cache.evicted
	s.RequestTime, s.TransferTime = d.dev.requestTime, d.dev.transferTime
	s.BusyTime, s.DeviceWrittenBytes = d.dev.busyTime, d.dev.writtenBytes
	s.Struck[Stall] += d.dev.struckStall
	s.Struck[Slow] += d.dev.struckSlow
	return s
}
