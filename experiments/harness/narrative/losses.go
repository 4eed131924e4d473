package narrative

import (
	"fmt"
	"slices"
	"strings"

	"tornpage/internal/format"
	"tornpage/sim"
)

// Losses is what power cuts did to some disks.
type Losses struct {
	Sectors, TornPages, DirectoryChanges int
	Disks                                []string // that lost sectors
	Files, Changes                       []string // as UndoneFiles names them
}

// Plus returns the losses of both.
func (l Losses) Plus(o Losses) Losses {
	return Losses{
		l.Sectors + o.Sectors, l.TornPages + o.TornPages, l.DirectoryChanges + o.DirectoryChanges,
		slices.Concat(l.Disks, o.Disks), slices.Concat(l.Files, o.Files), slices.Concat(l.Changes, o.Changes),
	}
}

// LossesOf adds up what some power cuts did.
func (r *Record) LossesOf(cuts ...PowerCut) (l Losses) {
	for _, cut := range cuts {
		for _, disk := range cut.Disks {
			l.DirectoryChanges += disk.NamesAtRisk - disk.NamesKept

			before := l.Sectors
			for _, file := range disk.Files {
				l.Sectors += file.Old + file.Between
				if r.PageAt.HoldsPages(file.Name) {
					l.TornPages += len(file.Torn)
				}
			}
			if l.Sectors > before {
				l.Disks = append(l.Disks, cut.Machine+"/"+disk.Disk)
			}
		}

		files, changes := UndoneFiles(cut.Disks, r.Evidence)
		if files != "" {
			l.Files = append(l.Files, files)
		}
		if changes != "" {
			l.Changes = append(l.Changes, changes)
		}
	}
	return l
}

// String describes the losses in sentences, or returns "" if there are none.
func (l Losses) String() (text string) {
	if l.Sectors > 0 {
		text = fmt.Sprintf("%s on %s %s lost", format.Plural(l.Sectors, "unsynced sector"), format.List(l.Disks), wasOrWere(l.Sectors))
		if l.TornPages == 1 {
			text += ", and 1 data page is torn"
		} else if l.TornPages > 1 {
			text += fmt.Sprintf(", and %s are torn", format.Plural(l.TornPages, "data page"))
		}
		text += "."
	}
	if len(l.Files) > 0 {
		text += " Files that lost writes: " + strings.Join(l.Files, "; ") + "."
	}
	if l.DirectoryChanges > 0 {
		text += fmt.Sprintf(" %s (create, rename or remove) %s undone, because the directory was not synced.",
			format.Plural(l.DirectoryChanges, "directory change"), wasOrWere(l.DirectoryChanges))
	}
	if len(l.Changes) > 0 {
		text += " Undone: " + strings.Join(l.Changes, "; ") + "."
	}
	return strings.TrimSpace(text)
}

// UndoneFiles names what a power failure undid on some disks: the files that lost unsynced data, and the
// directory changes. Each is a list in words, or "" if there is nothing to name or the reader knows no file names.
func UndoneFiles(disks []sim.Crash, evidence Evidence) (files, directoryChanges string) {
	if !evidence.ListsFiles() {
		return "", ""
	}

	var written, changes []string
	for _, disk := range disks {
		for _, f := range disk.Files {
			if f.Old+f.Between > 0 || f.Size != f.SizeBefore {
				written = append(written, evidence.FileName(f.Name))
			}
		}
		for _, change := range disk.Undone {
			text := change.Kind + " " + evidence.FileName(change.Name)
			if change.To != "" {
				text += " to " + evidence.FileName(change.To)
			}
			changes = append(changes, text)
		}
	}
	return listLatest(slices.Compact(written)), listLatest(changes)
}

// listLatest keeps the end of a long list, which is nearest to the power failure.
func listLatest(all []string) string {
	const mostNames = 6
	if earlier := len(all) - mostNames; earlier > 0 {
		return fmt.Sprintf("%d earlier, %s", earlier, strings.Join(all[earlier:], ", "))
	}
	return strings.Join(all, ", ")
}
