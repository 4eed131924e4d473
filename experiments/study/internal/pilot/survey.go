package pilot

import (
	"maps"
	"slices"

	"tornpage/engine"
	"tornpage/engine/host"
	"tornpage/engine/page"
	"tornpage/engine/wal"
	"tornpage/experiments/dbrun/bench"
	"tornpage/experiments/dbrun/runner"
	"tornpage/experiments/harness/run"
	"tornpage/model/estimate"
)

// Survey is what one short run shows about a workload on a server. It needs no description
// of the workload, so it also serves a user's own. Totals are those of the run's window.
type Survey struct {
	Seconds, CPUSeconds  float64 // the second is of all servers
	Transactions, Writes float64 // Writes are the transactions that logged a commit
	Records, RecordBytes float64 // of the WAL, without page images
	CommitSeconds        float64 // mean latency
	DataPages            float64 // after the bulk load
	AddedPages           float64 // to tables whose rows are updated or deleted

	// Changed are the pages that transactions change, with their touches per writing transaction.
	// A group has Growth if it is an index that gets new rows at scattered keys.
	Changed []estimate.PageGroup
	Growth  Growth
}

// RunSurvey runs a plan that has no checkpoints, up to the end of its window.
func RunSurvey(c Config, opt run.Options) (Survey, error) {
	r := &changeRecorder{pages: map[page.ID]pageState{}, relations: map[page.Rel]*relationChanges{}, inserting: map[uint32]*relationChanges{}}
	r.images = newImageSizer(c)
	u, err := runner.Probe(bench.Probe{Wrap: r.attach}, c.Scenario, c.Plan, opt)
	if err != nil {
		return Survey{}, err
	}

	const secondsPerMessage = 10e-6
	s := Survey{
		Seconds: u.Duration.Seconds(), CPUSeconds: float64(u.Messages) * secondsPerMessage,
		Transactions: float64(u.Commits), Writes: float64(min(uint64(u.CommitLatency.TotalCount()), u.Commits)),
		Records: float64(u.WALRecords), RecordBytes: float64(u.WALBytes - u.ImageBytes),
		CommitSeconds: u.CommitLatency.Mean() / 1e9, DataPages: float64(u.DataBytes) / page.Size,
	}
	for _, d := range u.Devices {
		if d.Kind == bench.Cores {
			s.CPUSeconds += d.Utilization * c.cores() * s.Seconds
		}
	}

	if s.Writes == 0 {
		return s, nil
	}

	// Without checkpoints, only the pages of the bulk load show whether a relation logs images.
	// One that started empty is taken to be like the others.
	byDefault := r.logging.logsImages(c.on("fpw"))
	for _, id := range slices.Sorted(maps.Keys(r.relations)) {
		rel := r.relations[id]
		if rel.updated {
			s.AddedPages += float64(rel.addedPages)
		}

		var imageBytes float64
		if rel.logging.logsImages(byDefault) {
			addedImageBytes := rel.meanAddedImage(r.images)
			imageBytes = rel.meanImage(addedImageBytes)
			s.Growth.add(rel, addedImageBytes*float64(rel.addedPages)/s.Writes)
		}
		s.Changed = append(s.Changed, rel.groups(u.Pages[id], imageBytes, s)...)
	}
	return s, nil
}

// changeRecorder decorates the storage of a survey, and notes when each page changes.
type changeRecorder struct {
	engine.Storage
	commits func() (uint64, bool)
	images  *imageSizer

	pages     map[page.ID]pageState
	relations map[page.Rel]*relationChanges
	inserting map[uint32]*relationChanges // by XID: the table, if the last change of a row was an insert
	logging   imageLogging
}

type pageState struct {
	changedIn int  // the transaction of the window that last changed it, from 1
	isNew     bool // it was created in the window
	gotNewRow bool
}

// relationChanges is what happened to a table or an index in the window.
type relationChanges struct {
	touches          []touch // of the pages that existed before
	size, oldSize    uint32  // with and without the new pages, as far as changes show them
	inserts, deletes float64 // of a table
	updated          bool    // it is a table, and a row changed after its insert

	addedPages int
	sample     map[page.ID]*page.Page // of the added pages

	logging            imageLogging
	images, imageBytes float64 // one image of each page in touches, at its first change in the window

	// Of an index: its table, the entries of new rows, their bytes, and the leaves that got them.
	table                       *relationChanges
	entries, entryBytes, leaves float64
	order                       keyOrder
}

func (r *changeRecorder) attach(_ host.Machine, st engine.Storage, commits func() (uint64, bool)) engine.Storage {
	r.Storage, r.commits = st, commits
	return r
}

