package oracle

import (
	"bytes"
	"slices"

	"tornpage/engine/page"
)

// unprotectedPages recognizes the disk writes that hold a page which redo could not repair. It goes by
// the page's header, so it also finds the page in the journal of a network volume, or behind a user's wrapper.
type unprotectedPages struct {
	pages []unprotectedPage // the latest ones

	plaintext  []byte // of the latest encrypted write
	ciphertext *byte
}

type unprotectedPage struct {
	header   [24]byte // the LSN, the checksum and the bounds of the free space
	server   string
	storedBy []string // other processes that have written it
}

// NoteUnprotected implements scenario.Env.Unprotected.
func (o *Observer) NoteUnprotected(server string, p *page.Page) {
	const kept = 16 // a volume sends its dirty pages together, so any one of them identifies the write
	u := &o.unprotected
	if len(u.pages) == kept {
		u.pages = slices.Delete(u.pages, 0, 1)
	}
	u.pages = append(u.pages, unprotectedPage{header: [24]byte(p[:]), server: server})
}

func (u *unprotectedPages) encrypted(plaintext, ciphertext []byte) {
	u.plaintext, u.ciphertext = plaintext, &ciphertext[0]
}

// isIn reports whether a process's write holds an unprotected page. On a volume server only the first such
// write counts, because the later ones repeat it from the journal.
func (u *unprotectedPages) isIn(process string, write []byte) (found bool) {
	if len(write) < page.Size {
		return false
	}
	if &write[0] == u.ciphertext {
		write = u.plaintext
	}

	for i := range u.pages {
		p := &u.pages[i]
		if slices.Contains(p.storedBy, process) || !bytes.Contains(write, p.header[:]) {
			continue
		}
		if found = true; process != p.server {
			p.storedBy = append(p.storedBy, process)
		}
	}
	return found
}
