package moment

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"tornpage/engine/page"
	"tornpage/experiments/harness/pagehistory"
)

// Written returns a page as the writer's last WAL record left it, and the event of that record.
// It returns nil if there is none, or if a crash has undone all.
func (m *Moment) Written(id page.ID) (p *page.Page, event uint64) {
	for _, r := range slices.Backward(m.pages.Records(id)) {
		if r.Event <= m.Through && !r.IsLost(m.Through+1) {
			return r.Content.Page(), r.Event
		}
	}
	return nil, 0
}

// TornPage is a page that a crash has torn, and that nothing has overwritten since.
type TornPage struct {
	ID    page.ID `json:"-"`
	Page  string  `json:"page"` // as REL/BLOCK
	File  string  `json:"file"`
	Event uint64  `json:"event"` // that tore it
	// Sectors has a letter for each 512 bytes: "n" if they are new, "o" if they are old, and "=" if the unsynced writes did not change them.
	Sectors string `json:"sectors"`
}

// TornPages returns those of all machines, the latest first.
func (m *Moment) TornPages() (all []TornPage) {
	for _, tear := range slices.Backward(m.pages.Tears) {
		c := m.pages.Copy(tear.Machine, tear.Page)
		if !tear.IsPage || tear.Event > m.Through || c == nil || c.FileAt(m.Through) != c.FileAt(tear.Event) {
			continue
		}

		var synced *pagehistory.Version
		for i, e := range c.Events {
			if e.Number < tear.Event && (e.Kind == pagehistory.Synced || i == 0 && e.Kind == pagehistory.Read) {
				synced = e.File
			}
		}

		name := strings.ReplaceAll(fmt.Sprintf("%v/%d", tear.Page.Rel, tear.Page.Block), " ", "")
		sectors := drawTear(synced.Page(), c.FileAt(tear.Event-1).Page(), c.FileAt(tear.Event).Page())
		all = append(all, TornPage{tear.Page, name, c.Machine + "/" + c.Disk + "/" + c.File, tear.Event, sectors})
	}
	return all
}

// drawTear returns TornPage.Sectors. Every byte counts, since a checksum covers hint bits too.
func drawTear(synced, written, torn *page.Page) string {
	letters := bytes.Repeat([]byte("="), pagehistory.Sectors)
	for i := range letters {
		from, to := i*pagehistory.SectorSize, (i+1)*pagehistory.SectorSize
		if !bytes.Equal(torn[from:to], written[from:to]) {
			letters[i] = 'o'
		} else if !bytes.Equal(torn[from:to], synced[from:to]) {
			letters[i] = 'n'
		}
	}
	return string(letters)
}

// Sectors has a letter for each 512 bytes of a page: "x" if the copy on disk differs from the
// written one, and otherwise "=". Checksums, hint bits and free space do not count.
func Sectors(id page.ID, written, onDisk *page.Page) string {
	letters := bytes.Repeat([]byte("="), pagehistory.Sectors)
	for i, differs := range pagehistory.Differing(id, written, onDisk) {
		if differs {
			letters[i] = 'x'
		}
	}
	return string(letters)
}
