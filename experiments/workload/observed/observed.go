package observed

import (
	"bytes"
	"slices"

	"tornpage/engine/host"
	"tornpage/engine/page"
	"tornpage/engine/row"
	"tornpage/experiments/scenario"
	"tornpage/experiments/workload/internal/oltp"
	"tornpage/faults"
)

// Name is the name of the workload.
const Name = "observed"

// Workload returns the workload "observed".
func Workload() scenario.Workload {
	own := scenario.Declare(readConfig)
	return oltp.Define(scenario.Workload{
		Name:       Name,
		About:      "imitates the server that tornpage calibrate watched; give its file with --config",
		Settings:   slices.Concat(own, scenario.Common("rate"), unscaledVacuum()),
		DivideData: divideData,
		Params:     oltp.Params("60", own),
		// The observed figures include the server's vacuums. A simulated vacuum of the added
		// rows would log their page images a second time.
		Measured: []faults.KV{{Key: "vacuum.inserts", Value: "1000000000"}},
		// Its checked runs serve the crash trials of studies; the other workloads reach more of the engine.
		NoRequiredMarks: true,
	}, newSuite)
}

// The WAL of each kind of change, without its payload.
const (
	commitBytes = 34
	lockBytes   = 54
	updateBytes = 128 // with the pruning of the old version
	insertBytes = 132 // with the index entry
)

type workload struct {
	config
	env                   *scenario.Env
	pages                 [len(classNames)]*row.Table
	locks, padding, added *row.Table
	inserts               oltp.CommitCounter

	// Rows of one size are written whenever enough bytes are due, so that a transaction
	// can be smaller on average than the smallest insert or update.
	paddingPayload, addedPayload int64
	recordsDue, addedDue         int64

	rowUsers map[classRow]int // running transactions that have chosen a row, if the classes are scaled down

	lastID      int64   // of the tables padding and added
	freePadding []int64 // rows that no running transaction uses, least recently used first
}

func newSuite(env *scenario.Env) (*oltp.Suite, error) {
	w := &workload{config: readConfig(env.Values), env: env, rowUsers: map[classRow]int{}}
	if env.Mode != scenario.Measured {
		w.config = checkedConfig
	}
	w.recordBytes -= w.forcedBytesSaved()
	w.limitChanges()

	const largestPayload = 1500
	w.paddingPayload = min(max(w.recordBytes, 200), largestPayload)
	w.addedPayload = min(max(w.addedBytes, 500), largestPayload)
	s := &oltp.Suite{Tables: w.defineTables(), Types: []string{"write", "read"}, Run: w.run, Check: w.check, GrowthBytes: w.addedBytes + 50}
	changes := one * (w.recordBytes / largestPayload)
	for i, c := range w.classes {
		if c.pages == 0 {
			w.classes[i].changes = 0
		}
		s.Bytes += c.pages * page.Size
		changes += w.classes[i].changes
	}
	// An observed statement that changes many pages takes one round trip, not one for each.
	s.Pipeline = changes > w.statements || w.statements < 3*one
	return s, nil
}

// forcedBytesSaved returns the WAL per writing transaction that compression saves on forced
// images. Padding stands for those, because they are logged even with full_page_writes off.
func (w *workload) forcedBytesSaved() int64 {
	method, _ := faults.Lookup(w.env.Plan.Config, "wal.compression")
	if method == "" || method == "off" {
		return 0
	}

	share := w.compressed
	if method == "pglz" { // it stores eight of the pages' random bytes in nine
		share = min(share*9/8, one)
	}
	return min(w.forcedBytes, w.recordBytes) * (one - share) / one
}

// limitChanges keeps the changes of a transaction within its observed WAL records. A burst of images,
// as from a vacuum, is fitted as pages that change more often than those records allow, and imitating
// that would overstate the WAL without images. The hottest pages lose changes, which affects images least.
func (w *workload) limitChanges() {
	budget := max((w.recordBytes-commitBytes)*one/lockBytes-min(w.lockRows, 1)*one, one)

	for i, c := range slices.Backward(w.classes[:]) {
		if c.pages > 0 {
			w.classes[i].changes = min(c.changes, budget)
			budget -= w.classes[i].changes
		}
	}
}

// draw rounds thousandths up or down at random, so that the mean is exact.
func draw(r *host.Rand, thousandths int64) int64 { return (thousandths + int64(r.N(one))) / one }

