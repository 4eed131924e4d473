package main

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"sync"
	"syscall"
	"time"

	"github.com/hanwen/go-fuse/v2/fs"
	"github.com/hanwen/go-fuse/v2/fuse"

	"tornpage/experiments/evidence/fidelity/rig/rigcase"
)

const (
	imageName       = "disk"
	imageSize int64 = 4 << 30
)

// The requests to a disk's helper. Both are answered with the counters, in JSON.
const (
	limitRequest   = "limit"
	unlimitRequest = "unlimit"
)

// disk is an image file in memory that behaves as a device with one FIFO queue. A read or
// write occupies it for the longer of 1/iops and its transfer time. A flush takes syncTime
// without occupying it, and a read takes a further readTime in the same way. While it is not
// limited, it neither delays nor counts.
type disk struct {
	fs.Inode
	image                []byte
	syncTime, readTime   time.Duration
	bytesPerSecond, iops float64

	mu       sync.Mutex
	limited  bool
	freeAt   time.Time
	counters rigcase.DiskCounters
}

// serveDisk serves the image in dir until standard input ends.
func serveDisk(dir string, d *disk) (err error) {
	size := imageSize // not a constant, which would overflow a 32-bit int
	d.image, err = syscall.Mmap(-1, 0, int(size), syscall.PROT_READ|syscall.PROT_WRITE,
		syscall.MAP_ANON|syscall.MAP_PRIVATE|syscall.MAP_NORESERVE)
	if err != nil {
		return fmt.Errorf("map the disk image: %w", err)
	}
	root := &fs.Inode{}
	_, err = fs.Mount(dir, root, &fs.Options{
		MountOptions: fuse.MountOptions{DirectMount: true, MaxWrite: 1 << 20, MaxBackground: 32, ExtraCapabilities: fuse.CAP_ASYNC_DIO},
		OnAdd: func(ctx context.Context) {
			root.AddChild(imageName, root.NewPersistentInode(ctx, d, fs.StableAttr{}), false)
		},
	})
	if err != nil {
		return fmt.Errorf("mount FUSE: %w", err)
	}
	fmt.Println("ready")
	for requests := bufio.NewScanner(os.Stdin); requests.Scan(); {
		if err := json.NewEncoder(os.Stdout).Encode(d.setLimited(requests.Text() == limitRequest)); err != nil {
			return err
		}
	}
	return nil
}

func (d *disk) setLimited(limited bool) rigcase.DiskCounters {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.limited = limited
	return d.counters
}

// enqueue returns when a request that arrives at now completes.
func (d *disk) enqueue(now time.Time, bytes int, isRead bool) time.Time {
	d.mu.Lock()
	defer d.mu.Unlock()
	if !d.limited {
		return now
	}
	d.counters.Ops++
	d.counters.Bytes += int64(bytes)
	if isRead {
		d.counters.Reads++
	}
	if d.freeAt.Before(now) {
		d.freeAt = now
	}
	seconds := max(1/d.iops, float64(bytes)/d.bytesPerSecond)
	d.freeAt = d.freeAt.Add(milliseconds(1000 * seconds))
	if isRead {
		return d.freeAt.Add(d.readTime)
	}
	return d.freeAt
}

// flush returns when a flush that arrives at now completes.
func (d *disk) flush(now time.Time) time.Time {
	d.mu.Lock()
	defer d.mu.Unlock()
	if !d.limited {
		return now
	}
	d.counters.Flushes++
	return now.Add(d.syncTime)
}

func (d *disk) Getattr(_ context.Context, _ fs.FileHandle, out *fuse.AttrOut) syscall.Errno {
	out.Mode, out.Size = 0o600, uint64(imageSize)
	return 0
}

func (d *disk) Open(context.Context, uint32) (fs.FileHandle, uint32, syscall.Errno) {
	return nil, fuse.FOPEN_DIRECT_IO | fuse.FOPEN_PARALLEL_DIRECT_WRITES, 0
}

func (d *disk) Read(_ context.Context, _ fs.FileHandle, to []byte, at int64) (fuse.ReadResult, syscall.Errno) {
	sleepUntil(d.enqueue(time.Now(), len(to), true))
	return fuse.ReadResultData(to[:copy(to, d.image[min(at, imageSize):])]), 0
}

func (d *disk) Write(_ context.Context, _ fs.FileHandle, from []byte, at int64) (uint32, syscall.Errno) {
	sleepUntil(d.enqueue(time.Now(), len(from), false))
	return uint32(copy(d.image[min(at, imageSize):], from)), 0
}

func (d *disk) Fsync(context.Context, fs.FileHandle, uint32) syscall.Errno {
	sleepUntil(d.flush(time.Now()))
	return 0
}
