package pgwal

import (
	"errors"
	"fmt"

	"tornpage/engine/page"
)

// The IDs and flags of a record's headers, from PostgreSQL's xlogrecord.h.
const (
	maxBlockID                                  = 32
	idTopXID, idOrigin, idDataLong, idDataShort = 252, 253, 254, 255
	hasImage, willInit, sameRelation            = 0x10, 0x40, 0x80
	maxRecord                                   = 1 << 30
)

var errLengths = errors.New("the lengths in the record's headers do not add up")

// decode fills in the record from body, the bytes after the fixed header.
func (r *Record) decode(body []byte) (err error) {
	r.Blocks, r.ImageBytes = r.Blocks[:0], 0
	blockBytes, mainBytes := 0, 0
	for len(body) > blockBytes && mainBytes == 0 {
		switch id := body[0]; {
		case id <= maxBlockID:
			if body, err = r.decodeBlock(body); err != nil {
				return err
			}
			b := &r.Blocks[len(r.Blocks)-1]
			blockBytes += b.Payload + b.Image.Len
		case id == idDataShort && len(body) >= 2:
			mainBytes, body = int(body[1]), body[2:]
		case id == idDataLong && len(body) >= 5:
			mainBytes, body = int(min(le.Uint32(body[1:]), maxRecord)), body[5:]
		case id == idOrigin && len(body) >= 3:
			body = body[3:]
		case id == idTopXID && len(body) >= 5:
			body = body[5:]
		default:
			return fmt.Errorf("unsupported block ID %d", id)
		}
	}
	if len(body) != blockBytes+mainBytes {
		return errLengths
	}
	r.main = body[blockBytes:]
	r.decodeTime()
	for i := 0; r.ImageBytes > 0 && i < len(r.Blocks); i++ {
		b := &r.Blocks[i]
		b.Image.Bytes, body = body[:b.Image.Len], body[b.Image.Len+b.Payload:]
	}
	const fpwOffset = 16 // in a checkpoint: after the redo LSN and two timelines
	switch kind := r.Type.Kind; {
	case kind == Checkpoint && mainBytes > fpwOffset:
		r.Redo, r.FPW = LSN(le.Uint64(r.main)), r.main[fpwOffset] != 0
	case kind == FPWChange && mainBytes > 0:
		r.FPW = r.main[0] != 0
	case kind == CheckpointStart:
		r.Redo = r.LSN
	case kind == Checkpoint, kind == FPWChange:
		return errLengths
	}
	return nil
}

// decodeBlock appends the block whose header starts p, and returns the rest of p.
func (r *Record) decodeBlock(p []byte) (_ []byte, err error) {
	if len(p) < 8 {
		return nil, errLengths
	}
	n, flags := len(r.Blocks), p[1]
	if n > 0 && r.Blocks[n-1].ID >= p[0] || int(flags&0x0F) >= len(forkNames) {
		return nil, fmt.Errorf("invalid reference to block %d with flags %#x", p[0], flags)
	}
	r.Blocks = append(r.Blocks, Block{})
	b := &r.Blocks[n]
	b.ID, b.Payload = p[0], int(le.Uint16(p[2:]))
	b.HasImage, b.WillInit = flags&hasImage != 0, flags&willInit != 0
	p = p[4:]
	if b.HasImage {
		if p, err = r.decodeImage(b, p); err != nil {
			return nil, err
		}
	}
	switch {
	case flags&sameRelation == 0 && len(p) >= 16:
		b.Relation, p = Relation{Tablespace: le.Uint32(p), Database: le.Uint32(p[4:]), Filenode: le.Uint32(p[8:])}, p[12:]
	case flags&sameRelation != 0 && len(p) >= 4 && n > 0:
		b.Relation = r.Blocks[n-1].Relation
	default:
		return nil, errLengths
	}
	b.Relation.Fork, b.Number = uint32(flags&0x0F), le.Uint32(p)
	return p[4:], nil
}

func (r *Record) decodeImage(b *Block, p []byte) ([]byte, error) {
	const hasHole, apply, pglz, lz4, zstd = 0x01, 0x02, 0x04, 0x08, 0x10
	if len(p) < imageHeader+holeLenHeader {
		return nil, errLengths
	}
	im, flags := &b.Image, p[4]
	im.Len, im.HoleOffset, p = int(le.Uint16(p)), int(le.Uint16(p[2:])), p[imageHeader:]
	if r.version == 14 { // these two bits were swapped in 15
		flags = flags&^(apply|pglz) | flags&apply<<1 | flags&pglz>>1
	}
	b.Verify = flags&apply == 0
	switch flags &^ (hasHole | apply) {
	case 0:
		im.HoleLen = page.Size - im.Len
	case pglz:
		im.Compression = PGLZ
	case lz4:
		im.Compression = LZ4
	case zstd:
		im.Compression = Zstd
	default:
		return nil, fmt.Errorf("unsupported page image flags %#x", flags)
	}
	if im.Compression != Uncompressed && flags&hasHole != 0 {
		im.HoleLen, p = int(le.Uint16(p)), p[holeLenHeader:]
	}
	r.ImageBytes += im.Len
	return p, im.validate()
}

func (im *Image) validate() error {
	if im.Len <= 0 || im.HoleLen < 0 || max(im.Len, im.HoleOffset)+im.HoleLen > page.Size {
		return fmt.Errorf("a page image of %d bytes does not fit its hole; only %d-byte pages are supported", im.Len, page.Size)
	}
	return nil
}
