package lazyrestore

import (
	"encoding/binary"
	"strings"
	"time"

	"tornpage/engine/host"
	"tornpage/engine/objects"
	"tornpage/engine/volume/lazy"
)

// A generated chunk is identified by a stamp in its first bytes, and only the stamp is
// stored. A read returns the stamp of its chunk, so that scans verify what they get.
const stampSize = 8

// generatedSource is object storage with S3's latency.
type generatedSource struct {
	m       host.Machine
	latency objects.Latency
	rand    host.Rand
	buffer  []byte // shared, because stampFile.WriteAt never blocks
}

func (s *generatedSource) GetChunk(id lazy.ChunkID) ([]byte, error) {
	s.m.Sleep(s.latency.Draw(&s.rand, chunkSize))
	copy(s.buffer, id[:stampSize])
	return s.buffer, nil
}

// stampDisk is a gp3 volume for generated chunks. Reads queue for its IOPS and
// throughput. Loading happens inside the storage service and uses neither. Names and the
// chunk map are on an ordinary simulated disk.
type stampDisk struct {
	host.Disk
	m                host.Machine
	iops, throughput int64
	busyUntil        time.Duration
	files            map[string]*stampFile
}

func (d *stampDisk) Open(name string, class host.FileClass, create bool) (host.File, error) {
	f, err := d.Disk.Open(name, class, create)
	if err != nil || strings.HasPrefix(name, ".") {
		return f, err
	}
	if d.files[name] == nil {
		d.files[name] = &stampFile{d: d}
	}
	return d.files[name], f.Close()
}

type stampFile struct {
	d      *stampDisk
	stamps []uint64
}

func operations(bytes int64) int64 { return (bytes + maxIO - 1) / maxIO }

func (f *stampFile) ReadAt(b []byte, off int64) (int, error) {
	d, n, now := f.d, int64(len(b)), f.d.m.Now()
	start := max(now, d.busyUntil)
	d.busyUntil = start + time.Duration(max(operations(n)*1e9/d.iops, n*1e9/d.throughput))
	stamp := f.stamps[off/chunkSize]
	d.m.Sleep(start + readLatency - now)
	binary.LittleEndian.PutUint64(b[:stampSize], stamp)
	return len(b), nil
}

func (f *stampFile) WriteAt(b []byte, off int64) (int, error) {
	f.stamps[off/chunkSize] = binary.LittleEndian.Uint64(b)
	return len(b), nil
}

func (f *stampFile) Truncate(size int64) error { f.stamps = make([]uint64, size/chunkSize); return nil }
func (f *stampFile) Size() (int64, error)      { return int64(len(f.stamps)) * chunkSize, nil }
func (f *stampFile) Sync() error               { return nil }
func (f *stampFile) Close() error              { return nil }
