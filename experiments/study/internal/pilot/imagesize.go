package pilot

import (
	"slices"

	"tornpage/engine/local"
	"tornpage/engine/page"
	"tornpage/engine/wal"
)

// imageSizer measures the full-page image that a page would log if a checkpoint had just begun.
type imageSizer struct {
	record     wal.MTR
	compressor *wal.Compressor // nil: images are not compressed
}

func newImageSizer(c Config) *imageSizer {
	const key = "wal.compression"
	compression := local.Compression(max(slices.Index(local.Compressions(), c.text(key)), 0))
	if c.setting(key).Key == "" || compression == local.Plain {
		return &imageSizer{}
	}
	return &imageSizer{compressor: &wal.Compressor{Codec: compression.Codec()}}
}

// size returns the bytes of the image. flags are those with which a record has changed the page.
func (s *imageSizer) size(id page.ID, p *page.Page, flags wal.TouchFlags) int {
	s.record.Reset(0, 0, 0)
	s.record.Touch(0, id, p, flags&wal.Standard|wal.ForceImage)
	s.record.Build(0)

	if s.compressor != nil {
		s.record.Compress(s.compressor)
	}
	return s.record.ImageLen(0)
}

// imageLogging is what the first changes of loaded pages have shown about full-page writes.
type imageLogging struct{ known, logged bool }

func (l *imageLogging) note(image bool) {
	l.known = true
	l.logged = l.logged || image
}

func (l imageLogging) logsImages(ifUnknown bool) bool { return l.logged || !l.known && ifUnknown }
