package dbrun

import (
	"regexp"
	"strconv"
	"strings"

	"tornpage/checkers"
	"tornpage/engine/page"
	"tornpage/engine/wal"
	"tornpage/experiments/dbrun/oracle"
	"tornpage/experiments/harness/run"
)

// Evidence is the database's run.Evidence. Its history already names the server of each operation.
type Evidence struct{ run.NoEvidence }

// Interpret adds the page that a server's error names to each failed verdict.
func (Evidence) Interpret(verdicts []checkers.Verdict, _ bool) []checkers.Verdict {
	for i, v := range verdicts {
		if !v.Green() && v.Evidence.Page == nil {
			verdicts[i].Evidence.Page = pageInError(strings.Join(append([]string{v.What}, v.Details...), "\n"))
		}
	}
	return verdicts
}

// pageName matches a page as page.ID and the data file names print it.
var pageName = regexp.MustCompile(`rel[- ](\d+) block (\d+)`)

// pageInError returns the first page that the text of a server's error names, or nil.
// Such errors reach verdicts as text, through the client protocol or an exit reason.
func pageInError(text string) *page.ID {
	m := pageName.FindStringSubmatch(text)
	if m == nil {
		return nil
	}
	rel, relErr := strconv.ParseUint(m[1], 10, 31)
	block, blockErr := strconv.ParseUint(m[2], 10, 32)
	if relErr != nil || blockErr != nil {
		return nil
	}
	return &page.ID{Rel: page.Rel(rel), Block: uint32(block)}
}

// witnessOf returns the oracle's callbacks for those of a report. w may be nil.
func witnessOf(w *run.Witness) *oracle.Witness {
	if w == nil {
		return nil
	}
	all := &oracle.Witness{Position: w.Position, Wrong: w.Wrong}
	if w.Logged == nil {
		return all
	}

	// A writer's insert position is reported just before its record.
	var server string
	all.Position = func(seen checkers.Observation) {
		if server = seen.Host; w.Position != nil {
			w.Position(seen)
		}
	}
	all.Logged = func(m *wal.MTR, end wal.LSN) {
		record := run.WALRecord{Server: server, End: end, Name: wal.OpName(m.Rmgr(), m.Info())}
		for i := range m.Blocks() {
			id, _, _, image := m.Block(i)
			record.Pages = append(record.Pages, id)
			record.Image = record.Image || i == 0 && image
		}
		w.Logged(record)
	}
	return all
}
