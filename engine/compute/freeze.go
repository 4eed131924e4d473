package compute

import (
	"tornpage/engine/db"
	"tornpage/engine/row"
	"tornpage/engine/table"
)

// InsertFrozen implements db.Freezer.
func (s *Session) InsertFrozen(name string, rows func(add func([]row.Value) error) error, out *db.Results) {
	s.frozen = rows
	s.Execute([]db.Stmt{{Kind: db.Insert, Table: name}}, out)
	s.frozen = nil
}

func (s *Session) insertFrozen(t *table.Table) error {
	var count uint64
	err := t.InsertFrozen(s.x, func(add func([]row.Value) error) error {
		return s.frozen(func(values []row.Value) error {
			count++
			return add(values)
		})
	})
	if err == nil {
		s.touch(t, count, 0, 0)
	}
	return err
}
