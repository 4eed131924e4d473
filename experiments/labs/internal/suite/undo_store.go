package suite

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"tornpage/engine/host"
	"tornpage/experiments/labs/kit"
	"tornpage/experiments/scenario"
)

// The marks at which the undo lab's plans cut the power. Whole literals would enter the
// generated list of marks that the built-in scenarios reach.
const (
	markPrefix = "lab."

	markSteal      = markPrefix + "steal"      // a page with an uncommitted change has become durable
	markUndo       = markPrefix + "undo"       // a compensation record from Recover has become durable
	markCheckpoint = markPrefix + "checkpoint" // a checkpoint has logged its begin record
)

// The checks of the undo lab.
const (
	checkLog  = "log"
	checkPage = "page"
)

var undoChecks = []scenario.Check{
	{Name: checkLog, Rule: "one compensation record per undone update", Violation: "The recovery manager broke a rule of the log."},
	{Name: checkPage, Rule: "each page agrees with the log", Violation: "A page disagrees with the log."},
}

const (
	undoSyncTime       = 50 * time.Microsecond
	checkpointDuration = 2 * time.Millisecond
	statementPause     = 200 * time.Microsecond // the most between two calls of a transaction
	idlePause          = 8 * time.Millisecond   // long enough to span a checkpoint
)

func readCheckpoints(v *scenario.Values) bool {
	return v.Config("lab.checkpoints", "take fuzzy checkpoints in the undo lab, and discard the log that they make unnecessary").Bool(false)
}

// undoNode returns the topology of the lab whose solution is a kit.RecoveryManager.
func undoNode(r *labRun) scenario.Topology {
	var appended []kit.LogRecord
	boot := func(m *machine) {
		store := openUndoStore(m, &appended)
		if readCheckpoints(r.env.Values) {
			random := host.NewRand(host.RandKey(r.env.Plan.Seed, "lab", uint64(m.Boot()), "checkpoint", 0))
			serve(m, &checkpointingStore{store, random})
		} else {
			serve(m, store)
		}
	}
	node := r.node(scenario.WriterName, writerZone, boot, disk("wal", sectorSize, undoSyncTime), disk("data", sectorSize, undoSyncTime))
	return scenario.Topology{Nodes: []scenario.Node{node}}
}

// undoStore is the kit.Store on top of one boot of a solution's kit.RecoveryManager. It turns
// each client's write into transactions, and checks the log and the pages after every call.
//
// The solution gets no machine, so the log and the pool are its only ways to keep data.
type undoStore struct {
	m       *machine
	manager kit.RecoveryManager
	log     *undoLog
	pool    *undoPool
	latch   *host.Latch // one call of the manager at a time
	current managerCall // the latest

	lastTxn  kit.TxnID
	locked   [kit.KeyCount]bool
	unlocked *host.Cond
}

func openUndoStore(m *machine, appended *[]kit.LogRecord) *undoStore {
	s := &undoStore{m: m, latch: host.NewLatch(m, host.WaitBufferContent), unlocked: m.NewCond(host.WaitWork)}
	s.log = openUndoLog(s, appended)
	s.lastTxn = kit.TxnID(len(s.log.transactions))

	// If the power cut that ends every run is the only crash, it counts as a clean
	// shutdown. A student can thus test Rollback before writing Recover.
	wasShutDown := m.Boot() == 2 && m.run.workloadEnded && len(s.log.unfinished()) == 0
	needsRecovery := s.log.Last() > 0 && !wasShutDown
	s.pool = openUndoPool(s, !needsRecovery)

	s.call(managerCall{method: methodRecover}, func() {
		s.manager = m.run.solution.NewRecoveryManager(s.log, s.pool)
		if needsRecovery {
			m.Logf("after a crash, calling Recover on a log that ends at LSN %d", s.log.Last())
			s.manager.Recover()
		}
	})
	return s
}

// call runs a method of the manager, and checks what it has left behind.
func (s *undoStore) call(c managerCall, method func()) {
	s.latch.Lock()
	defer s.latch.Unlock()

	s.current = c
	s.log.reads = 0
	method()

	s.pool.checkUpToDate()
	s.require(checkLog, s.log.checkReturn(c, s.log.flushed))
}

// require fails the run if err is not nil.
func (s *undoStore) require(check string, err error) {
	if err != nil {
		s.m.fail(check, "on boot %d, in %v: %v", s.m.Boot(), s.current, err)
	}
}

