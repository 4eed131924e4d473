package session

import (
	"cmp"
	"slices"

	"tornpage/engine/db"
	"tornpage/engine/sql/internal/catalog"
	"tornpage/engine/sql/internal/ddl"
	"tornpage/engine/sql/internal/pgerr"
)

// refreshCatalog makes names resolve in the latest catalog, or in the transaction's own.
func (s *Session) refreshCatalog() (err error) {
	c := s.tx.catalog
	if c == nil {
		c, err = s.engine.latestCatalog(s.ctx.Conn)
	}
	if err == nil {
		s.ctx.Names.Catalog = c
	}
	return err
}

// noConcurrentDDL reports whether no other transaction can be changing the catalog right now.
func (s *Session) noConcurrentDDL() bool { return s.tx.catalog != nil || s.engine.catalogIsCurrent() }

// queueLocks queues shared table locks. DDL takes exclusive ones, so a definition
// that is read after the lock stays valid until the transaction ends.
func (s *Session) queueLocks(tables []*catalog.Object) error {
	for _, table := range tables {
		s.ctx.Conn.Add(db.LockTable, table.Storage)
		if err := s.ctx.Conn.FlushIfFull(); err != nil {
			return err
		}
	}
	return nil
}

// validatePlan binds the statement until its plan matches the latest catalog.
func (s *Session) validatePlan(st *Statement) error {
	for s.interrupt == nil {
		if st.plan != nil && !s.noConcurrentDDL() {
			if err := s.queueLocks(st.plan.Tables); err != nil {
				return err
			}
		}
		if err := s.refreshCatalog(); err != nil {
			return err
		}
		if st.plan != nil && st.names == s.ctx.Names {
			s.guarded = append(s.guarded, st.plan.Tables...)
			return s.checkSnapshot(st.plan.Tables)
		}
		if err := s.bind(st, false); err != nil {
			return err
		}
	}
	return s.interrupt
}

func concurrentDDL(table *catalog.Object) error {
	return pgerr.New(pgerr.SerializationFailure, "could not serialize access due to concurrent DDL on table %q", table.Name)
}

// checkSnapshot refuses tables whose storage is newer than a repeatable read snapshot.
func (s *Session) checkSnapshot(tables []*catalog.Object) error {
	for _, table := range tables {
		if s.ctx.Level != db.ReadCommitted && table.StorageVersion > s.tx.snapshotVersion {
			return concurrentDDL(table)
		}
	}
	return nil
}

// guard protects tables that a trigger or foreign key reaches in the middle of a
// statement, when it is too late to bind the statement again.
func (s *Session) guard(tables []*catalog.Object) error {
	known := len(s.guarded)
	for _, table := range tables {
		if !slices.Contains(s.guarded, table) {
			s.guarded = append(s.guarded, table)
		}
	}
	if added := s.guarded[known:]; len(added) > 0 && !s.noConcurrentDDL() {
		return cmp.Or(s.checkSnapshot(added), s.verify(added))
	}
	return s.checkSnapshot(tables)
}

// verify locks tables and fails if DDL has changed any of them.
func (s *Session) verify(tables []*catalog.Object) error {
	if s.tx.catalog != nil {
		return nil
	}
	if err := s.queueLocks(tables); err != nil {
		return err
	}
	latest, err := s.engine.latestCatalog(s.ctx.Conn)
	for i := 0; i < len(tables) && err == nil; i++ {
		if now := latest.ByID(tables[i].ID); now == nil || now.Version != tables[i].Version {
			err = concurrentDDL(tables[i])
		}
	}
	return err
}

// lockCatalog lets the transaction change the catalog.
func (s *Session) lockCatalog() (err error) {
	if s.tx.catalog != nil {
		return s.refreshCatalog()
	}
	if !s.tx.countedAsDDL {
		s.tx.countedAsDDL = true
		s.engine.activeDDL++
		s.engine.epoch++
	}
	s.openBlock()
	if err := cmp.Or(s.openSide(), catalog.Lock(s.ctx.Conn)); err != nil {
		return err
	}
	if err := s.refreshCatalog(); err != nil {
		return err
	}
	s.tx.catalog, s.tx.baseCatalog = s.ctx.Names.Catalog, s.ctx.Names.Catalog
	s.tx.resources, err = catalog.Registered(s.ctx.Conn)
	return err
}