func (r *changeRecorder) Append(record *wal.MTR, builtFor wal.LSN) (wal.LSN, error) {
	lsn, err := r.Storage.Append(record, builtFor)
	if err != nil {
		return lsn, err
	}

	txn, active := r.commits()
	for i := range record.Blocks() {
		id, p, flags, image := record.Block(i)
		if p == nil {
			continue
		}
		if r.relations[id.Rel] == nil {
			r.relations[id.Rel] = &relationChanges{sample: map[page.ID]*page.Page{}}
		}

		rel := r.relations[id.Rel]
		state, seen := r.pages[id]
		if active && flags&wal.WillInit != 0 && id.Block >= rel.size {
			state.isNew = true
			rel.addedPages++
		}
		mayLogImage := flags&(wal.WillInit|wal.NoImage|wal.Implied) == 0 && !id.Rel.HasParts()
		if image || mayLogImage && !seen {
			rel.logging.note(image)
			r.logging.note(image)
		}
		if rel.size = max(rel.size, id.Block+1); !state.isNew {
			rel.oldSize = max(rel.oldSize, id.Block+1)
		}

		if active && !state.isNew {
			// The run has no checkpoints, so the image that it logged shows the page as it was loaded.
			// Splits, pruning and new row versions have since changed its size and how well it compresses.
			if state.changedIn == 0 && mayLogImage {
				rel.images++
				rel.imageBytes += float64(r.images.size(id, p, flags))
			}
			rel.addTouch(&state, int(txn)+1)
		}
		if active && state.isNew {
			rel.sampleAddedPage(id, p)
		}
		if active && i == 0 {
			r.noteRowChange(record, rel, p, &state)
		}
		r.pages[id] = state
	}
	return lsn, nil
}

// noteRowChange follows a new row from its table into the indexes. The entries of an updated row do not count, because vacuum removes as many.
func (r *changeRecorder) noteRowChange(record *wal.MTR, rel *relationChanges, p *page.Page, state *pageState) {
	const recordOverhead = 44 // bytes of an insert's record besides the entry and its line pointer
	heap, op := record.Rmgr() == wal.RmgrHeap, record.Info()&wal.HeapOpMask
	addsEntry := record.Rmgr() == wal.RmgrBtree && (record.Info() == wal.InfoBtreeInsertLeaf || record.Info() == wal.InfoBtreeInsertPost)
	table := r.inserting[record.XID()]

	switch {
	case heap && op == wal.InfoHeapInsert:
		rel.inserts, r.inserting[record.XID()] = rel.inserts+1, rel
	case heap:
		rel.updated = true
		delete(r.inserting, record.XID())
		if op == wal.InfoHeapDelete {
			rel.deletes++
		}
	case addsEntry && table == nil:
		rel.order.add(p, record.XID())
	case addsEntry:
		rel.order.addNewRow(p, record.XID())
		rel.table, rel.entries = table, rel.entries+1
		if _, _, _, image := record.Block(0); !image {
			rel.entryBytes = float64(record.Len() - recordOverhead)
		}
		if !state.gotNewRow {
			state.gotNewRow, rel.leaves = true, rel.leaves+1
		}
	}
}

// addTouch counts a page once per transaction.
func (rel *relationChanges) addTouch(state *pageState, txn int) {
	if state.changedIn == txn {
		return
	}

	t := touch{txn: txn - 1}
	if state.changedIn > 0 {
		t.gap = txn - state.changedIn
	}
	state.changedIn = txn
	rel.touches = append(rel.touches, t)
}

// isScattered reports whether the relation is an index that grows by new rows at scattered keys.
func (rel *relationChanges) isScattered() bool {
	reachesManyLeaves := rel.leaves > min(float64(rel.size), rel.order.runs)/4
	return rel.order.isRandom() && reachesManyLeaves && rel.table.deletes < rel.table.inserts/2
}

// groups divides the changed pages of a relation by their popularity.
func (rel *relationChanges) groups(loaded uint32, imageBytes float64, s Survey) []estimate.PageGroup {
	pages := float64(max(loaded, rel.oldSize, 1))

	if rel.isScattered() {
		kept := 1 - rel.table.deletes/rel.table.inserts
		growth := kept * rel.entries / s.Writes * rel.entryBytes / leafBytes
		return []estimate.PageGroup{{Pages: pages, Touches: rel.order.runs / s.Writes, ImageBytes: imageBytes, Growth: growth}}
	}

	groups := fitGroups(rel.touches, s.Transactions, pages, func(touch) float64 { return imageBytes })
	var fitted float64
	for _, g := range groups {
		fitted += g.Pages
	}
	for i := range groups {
		groups[i].Pages *= min(1, pages/fitted)
		groups[i].Touches *= s.Transactions / s.Writes
	}
	return groups
}
