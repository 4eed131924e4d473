package oracle

import (
	"bytes"
	"slices"

	"tornpage/engine/page"
)

// unprotectedPages recognizes the disk writes that hold a page which redo could not repair. It goes by
// the page's header, so it also finds the page in the journal of a network volume, or behind a user's wrapper.
type unprotectedPages struct {
	headers [][headerBytes]byte // of the latest such pages

	plaintext  []byte // of the latest encrypted write
	ciphertext *byte
}

// headerBytes covers the LSN, the checksum and the bounds of the free space.
const headerBytes = 24

// NoteUnprotected implements scenario.Env.Unprotected.
func (o *Observer) NoteUnprotected(p *page.Page) {
	const kept = 16 // a volume sends its dirty pages together, so any one of them identifies the write
	u := &o.unprotected
	if len(u.headers) == kept {
		u.headers = slices.Delete(u.headers, 0, 1)
	}
	u.headers = append(u.headers, [headerBytes]byte(p[:]))
}

func (u *unprotectedPages) encrypted(plaintext, ciphertext []byte) {
	u.plaintext, u.ciphertext = plaintext, &ciphertext[0]
}

func (u *unprotectedPages) isIn(write []byte) bool {
	if len(write) < page.Size {
		return false
	}
	if &write[0] == u.ciphertext {
		write = u.plaintext
	}
	return slices.ContainsFunc(u.headers, func(header [headerBytes]byte) bool { return bytes.Contains(write, header[:]) })
}