func (s *Session) changeCatalog(run func(*ddl.Change) error) (*ddl.Change, error) {
	if err := s.lockCatalog(); err != nil {
		return nil, err
	}
	change := &ddl.Change{Context: &s.ctx, Side: s.side, Standalone: s.standalone}
	err := run(change)
	if err == nil {
		s.tx.catalog = s.ctx.Names.Catalog
	}
	s.ctx.Names.Catalog = s.tx.catalog
	s.tx.resources = append(s.tx.resources, change.Resources...)
	s.engine.tempSchemas[s.ctx.Names.TempSchema] = true
	return change, err
}

func (s *Session) runDDL(st *Statement) error {
	switch {
	case s.tx.readOnly:
		return pgerr.New(pgerr.ReadOnlyTransaction, "cannot execute %s in a read-only transaction", st.Info.Command)
	case s.standalone:
		s.ctx.Level = db.ReadCommitted
	case s.ctx.Level != db.ReadCommitted:
		return pgerr.Unsupported("%s in a %v transaction", st.Info.Command, s.ctx.Level)
	}
	s.engine.builders++
	defer func() { s.engine.builders-- }()
	change, err := s.changeCatalog(func(c *ddl.Change) error { return c.Run(st.Info.Tree) })
	if err = cmp.Or(err, s.interrupt); err != nil {
		return err
	}
	s.noteIgnored(change.Ignored)
	s.engine.noteCatalogChange(st.Info.Command)
	if st.Info.Writes = relations(change.Named...); len(change.Pending) == 0 {
		return nil
	}
	if err := s.commit(); err != nil {
		return err
	}
	err = change.Pending[0].Build(s.ctx.Conn)
	s.serial++ // a cancel must not leave the index pending
	if unsettled := s.settle(change.Pending[0]); unsettled != nil {
		return pgerr.New(pgerr.ResolutionUnknown, "the index may or may not have been created: %v", unsettled).WithSeverity("FATAL")
	}
	return err
}

// maintain changes the catalog in a transaction of its own.
func (s *Session) maintain(run func(*ddl.Change) error) error {
	s.begin()
	s.ctx.Level = db.ReadCommitted
	if _, err := s.changeCatalog(run); err != nil {
		return s.fail(err)
	}
	return s.commit()
}

func (s *Session) settle(index ddl.PendingIndex) error {
	exists, err := index.Exists(s.ctx.Conn)
	if err != nil {
		return err
	}
	return s.maintain(func(c *ddl.Change) error { return c.Settle(index, exists) })
}

func (s *Session) dropTempTables() error {
	schema := s.ctx.Names.TempSchema
	if schema == "" {
		return nil
	}
	s.ctx.Names.TempSchema = ""
	defer delete(s.engine.tempSchemas, schema)
	return s.maintain(func(c *ddl.Change) error { return c.DropSchemas([]string{schema}) })
}

// removeLeftovers finishes for sessions of this process that a crash or a lost
// connection ended: it settles their indexes and drops their temporary tables.
func (s *Session) removeLeftovers() error {
	e := s.engine
	if e.replica || e.recovering || e.builders > 0 || e.activeDDL > 0 {
		return nil
	}
	e.recovering = true
	defer func() { e.recovering = false }()
	for _, index := range ddl.PendingIndexes(s.ctx.Names.Catalog, e.m.Name()) {
		if err := s.settle(index); err != nil {
			return err
		}
	}
	var schemas []string
	for _, o := range s.ctx.Names.Objects {
		if o.Node == e.m.Name() && !e.tempSchemas[o.Name] {
			schemas = append(schemas, o.Name)
		}
	}
	if schemas == nil {
		return nil
	}
	return s.maintain(func(c *ddl.Change) error { return c.DropSchemas(schemas) })
}
