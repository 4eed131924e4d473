package lazy

import (
	"errors"
	"fmt"
	"hash/crc32"
	"slices"

	"tornpage/engine/errkind"
	"tornpage/engine/host"
)

// The chunk map is written as mapNew. Renaming it to mapRestoring commits a restore,
// and renaming that to mapName says that the files have been created.
const (
	reservedPrefix = ".lazy-"
	mapNew         = reservedPrefix + "new"
	mapRestoring   = reservedPrefix + "restoring"
	mapName        = reservedPrefix + "map"
)

// The file holds the bitmap, the manifest and the bitmap's length (8 bytes). Each
// sector of the bitmap has its own checksum, so no torn write can invalidate it.
const (
	sectorSize  = 512
	sectorBytes = sectorSize - crc32.Size
	sectorBits  = 8 * sectorBytes
)

// chunkMap is the durable record of the chunks that no longer come from the snapshot.
type chunkMap struct {
	file     host.File
	manifest *Manifest
	bitmap   []byte
}

func bitmapSize(m *Manifest) int64 { return ceilDiv(int64(m.chunks()), sectorBits) * sectorSize }

func encodeChunkMap(m *Manifest) []byte {
	empty := appendChecksum(make([]byte, sectorBytes))
	bitmap := slices.Repeat(empty, int(bitmapSize(m)/sectorSize))
	return slices.Concat(bitmap, m.encode(), le.AppendUint64(nil, uint64(len(bitmap))))
}

func (c *chunkMap) decode(b []byte) (err error) {
	end := len(b) - 8
	if end < 0 || le.Uint64(b[end:]) > uint64(end) {
		return errors.New("the file is truncated")
	}
	c.bitmap = slices.Clone(b[:le.Uint64(b[end:])])
	if c.manifest, err = decodeManifest(b[len(c.bitmap):end]); err != nil {
		return err
	}
	if int64(len(c.bitmap)) != bitmapSize(c.manifest) {
		return errors.New("the bitmap does not match the manifest")
	}
	for at := 0; at < len(c.bitmap); at += sectorSize {
		if !checksumOK(c.bitmap[at:][:sectorSize]) {
			return errkind.Damagedf("wrong checksum in the sector at offset %d", at)
		}
	}
	return nil
}

func openChunkMap(disk host.Disk, name string) (*chunkMap, error) {
	f, err := disk.Open(name, host.ClassControl, false)
	if err != nil {
		return nil, err
	}
	c := &chunkMap{file: f}
	size, err := f.Size()
	b := make([]byte, size)
	if err == nil {
		_, err = f.ReadAt(b, 0)
	}
	if err == nil {
		err = c.decode(b)
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("chunk map %s: %w", name, err), f.Close())
	}
	return c, nil
}

func bitPosition(chunk int) (offset int, mask byte) {
	return chunk/sectorBits*sectorSize + chunk%sectorBits/8, 1 << (chunk % 8)
}

func (c *chunkMap) has(chunk int) bool {
	offset, mask := bitPosition(chunk)
	return c.bitmap[offset]&mask != 0
}

// add durably sets the bits of the chunks. Calls must not overlap.
func (c *chunkMap) add(chunks []int) error {
	var sectors []int
	for _, chunk := range chunks {
		offset, mask := bitPosition(chunk)
		c.bitmap[offset] |= mask
		sectors = append(sectors, offset-offset%sectorSize)
	}
	slices.Sort(sectors)
	for _, at := range slices.Compact(sectors) {
		if _, err := c.file.WriteAt(appendChecksum(c.bitmap[at:][:sectorBytes]), int64(at)); err != nil {
			return err
		}
	}
	return c.file.Sync()
}

// rewrite makes the bits that were read durable. After a kill or a failed sync they
// may exist only in the page cache.
func (c *chunkMap) rewrite() error {
	if _, err := c.file.WriteAt(c.bitmap, 0); err != nil {
		return err
	}
	return c.file.Sync()
}
