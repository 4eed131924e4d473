package quorum

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"tornpage/checkers"
	"tornpage/engine"
	"tornpage/engine/host"
	"tornpage/engine/objects"
	"tornpage/engine/page"
	"tornpage/engine/quorum/backup"
	"tornpage/engine/quorum/node"
	"tornpage/engine/wal"
	"tornpage/experiments/scenario"
	"tornpage/faults"
)

// The processes of a restore: object storage, and a second volume with a writer
// of its own in another region.
const (
	storeName  = "store"
	storeDisk  = "objects"
	secondName = "db2"
	// In the second region, if there is one: object storage and who copies to it.
	farStoreName = "store2"
	copierName   = "copier"
	backupOf     = "db" // begins the keys of the backup
)

func copyName(i int) string { return fmt.Sprintf("r%d", i) }

// Restore returns the single-writer design with a continuous backup, which is
// restored to random points in time and checked.
func Restore() scenario.Design {
	return volumeDesign(scenario.Design{
		Name: "restore", About: "quorum storage with continuous backup and point-in-time restore (Aurora)",
		Checks: []scenario.Check{
			{Name: "restore", Rule: "a restore equals the database at the chosen point", Violation: "The restore did not reproduce the database at the chosen point."},
			{Name: "restored pages", Rule: "a restored volume has every page as it was at the chosen point", Violation: "The restored volume has a wrong page."},
		},
		Restores: true, Faults: restoreFaults, Build: buildRestore,
		ModelledOn: map[string]string{"restore": "Aurora's storage and backups"}, CellNotes: singleWriterNotes(),
	}, nil, readBackup, readRestore)
}

func buildRestore(env *scenario.Env) (scenario.Topology, error) {
	s := readSettings(env.Values, nil)
	n := &s.quorum.Node
	n.Backup.Service, n.Backup.Prefix = objects.Config{Server: storeName}, backupOf
	if s.backup = env.Mode&(scenario.Measured|scenario.Served) != 0; s.backup { // measure the backup's cost; nothing is restored
		return newVolume(env, s).singleWriter(), checkRebuild(env)
	}
	if n.Backup.Every >= scenario.AuditTimeout && env.Mode == scenario.Checked {
		return scenario.Topology{}, scenario.InputError{Err: fmt.Errorf("the checks wait for the backup, so backup.every must be below %v outside of studies", scenario.AuditTimeout)}
	}
	n.Backup.Service.Timeout = 50 * time.Millisecond
	if s.away {
		n.Retain, n.Past = 40, 4<<10 // so that the WAL awaiting upload does not fit in memory
	}
	v := newVolume(env, s)
	l := newRestorer(env, s) // it copies the timeouts that newVolume has fitted to the network
	l.protocol = v.protocol
	t := v.singleWriter()
	t.Auxiliary = l.nodes()
	t.Audit = func(m host.Machine) {
		l.audit(m)
		v.auditCopies(m)
	}
	t.Verdicts = func() []checkers.Verdict {
		own := []checkers.Verdict{l.pages.WithCount(l.pagesRead, "page read"), l.state.WithCount(l.restores, "restore")}
		return append(own, v.verdicts()...)
	}
	return t, nil
}

func newRestorer(env *scenario.Env, s *settings) *restorer {
	l := &restorer{env: env, settings: s, cfg: s.quorum, fresh: map[page.ID]bool{},
		pages: checkers.Verdict{Check: "restored pages", Result: checkers.Holds},
		state: checkers.Verdict{Check: "restore", Result: checkers.Holds}}
	l.cfg.Spares, l.cfg.Node.Nodes, l.cfg.Node.Backup.Prefix = 0, nil, "copy"
	l.cfg.Rebuild, l.cfg.Node.Register = 0, objects.Config{}
	l.cfg.Observe, l.cfg.Node.Observe = nil, nil // the protocol's checks model the first volume
	if s.region {
		l.cfg.Node.Backup.Service.Server = farStoreName
	}
	l.wrongClock = slices.ContainsFunc(env.Plan.Steps, func(s faults.Step) bool { _, is := s.Action.(faults.Clock); return is })
	for i := range s.quorums.startNodes() {
		l.cfg.Node.Nodes = append(l.cfg.Node.Nodes, copyName(i+1))
	}
	return l
}

// nodes returns object storage and the second volume with its writer.
func (l *restorer) nodes() []scenario.Node {
	env := l.env
	nodes := []scenario.Node{
		objectStore(env, storeName, "store", l.store),
		env.ComputeNode(secondName, "far", l.second),
		env.ComputeNode("operator", "far", l.operator),
	}
	if b, far := l.settings.quorum.Node.Backup, l.cfg.Node.Backup.Service; l.settings.region {
		runStore := l.protocol.copyStore()
		nodes = append(nodes,
			objectStore(env, farStoreName, "far", func(m host.Machine) { runStore(m, far) }),
			env.StorageNode(copierName, "far", func(m host.Machine) {
				backup.Follow(m, backup.Copy{From: b.Service, To: far, Prefix: backupOf, Every: b.Every, Keep: b.Keep})
			}))
	}
	for _, name := range l.cfg.Node.Nodes {
		nodes = append(nodes, env.StorageNode(name, "far", func(m host.Machine) { node.Run(m, l.cfg.Node) }, hotlogDisk, pagesDisk))
	}
	return nodes
}

func restoreFaults(uses scenario.Features) scenario.Faults {
	f := singleWriterFaults(uses, nil)
	f.Profile = restoreProfile()
	targetMembers(fourOfSix, &f)
	f.Target(storeName)
	f.Markers = append(f.Markers, storeName)
	f.Config = append(f.Config, scenario.Dims(declare(nil, readBackup, readRestore))...)
	f.Marks = append(f.Marks, "backup.staged", "backup.snapshot", "backup.looked", "backup.thinning", "objects.put")
	f.RequiredMarks = append(f.RequiredMarks,
		"backup.looked", "backup.pinned", "backup.snapshot", "backup.staged", "backup.thinned", "backup.thinning",
		"objects.put", "objects.replaced", "objects.retried", "objects.unavailable", "restore.complete", "restore.done",
		"restore.page-asked", "restore.segment",
	)
	return f
}

// restoredStorage compares the second volume's pages with the oracle of the first, as long as
// its own writer has not changed them.
type restoredStorage struct {
	engine.Storage
	l *restorer
}

func (s *restoredStorage) Append(m *wal.MTR, builtFor wal.LSN) (wal.LSN, error) {
	for i := range m.Blocks() {
		if id, p, _, _ := m.Block(i); p != nil {
			s.l.fresh[id] = true
		}
	}
	if rel, _, ok := m.Truncation(); ok {
		s.l.fresh[page.ID{Rel: rel, Block: ^uint32(0)}] = true
	}
	return s.Storage.Append(m, builtFor)
}

func (s *restoredStorage) ReadPage(id page.ID, changedBy, at wal.LSN, p *page.Page) error {
	err := s.Storage.ReadPage(id, changedBy, at, p)
	got := p
	if errors.Is(err, engine.ErrNoPage) {
		got = nil
	} else if err != nil {
		return err
	}
	if s.l.fresh[id] || s.l.fresh[page.ID{Rel: id.Rel, Block: ^uint32(0)}] || !s.l.pages.Green() {
		return err
	}
	s.l.pagesRead++
	if v := s.l.env.Oracle.Check(id, s.l.at, got); v.Result == checkers.Broken {
		s.l.pages.Result, s.l.pages.What = v.Result, v.What
		s.l.pages.Details, s.l.pages.Evidence = v.Details, v.Evidence
	}
	return err
}
