package story

import (
	"slices"

	"tornpage/engine/page"
	"tornpage/experiments/harness/run"
)

// Record is one of the writer's log, near the end that a recovery found.
type Record struct {
	End   string `json:"end"` // LSN
	Event uint64 `json:"event"`
	Name  string `json:"name"`
	Pages string `json:"pages,omitempty"`
	Kept  bool   `json:"kept"`            // recovery found it
	Named bool   `json:"named,omitempty"` // the commit that the verdict names
}

// logged is a record that the writer's log took.
type logged struct {
	end   page.LSN
	event uint64
	host  string
	name  string
	pages string
	ids   []page.ID
}

func (w *watch) took(record run.WALRecord) {
	r := logged{end: record.End, event: w.world.Latest(), host: record.Server, name: record.Name, ids: record.Pages}
	if len(record.Pages) > 0 {
		r.pages = w.pages.name(record.Pages[0])
	}
	if record.Image {
		r.pages += ", with full-page image"
	}
	w.records = append(w.records, r)
}

// lostRecords are those that the last recovery before the failure did not find,
// after some that it did; none if it found all.
func (w *watch) lostRecords() (all []Record) {
	b := w.boot(w.seen)
	if b == nil || b.End == 0 {
		return nil
	}
	const before, most = 3, 12
	var kept, lost []Record
	for _, r := range w.records {
		if r.event >= uint64(b.OpenedAt) {
			break
		}
		one := Record{End: r.end.String(), Event: r.event, Name: r.name, Pages: r.pages, Kept: r.end <= b.End}
		for _, o := range w.guilty {
			one.Named = one.Named || o.Token == r.end && o.Writes()
		}
		if one.Kept {
			kept, lost = append(kept, one), nil // an earlier boot's end is no matter
		} else {
			lost = append(lost, one)
		}
	}
	if len(lost) == 0 {
		return nil
	}
	if n := slices.IndexFunc(lost, func(r Record) bool { return r.Named }); len(lost) > most && n >= most {
		lost = append(lost[:most-1:most-1], lost[n])
	}
	return append(kept[max(0, len(kept)-before):], lost[:min(len(lost), most)]...)
}
