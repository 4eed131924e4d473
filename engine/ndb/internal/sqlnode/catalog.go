package sqlnode

import (
	"cmp"
	"slices"

	"tornpage/engine/db"
	"tornpage/engine/internal/codec"
	"tornpage/engine/ndb/internal/proto"
	"tornpage/engine/row"
)

func catalogOp(action proto.Action, name string, t *proto.Schema) proto.Op {
	op := proto.Op{Action: action, Table: proto.CatalogTable, Key: []byte(name)}
	if t != nil {
		op.Value = codec.Append(nil, t)
	}
	return op
}

func rowOp(action proto.Action, t *proto.Schema, key, value []byte) proto.Op {
	return proto.Op{Action: action, Table: t.ID, Version: t.Version, Key: key, Value: value}
}

// table returns a table's definition. Data nodes reject one that is out of date.
func (s *session) table(name string) (*proto.Schema, error) {
	if t := s.node.schemas[name]; t != nil {
		return t, nil
	}
	return s.fetchTable(proto.Read, name)
}

func (s *session) fetchTable(action proto.Action, name string) (*proto.Schema, error) {
	r, err := s.txn.runOne(catalogOp(action, name, nil))
	if err != nil {
		return nil, err
	}
	if !r.Found {
		return nil, db.Errorf(db.CodeNoTable, "create it, or look at its name", "%q", name)
	}
	s.node.schemas[name] = proto.DecodeSchema(r.Before)
	return s.node.schemas[name], nil
}

// lockExclusively waits until no other transaction has locks in a table. The first pass
// over the data nodes keeps new transactions out. Those already in the table may go on
// to nodes that it has visited, so a second pass waits for them there.
func (s *session) lockExclusively(name string) (*proto.Schema, error) {
	if _, err := s.fetchTable(proto.Lock, name); err != nil {
		return nil, err
	}
	return s.fetchTable(proto.Lock, name)
}

func (s *session) lockTable(st *db.Stmt, r *db.Result) error {
	t, err := s.table(st.Table)
	switch {
	case err != nil:
	case st.ForUpdate:
		_, err = s.lockExclusively(st.Table)
	case !slices.Contains(s.txn.tables, t.ID): // any one data node can hold a shared lock
		_, err = s.txn.runOne(rowOp(proto.ShareTable, t, numericKey(s.node.newID()), nil))
	}
	if err == nil {
		r.Count = 1
	} else if proto.ClientError(err).Code == db.CodeNoTable {
		return nil
	}
	return err
}

// changeSchema executes DDL, which unlike other commits is durable when it returns.
func (s *session) changeSchema(st *db.Stmt, r *db.Result) (err error) {
	if s.state != db.Idle {
		return db.Errorf(db.CodeNotSupported, "commit first", "%v cannot run within a transaction", st.Kind)
	}
	switch st.Kind {
	case db.CreateTable:
		err = s.createTable(st.Def)
	case db.CreateIndex:
		err = s.createIndex(st.Table, st.NewIndex)
	default:
		if _, err = s.lockExclusively(st.Table); err == nil {
			_, err = s.txn.runOne(catalogOp(proto.Write, st.Table, nil))
		}
	}
	if err == nil {
		r.Outcome, err = s.txn.commit()
	}
	delete(s.node.schemas, st.Table)
	if err == nil && s.txn.awaitCheckpoint() != nil {
		r.Outcome, err = unknown("the change committed, but its global checkpoint was interrupted")
	}
	return err
}

func (s *session) createTable(def *row.Table) error {
	// Read first, because the insert would wait for an existing table's lock.
	r, err := s.txn.runOne(catalogOp(proto.Read, def.Name, nil))
	if err == nil && !r.Found {
		id := s.node.newID()
		_, err = s.txn.runOne(catalogOp(proto.Insert, def.Name, proto.NewSchema(proto.TableID(id), id, def.Primary() == nil, def)))
	}
	if r.Found || err == proto.ErrDuplicate {
		return db.Errorf(db.CodeExists, "take another name", "table %q", def.Name)
	}
	return err
}

// createIndex inserts the entries of a unique index. Each data node builds the ordered
// index when it commits the catalog row.
func (s *session) createIndex(name string, index *row.Index) error {
	old, err := s.lockExclusively(name)
	if err != nil {
		return err
	}
	if index.Name != "" && old.Def.Index(index.Name) != nil {
		return db.Errorf(db.CodeExists, "take another name", "index %q of table %q", index.Name, name)
	}
	def := *old.Def
	def.Indexes = append(slices.Clone(def.Indexes), *index)
	if err := def.Validate(); err != nil {
		return err
	}
	grown := proto.NewSchema(old.ID, s.node.newID(), old.HiddenKey, &def)
	if _, err := s.txn.runOne(catalogOp(proto.Write, name, grown)); err != nil {
		return err
	}
	return s.scanBatches(s.fullScan(old, proto.RowOrder), func(rows []proto.ScanRow) error {
		var entries []proto.Op
		for i := range rows {
			values := s.decodeColumns(&rows[i])
			if _, err := grown.Encode(values); err != nil {
				return err
			}
			if key := grown.HashKeyOfRow(len(old.Keys), values); key != nil {
				entries = append(entries, rowOp(proto.Insert, old, key, rows[i].Key()))
			}
		}
		_, err := s.txn.runAll(entries...)
		if err == proto.ErrDuplicate {
			return db.UniqueViolation(name, index.Name, "has a key twice")
		}
		return err
	})
}

// findIndex returns the number of an index; "" names the primary key.
func findIndex(t *proto.Schema, name string) (int, error) {
	i := slices.IndexFunc(t.Def.Indexes, func(x row.Index) bool { return x.Name == name || name == "" && x.Primary })
	if i < 0 {
		return 0, db.Errorf(db.CodeNoIndex, "", "%q of table %q", cmp.Or(name, "primary key"), t.Def.Name)
	}
	return i, nil
}
