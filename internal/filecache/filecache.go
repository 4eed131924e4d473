// Package filecache keeps large results between invocations, in a directory that
// several processes may use at once.
//
// An entry is one file: the payload, its metadata, the metadata's length (8 bytes) and
// a CRC-32C of the key and all that (4 bytes). It appears by a rename and never changes.
// It is not synced, because the checksum also detects what a power failure leaves.
package filecache

import (
	"bufio"
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"hash"
	"hash/crc32"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"time"

	"tornpage/internal/tempfile"
)

// Cache is a directory of entries that together take at most Limit bytes.
type Cache struct {
	Dir   string
	Limit int64
}

const (
	trailerSize = 12
	bufferSize  = 1 << 20
	// maxUnused is when an entry is removed although there is room for it.
	maxUnused = 7 * 24 * time.Hour
	// maxStalled is when an unfinished entry is taken to be that of a killed process.
	maxStalled = 10 * time.Minute
	// minFree is the disk space that a new entry must leave.
	minFree = 2 << 30
)

// ErrDamaged reports an entry that was truncated or changed, and has been removed.
var ErrDamaged = errors.New("the entry is damaged")

func (c Cache) path(key string) string {
	digest := sha256.Sum256([]byte(key))
	return filepath.Join(c.Dir, fmt.Sprintf("%x.entry", digest[:16]))
}

func newChecksum(key string) hash.Hash32 {
	sum := crc32.New(crc32.MakeTable(crc32.Castagnoli))
	sum.Write([]byte(key))
	return sum
}

// Size returns the bytes of the entry for a key, or 0 if there is none.
func (c Cache) Size(key string) int64 {
	if info, err := os.Stat(c.path(key)); err == nil {
		return info.Size()
	}
	return 0
}

// Get verifies an entry and returns its file, which starts with the payload. It copies
// what it reads to progress, whose error cancels it. A missing entry is fs.ErrNotExist.
func (c Cache) Get(key string, progress io.Writer) (file *os.File, metadata []byte, err error) {
	if file, err = os.Open(c.path(key)); err != nil {
		return nil, nil, err
	}
	if metadata, err = verify(file, key, progress); err != nil {
		_ = file.Close()
		if errors.Is(err, ErrDamaged) {
			_ = os.Remove(file.Name())
		}
		return nil, nil, fmt.Errorf("%s: %w", file.Name(), err)
	}
	_ = os.Chtimes(file.Name(), time.Time{}, time.Now()) // only orders evictions
	return file, metadata, nil
}

func verify(file *os.File, key string, progress io.Writer) ([]byte, error) {
	size, err := file.Seek(0, io.SeekEnd)
	if err != nil || size < trailerSize {
		return nil, cmp.Or(err, ErrDamaged)
	}
	sum, trailer := newChecksum(key), make([]byte, trailerSize)
	if _, err := io.CopyBuffer(io.MultiWriter(sum, progress), io.NewSectionReader(file, 0, size-4), make([]byte, bufferSize)); err != nil {
		return nil, err
	}
	_, err = file.ReadAt(trailer, size-trailerSize)
	length := binary.LittleEndian.Uint64(trailer)
	if err != nil || binary.LittleEndian.Uint32(trailer[8:]) != sum.Sum32() || length > uint64(size-trailerSize) {
		return nil, ErrDamaged
	}
	return io.ReadAll(io.NewSectionReader(file, size-trailerSize-int64(length), int64(length)))
}

// Put stores a payload of about size bytes, which write produces, and returns its file. It
// evicts the least recently used entries to make room. Equal keys must have equal payloads.
func (c Cache) Put(key string, size int64, write func(io.Writer) (metadata []byte, err error)) (*os.File, error) {
	if size > c.Limit {
		return nil, fmt.Errorf("its %d MiB exceed the cache's limit of %d MiB", size>>20, c.Limit>>20)
	}
	if err := os.MkdirAll(c.Dir, 0o700); err != nil {
		return nil, err
	}
	if c.evict(c.Limit - size); tempfile.Free(c.Dir)-size < minFree {
		return nil, fmt.Errorf("its %d MiB would leave less than %d GiB free in %s", size>>20, minFree>>30, c.Dir)
	}
	path := c.path(key)
	temp, err := os.CreateTemp(c.Dir, filepath.Base(path)+".")
	if err != nil {
		return nil, err
	}
	defer func() { _ = os.Remove(temp.Name()) }()
	if err := cmp.Or(writeEntry(temp, key, write), temp.Close()); err != nil {
		return nil, err
	}
	if err := os.Rename(temp.Name(), path); err != nil {
		return nil, err
	}
	defer c.evict(c.Limit) // other processes may have added entries meanwhile
	return os.Open(path)
}

func writeEntry(file *os.File, key string, write func(io.Writer) ([]byte, error)) error {
	sum := newChecksum(key)
	w := bufio.NewWriterSize(io.MultiWriter(file, sum), bufferSize)
	metadata, err := write(w)
	if err != nil {
		return err
	}
	_, _ = w.Write(binary.LittleEndian.AppendUint64(metadata, uint64(len(metadata)))) // Flush returns its error
	if err := w.Flush(); err != nil {
		return err
	}
	return binary.Write(file, binary.LittleEndian, sum.Sum32())
}

// entryName matches entries, finished or not. No other file is ever removed.
var entryName = regexp.MustCompile(`^[0-9a-f]{32}\.entry(\.\d+)?$`)

// entries lists the cache's files, the most recently used first.
func (c Cache) entries() (files []fs.FileInfo, err error) {
	all, err := os.ReadDir(c.Dir)
	for _, e := range all {
		if info, err := e.Info(); err == nil && entryName.MatchString(e.Name()) {
			files = append(files, info)
		}
	}
	slices.SortFunc(files, func(a, b fs.FileInfo) int { return b.ModTime().Compare(a.ModTime()) })
	return files, err
}

// evict removes stale entries, and those that do not fit in so many bytes. A process
// that has one open can still read it.
func (c Cache) evict(room int64) {
	files, _ := c.entries()
	for _, f := range files {
		room -= f.Size()
		age, finished := time.Since(f.ModTime()), filepath.Ext(f.Name()) == ".entry"
		if finished && (room < 0 || age > maxUnused) || !finished && age > maxStalled {
			_ = os.Remove(filepath.Join(c.Dir, f.Name()))
			room += f.Size()
		}
	}
}

// Clear removes every entry, and returns their number and size.
func (c Cache) Clear() (count int, bytes int64, err error) {
	files, err := c.entries()
	if errors.Is(err, fs.ErrNotExist) {
		return 0, 0, nil
	}
	for _, f := range files {
		if e := os.Remove(filepath.Join(c.Dir, f.Name())); e == nil {
			count, bytes = count+1, bytes+f.Size()
		} else if !errors.Is(e, fs.ErrNotExist) {
			err = errors.Join(err, e)
		}
	}
	return count, bytes, err
}
