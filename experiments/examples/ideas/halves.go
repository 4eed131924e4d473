package main

import (
	"bytes"
	"slices"

	storage "tornpage/engine/local"
	"tornpage/engine/page"
	"tornpage/engine/wal"
)

// partsPolicy logs the old content of each part of a page, at the part's first change after the start of redo.
// Repair takes the page back to that start. New contents would not fit together, because each is of another moment.
func partsPolicy(size int) storage.ImagePolicy {
	type part struct {
		page   page.ID
		number int
	}
	loggedFor := map[part]wal.LSN{} // the start of redo

	return storage.ImagePolicy{
		OnChange: func(storage.PageState) bool { return false },

		// The data is a list of parts, each behind its number.
		LogChange: func(p storage.PageState) (data []byte) {
			for n := range page.Size / size {
				before, after := p.Before[n*size:][:size], p.Page[n*size:][:size]
				changes := n == 0 || !bytes.Equal(before, after) // the first part has the LSN
				if changes && p.LastImage <= p.RedoStart && loggedFor[part{p.ID, n}] != p.RedoStart {
					loggedFor[part{p.ID, n}] = p.RedoStart
					data = append(append(data, byte(n)), before...)
				}
			}
			return data
		},

		// Redo may start a checkpoint earlier than the latest parts assume, so the oldest of each comes last.
		Repair: func(p storage.SuspectPage) bool {
			for _, logged := range slices.Backward(p.Logged) {
				for entry := range slices.Chunk(logged.Data, 1+size) {
					copy(p.Page[int(entry[0])*size:], entry[1:])
				}
			}
			return len(p.Logged) > 0
		},
	}
}
