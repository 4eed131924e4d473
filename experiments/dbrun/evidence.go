package dbrun

import (
	"tornpage/checkers"
	"tornpage/engine/wal"
	"tornpage/experiments/dbrun/oracle"
	"tornpage/experiments/harness/run"
)

// Evidence is the database's run.Evidence. Its history already names the server of each operation.
type Evidence struct{ run.NoEvidence }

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
