package wal

import (
	"fmt"
	"slices"
)

// A block reference can carry repair data: bytes that redo does not interpret, and from which the
// storage's policy repairs the page. Their header follows the block's, and they follow the block's data.
const (
	idRepair     = 251 // this engine's own: free in PostgreSQL 15
	repairHeader = 6   // id, codec, stored length, plain length

	// MaxRepair is the most repair data for one page in one record.
	MaxRepair = 0xFFFF
)

// RepairData is a block's repair data, as the WAL stores it. It is compressed if Stored is shorter than Len.
type RepairData struct {
	Stored []byte
	Len    int
	Codec  Codec
}

// Bytes returns a copy of the data as it was given to MTR.SetRepair.
func (d RepairData) Bytes() ([]byte, error) {
	if len(d.Stored) == d.Len {
		return slices.Clone(d.Stored), nil
	}

	plain := make([]byte, d.Len)
	if err := d.Codec.decompress(plain, d.Stored); err != nil {
		return nil, fmt.Errorf("repair data of %d bytes: %w", d.Len, err)
	}
	return plain, nil
}

// SetRepair gives a touched slot a copy of at most MaxRepair bytes. If c is not nil, it compresses them, and has the Work of that.
func (m *MTR) SetRepair(slot int, b []byte, c *Compressor) {
	d := RepairData{Stored: b, Len: len(b)}
	if c != nil {
		c.plain, c.out = append(c.plain[:0], b...), c.out[:0]
		if out, ok := c.appendCompressed(); ok && len(out) < len(b) {
			d.Stored, d.Codec = out, c.Codec
		}
		c.work = c.Codec.CompressWork(len(b), len(d.Stored))
	}

	d.Stored = slices.Clone(d.Stored)
	m.slots[slot].repair, m.built = d, false
}

// RepairLen returns the length of a slot's repair data, before compression.
func (m *MTR) RepairLen(slot int) int { return m.slots[slot].repair.Len }

func (d RepairData) appendHeader(b []byte) []byte {
	if d.Len == 0 {
		return b
	}
	b = append(b, idRepair, byte(d.Codec))
	b = le.AppendUint16(b, uint16(len(d.Stored)))
	return le.AppendUint16(b, uint16(d.Len))
}

func (d *decoder) repairHeader() error {
	at, blocks := d.pos, d.r.Blocks
	h := d.take(repairHeader)
	if h == nil || len(blocks) == 0 || blocks[len(blocks)-1].Repair.Len > 0 {
		return d.fail(at, "header of repair data is cut off, or has no block of its own")
	}

	codec, stored, plain := Codec(h[1]), int(le.Uint16(h[2:])), int(le.Uint16(h[4:]))
	if codec > Zstd || stored == 0 || stored > min(plain, len(d.b)) {
		return d.fail(at, "repair data of %d bytes for %d, with codec %d", stored, plain, codec)
	}

	// As with an image, only the length of the slice counts until payload hands the bytes out.
	blocks[len(blocks)-1].Repair = RepairData{Stored: d.b[:stored], Len: plain, Codec: codec}
	d.announced += stored
	return nil
}
