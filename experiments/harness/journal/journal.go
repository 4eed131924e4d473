// Package journal writes the file in which a real process records its part of a
// run, for the parent process to merge and check.
//
// This package is not supported API and may change in any release.
package journal

import (
	"encoding/base64"
	"fmt"
	"os"
	"strings"

	"tornpage/checkers"
	"tornpage/engine/page"
)

// Writer holds what one process of a deployment records, written through to a
// file of its own at once: SIGKILL keeps what was written. A record is one
// line, written by one call; a last line without an end did not happen.
//
// Lines are those of a history (an operation has one at its call and another
// one at its return) and, for the observer:
//
//	mark NAME HOST/BOOT LSN EVENT  a watermark
//	append LSN                     a commit that is in the log, not yet visible
//	survived LSN                   recovery annulled all above
//	page REL BLOCK LSN BASE64      a page as appended: the sectors that changed,
//	                               each after its number
//	cut REL BLOCKS LSN             a relation's end was cut off
//	broken CHECK TEXT              a verdict, quoted
//	note KIND TEXT                 a workload's own record, quoted
//
// Each is written before the process does anything that others could learn the
// fact from. A commit is in the log's buffer and its line in the file before
// the log's writer can take it, as the observer does not switch in between.
//
// All methods of a nil Writer do nothing.
type Writer struct {
	f        *os.File
	OnCommit func() // called after an operation that committed
	pages    map[page.ID]*page.Page
	buf      []byte
}

// Sector is the granule of what page lines leave out.
const Sector = 512

// Create creates a journal file, which must not exist.
func Create(path string) (*Writer, error) {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL|os.O_APPEND, 0o644)
	if err != nil {
		return nil, err
	}
	return &Writer{f: f, OnCommit: func() {}, pages: map[page.ID]*page.Page{}}, nil
}

// line writes one record. A journal that cannot be written ends the process:
// the run would prove nothing.
func (j *Writer) line(format string, args ...any) {
	j.buf = fmt.Appendf(j.buf[:0], format, args...)
	if _, err := j.f.Write(append(j.buf, '\n')); err != nil {
		panic(fmt.Sprintf("the journal of this process cannot be written: %v", err))
	}
}

// history writes a history of one record.
func (j *Writer) history(h checkers.History) {
	_, line, _ := strings.Cut(h.String(), "\n")
	j.line("%s", strings.TrimSuffix(line, "\n"))
}

// Op writes an operation's call or return.
func (j *Writer) Op(op *checkers.Op) {
	if j == nil {
		return
	}
	j.history(checkers.History{Ops: []checkers.Op{*op}})
	if op.Outcome == checkers.Committed {
		j.OnCommit()
	}
}

// Boot writes that a server has opened.
func (j *Writer) Boot(b checkers.Boot) {
	if j != nil {
		j.history(checkers.History{Boots: []checkers.Boot{b}})
	}
}

// Exit writes that the process exits.
func (j *Writer) Exit(e checkers.Exit) {
	if j != nil {
		j.history(checkers.History{Exits: []checkers.Exit{e}})
	}
}

// Durable writes a durable LSN.
func (j *Writer) Durable(p checkers.Point) {
	if j != nil {
		j.history(checkers.History{Durable: []checkers.Point{p}})
	}
}

// Commit writes a commit that became visible.
func (j *Writer) Commit(c checkers.Commit) {
	if j != nil {
		j.history(checkers.History{Commits: []checkers.Commit{c}})
	}
}

// Mark writes a watermark.
func (j *Writer) Mark(o checkers.Observation) {
	if j != nil {
		j.line("mark %s %s/%d %v %d", o.Name, o.Host, o.Boot, o.LSN, o.Event)
	}
}

// Appended writes a commit that is in the log.
func (j *Writer) Appended(lsn page.LSN) {
	if j != nil {
		j.line("append %v", lsn)
	}
}

// Survived writes the end of the log after recovery.
func (j *Writer) Survived(end page.LSN) {
	if j != nil {
		j.line("survived %v", end)
	}
}

// Broken writes a failed check.
func (j *Writer) Broken(v checkers.Verdict) {
	if j != nil {
		j.line("broken %s %q", v.Check, strings.Join(append([]string{v.What}, v.Details...), "\n"))
	}
}

// Cut writes a relation's truncation.
func (j *Writer) Cut(rel page.Rel, blocks uint32, lsn page.LSN) {
	if j != nil {
		j.line("cut %d %d %v", rel, blocks, lsn)
	}
}

// Page writes the sectors of a page that changed.
func (j *Writer) Page(id page.ID, lsn page.LSN, p *page.Page) {
	if j == nil {
		return
	}
	last, again := j.pages[id]
	if !again {
		last = new(page.Page)
		j.pages[id] = last
	}
	var changed []byte
	for at := 0; at < page.Size; at += Sector {
		if now := p[at : at+Sector]; !again || string(now) != string(last[at:at+Sector]) {
			changed = append(changed, byte(at/Sector))
			changed = append(changed, now...)
		}
	}
	*last = *p
	j.line("page %d %d %v %s", id.Rel, id.Block, lsn, base64.StdEncoding.EncodeToString(changed))
}

// Note writes a workload's own record.
func (j *Writer) Note(kind, text string) {
	if j != nil {
		j.line("note %s %q", kind, text)
	}
}

// Close closes the file.
func (j *Writer) Close() error { return j.f.Close() }
