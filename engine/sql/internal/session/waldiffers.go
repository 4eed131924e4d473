package session

import (
	"fmt"
	"slices"

	"tornpage/engine/sql/internal/catalog"
)

// NoteWrite implements query.Session. It reports a table whose WAL is not PostgreSQL's.
func (s services) NoteWrite(table *catalog.Object) {
	e := s.engine
	if e.cfg.WALDiffers == nil {
		return
	}

	var oversizedRows, oversizedKeys bool
	if e.cfg.Oversize != nil {
		oversizedRows, oversizedKeys = e.cfg.Oversize.Oversized(table.Storage)
	}

	switch {
	case table.Unlogged:
		e.walDiffers("table %s is UNLOGGED, but writes WAL here", table.Name)
	case table.Temporary():
		e.walDiffers("table %s is temporary, but writes WAL here", table.Name)
	case slices.ContainsFunc(table.Indexes, func(index catalog.Index) bool { return index.Partial }):
		e.walDiffers("table %s has a partial index, for which its rows have a hidden column here", table.Name)
	case oversizedRows:
		e.walDiffers("table %s has rows of over 2 kB, which PostgreSQL compresses or moves to TOAST", table.Name)
	case oversizedKeys:
		e.walDiffers("table %s has indexed values of over 510 bytes, which PostgreSQL compresses", table.Name)
	case e.cfg.WAL != nil && e.cfg.WAL.WAL().SharedRowLocks > 0:
		e.cfg.WALDiffers("transactions lock one row at the same time, as for a foreign key, and PostgreSQL then logs multixacts")
	}
}

// noteCatalogChange reports a command that writes PostgreSQL's system catalogs.
func (e *Engine) noteCatalogChange(command string) {
	e.walDiffers("%s writes PostgreSQL's system catalogs, which tornpage does not have", command)
}

func (e *Engine) walDiffers(format, subject string) {
	if e.cfg.WALDiffers != nil {
		e.cfg.WALDiffers(fmt.Sprintf(format, subject))
	}
}