// Commit runs the writes as a transaction, sometimes after an attempt that is rolled back.
func (s *undoStore) Commit(writes []kit.Write) error {
	var keys []int
	for _, w := range writes {
		keys = append(keys, w.Key)
	}
	s.lock(keys)
	defer s.unlock(keys)

	// The draws depend only on the keys, so removing other operations does not change them.
	random := host.NewRand(host.RandKey(s.m.run.env.Plan.Seed, "lab", uint64(keys[0]), "transaction", uint64(len(keys))))
	if random.Chance(1, 3) {
		txn := s.begin()
		s.overwrite(txn, keys, 1+int(random.N(2)), &random)
		s.call(managerCall{method: methodRollback, txn: txn}, func() {
			s.m.Logf("calling Rollback of T%d", txn)
			s.manager.Rollback(txn)
		})
	}

	txn := s.begin()
	s.overwrite(txn, keys, int(random.N(2)), &random)
	for _, w := range writes {
		value, _ := valueID(w.Key, w.Value)
		s.update(txn, w.Key, value, &random)
	}
	s.call(managerCall{method: methodCommit, txn: txn}, func() { s.manager.Commit(txn) })
	return nil
}

func (s *undoStore) begin() kit.TxnID {
	s.lastTxn++
	return s.lastTxn
}

// overwrite stores values that no client may see. Updating a key twice makes the order of undo matter.
func (s *undoStore) overwrite(txn kit.TxnID, keys []int, times int, random *host.Rand) {
	for _, key := range slices.Repeat(keys, times) {
		s.update(txn, key, s.m.run.env.Recorder.NewValue(), random)
	}
}

// update changes one locked key, and then lets other transactions run.
func (s *undoStore) update(txn kit.TxnID, key int, value uint64, random *host.Rand) {
	page, slot := locate(key)
	change := kit.Change{Page: page, Slot: slot, Old: s.log.versionAt(page, s.log.Last()).slots[slot], New: value}
	s.call(managerCall{method: methodUpdate, txn: txn, change: change}, func() { s.manager.Update(txn, change) })

	pause := time.Duration(random.N(uint64(statementPause)))
	if random.Chance(1, 30) {
		pause = idlePause
	}
	s.m.Sleep(pause)
}

// Read returns committed values, since it waits for the locks of writers.
func (s *undoStore) Read(keys []int) (values []kit.Value, err error) {
	s.lock(keys)
	defer s.unlock(keys)
	s.latch.Lock()
	defer s.latch.Unlock()

	for _, key := range keys {
		page, slot := locate(key)
		values = append(values, makeValue(key, s.pool.fetch(page).slots[slot]))
	}
	return values, nil
}

func locate(key int) (page kit.PageID, slot int) {
	return kit.PageID(key / keysPerPage), key % keysPerPage
}

// lock takes all the keys at once, so transactions cannot deadlock.
func (s *undoStore) lock(keys []int) {
	for slices.ContainsFunc(keys, func(key int) bool { return s.locked[key] }) {
		s.unlocked.Wait()
	}
	for _, key := range keys {
		s.locked[key] = true
	}
}

func (s *undoStore) unlock(keys []int) {
	for _, key := range keys {
		s.locked[key] = false
	}
	s.unlocked.Broadcast()
}

// checkpointingStore is an undoStore that takes checkpoints.
type checkpointingStore struct {
	*undoStore
	random host.Rand
}

// Checkpoint is usually fuzzy: it writes no pages, and transactions run between its two records,
// so its tables are out of date by the time they are logged. The others are sharp, because
// a fuzzy checkpoint of this busy pool almost never has an empty dirty page table.
func (s *checkpointingStore) Checkpoint() error {
	isSharp := s.random.Chance(1, 4)
	s.latch.Lock()
	if isSharp {
		for _, f := range s.pool.frames {
			s.pool.clean(f)
		}
	}

	begin := s.log.append(kit.LogRecord{Kind: kit.BeginCheckpointRecord})
	end := kit.LogRecord{Kind: kit.EndCheckpointRecord, Transactions: s.log.unfinished(), DirtyPages: s.pool.dirtyPages()}
	s.m.Logf("checkpoint at LSN %d has transactions {%s} and dirty pages {%s}", begin,
		describeTable(end.Transactions, "T%d: last LSN %d"), describeTable(end.DirtyPages, "page %d: recovery LSN %d"))
	s.m.Machine.Mark(markCheckpoint)

	if !isSharp {
		s.latch.Unlock()
		s.m.Sleep(checkpointDuration)
		s.latch.Lock()
	}
	s.log.Flush(s.log.append(end))
	s.latch.Unlock()
	return nil
}

// describeTable formats each entry of a checkpoint's table, in the order of its keys.
func describeTable[K cmp.Ordered](table map[K]kit.LSN, format string) string {
	var entries []string
	for _, key := range slices.Sorted(maps.Keys(table)) {
		entries = append(entries, fmt.Sprintf(format, key, table[key]))
	}
	return strings.Join(entries, ", ")
}