func (w *workload) run(r *host.Rand, tx *oltp.Tx) int {
	const beginAndCommit = 2
	statements := draw(r, w.statements) - beginAndCommit
	if draw(r, w.writes) == 0 {
		w.read(r, tx, max(statements, 1))
		tx.Commit()
		return 1
	}
	// Pages are changed in the order of their keys and the contended row comes last, so there are no deadlocks.
	rows := w.changePages(r, tx)
	defer w.releaseRows(rows)
	changes, locks := int64(len(rows)), min(w.lockRows, 1)
	w.recordsDue += w.recordBytes - commitBytes - (changes+locks)*lockBytes
	inserts := w.insert(tx)
	padded := w.pad(tx, changes+locks+inserts == 0)
	w.read(r, tx, statements-changes-locks-inserts-int64(len(padded)))
	if locks > 0 {
		w.change(tx, w.locks, int64(r.N(uint64(w.lockRows)))/one)
	}
	if inserts > 0 {
		w.inserts.Commit(tx)
	} else {
		tx.Commit()
	}
	if tx.Err() == nil { // otherwise the rows may not exist, or may still be locked
		w.freePadding = append(w.freePadding, padded...)
	}
	return 0
}

// read reads rows of the hottest class.
func (w *workload) read(r *host.Rand, tx *oltp.Tx, count int64) {
	i := slices.IndexFunc(w.classes[:], func(c class) bool { return c.pages > 0 })
	for ; i >= 0 && count > 0; count-- {
		tx.Get(w.pages[i], w.classes[i].drawRow(r)).Select(colCount)
	}
}

func (c class) drawRow(r *host.Rand) int64 {
	return int64(r.N(uint64(c.pages)))*rowsPerPage + oltp.Between(r, 1, smallRows)
}

func (w *workload) changePages(r *host.Rand, tx *oltp.Tx) (rows []classRow) {
	for i, c := range slices.Backward(w.classes[:]) { // the hottest rows are locked for the shortest time
		var ids []int64
		for range draw(r, c.changes) {
			ids = append(ids, c.drawRow(r))
		}
		slices.Sort(ids)
		for _, id := range slices.Compact(ids) {
			if row := (classRow{i, id}); w.claimRow(r, row) {
				rows = append(rows, row)
				w.change(tx, w.pages[i], id)
			}
		}
	}
	return rows
}

func (w *workload) change(tx *oltp.Tx, t *row.Table, id int64) {
	if w.env.Mode == scenario.Measured {
		tx.Get(t, id).Select(colCount).ForUpdate()
	} else {
		tx.Update(t, id).Add(colCount, oltp.Int(1))
	}
}

// newID returns an unused key. Clients of a real run are separate processes, so a checked run derives it from the transaction.
func (w *workload) newID(tx *oltp.Tx) int64 {
	w.lastID++
	if w.env.Mode == scenario.Measured {
		return w.lastID
	}
	return int64(host.Mix(uint64(tx.ID)<<16^uint64(w.lastID)) >> 33)
}

// insert adds the rows that are due, if the WAL allows for them. The first one counts the transaction.
func (w *workload) insert(tx *oltp.Tx) (rows int64) {
	const rowOverhead = 60
	for w.addedDue += w.addedBytes; w.addedDue > 0 && w.recordsDue > 0; rows++ {
		tx.Insert(w.added, oltp.Int(w.newID(tx)), oltp.Int(1-min(rows, 1)), text(bytes.Repeat([]byte{'a'}, int(w.addedPayload))))
		w.addedDue -= w.addedPayload + rowOverhead
		w.recordsDue -= w.addedPayload + insertBytes
	}
	return rows
}

// pad writes the WAL that is due, and returns the rows that it used. With force it writes
// something in any case, so that the commit waits for a flush.
func (w *workload) pad(tx *oltp.Tx, force bool) (ids []int64) {
	for w.recordsDue > 0 || force && len(ids) == 0 {
		id := w.newID(tx)
		// An update logs only what differs from the old version.
		payload := text(bytes.Repeat([]byte{byte('!' + w.lastID%89)}, int(w.paddingPayload)))
		cost := w.paddingPayload + updateBytes
		if len(w.freePadding) == 0 {
			tx.Insert(w.padding, oltp.Int(id), oltp.Int(0), payload)
			w.recordsDue -= cost
			ids = append(ids, id)
			continue
		}
		id, w.freePadding = w.freePadding[0], w.freePadding[1:]
		// Designs with asynchronous commits may have lost the row.
		if w.recordsDue > 0 {
			tx.Update(w.padding, id).Set(colPayload, payload).Expect(0, 1)
		} else {
			tx.Get(w.padding, id).Select(colCount).ForUpdate().Expect(0, 1)
			cost = lockBytes
		}
		w.recordsDue -= cost
		ids = append(ids, id)
	}
	return ids
}
