package pgwal

import (
	"io"
	"iter"
)

const batchPages = 32

// batch is consecutive pages of a segment.
type batch struct {
	buffer   [batchPages * walPage]byte
	n        int
	err      error            // why n is short
	verified [batchPages]bool // every record that lies within the page has a valid checksum
}

// readAhead yields batches up to and including the first one with an error. Reading
// and checksums are half of the work, so a second goroutine does them.
func readAhead(in io.Reader, ring *[4]batch) iter.Seq[*batch] {
	return func(yield func(*batch) bool) {
		// Besides those in the channel, one batch is being filled and one is in use.
		full, stop := make(chan *batch, len(ring)-2), make(chan struct{})
		go func() {
			defer close(full)
			for i, more := 0, true; more; i++ {
				b := &ring[i%len(ring)]
				b.fill(in, i == 0)
				select {
				case full <- b:
					more = b.err == nil
				case <-stop:
					return
				}
			}
		}()
		for b := range full {
			if !yield(b) {
				break
			}
		}
		close(stop)
		for range full { // wait for the goroutine
		}
	}
}

func (b *batch) fill(in io.Reader, first bool) {
	b.n, b.err = io.ReadFull(in, b.buffer[:])
	for i := range b.n / walPage {
		b.verified[i] = !(first && i == 0) && verifyPage(b.buffer[i*walPage:][:walPage])
	}
}

// verifyPage checks the records that lie within a page with a short header.
func verifyPage(p []byte) bool {
	p = p[shortHeader+align(min(continuedBytes(p), walPage-shortHeader)):]
	for len(p) > 0 && le.Uint32(p) <= uint32(len(p)) {
		n := int(le.Uint32(p))
		if n < recordHeader || !checksumOK(p[:n]) {
			return false
		}
		p = p[align(n):]
	}
	return true
}

// continuedBytes returns how much is left of the record that a page continues.
func continuedBytes(p []byte) int {
	if p[2]&continuesRecord == 0 {
		return 0
	}
	return int(min(le.Uint32(p[16:]), maxRecord))
}
