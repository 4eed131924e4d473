package recording

import (
	"encoding/binary"
	"slices"
	"sort"
	"time"

	"tornpage/checkers"
	"tornpage/engine/wal"
	"tornpage/experiments/scenario"
	"tornpage/faults"
	"tornpage/sim"
)

// walTracker follows each WAL record to the disks that sync it. Like the "synced"
// checker, it recognizes a record by its checksum in the written bytes, so it needs
// no knowledge of a design's files.
type walTracker struct {
	events []uint64 // after which each record was appended
	out    *Recording
	env    *scenario.Env
	rule   *scenario.WALCopies // may be nil

	live     []liveRecord // not discarded by recovery, in LSN order
	byCRC    map[uint32]int
	crcSeen  [1 << 16]bool // by a checksum's low half; avoids most lookups in byCRC
	unsynced map[sim.FileID][]diskWrite
	stored   map[storedRecord]int // index in the node's Log

	// split is a record of the writer of which only the part in one segment file is synced. Its node is nil if there is none.
	split storedRecord
}

type liveRecord struct {
	index int
	end   wal.LSN
}

type diskWrite struct {
	crashes int // of the world before it
	event   uint64
	data    []byte
}

type storedRecord struct {
	node   *Node
	record int
}

func newWALTracker(out *Recording) *walTracker {
	return &walTracker{out: out, byCRC: map[uint32]int{}, unsynced: map[sim.FileID][]diskWrite{}, stored: map[storedRecord]int{}}
}

func (t *walTracker) now() time.Duration { return t.env.World.Now() }

func (t *walTracker) append(m *wal.MTR, end wal.LSN) {
	index := len(t.out.Records)
	t.events = append(t.events, t.env.World.Event())
	record := WALRecord{LSN: end.String(), Appended: t.now(), Discarded: Never, XID: m.XID(), bytes: int(m.Len()), crashes: len(t.env.World.Crashes())}
	record.Commit = m.Rmgr() == wal.RmgrTransaction && m.Info()&wal.XactOpMask == wal.InfoCommit
	if record.Commit && t.rule != nil && !t.rule.LastUnsynced {
		record.Required = t.rule.Required(t.now())
	}
	for i := range m.Blocks() {
		_, _, _, image := m.Block(i)
		record.Image = record.Image || image
	}

	t.out.Records = append(t.out.Records, record)
	t.live = append(t.live, liveRecord{index, end})
	t.byCRC[m.CRC()], t.crcSeen[uint16(m.CRC())] = index, true
}

// count converts an LSN to the number of records up to it.
func (t *walTracker) count(lsn wal.LSN) int64 {
	if n := t.liveUpTo(lsn); n > 0 {
		return int64(t.live[n-1].index + 1)
	}
	return 0
}

func (t *walTracker) liveUpTo(lsn wal.LSN) int {
	return sort.Search(len(t.live), func(i int) bool { return t.live[i].end > lsn })
}

func (t *walTracker) observePosition(o checkers.Observation) {
	switch o.Name {
	case "epoch": // a writer has recovered
		boots := t.env.Recorder.History.Boots
		kept := t.liveUpTo(boots[len(boots)-1].End)
		for _, r := range t.live[kept:] {
			t.out.Records[r.index].Discarded = t.now()
		}
		t.live = t.live[:kept]
		for _, node := range t.out.Nodes {
			node.Writer.set(t.now(), 0)
		}
		t.out.Node(o.Host).Writer.set(t.now(), 1)
		t.out.Opened = append(t.out.Opened, Sample{t.now(), int64(slices.Index(t.out.Nodes, t.out.Node(o.Host)))})
	case "durable":
		t.out.Durable.set(t.now(), t.count(o.LSN))
	}
}

func (t *walTracker) observeReplica(process string, applied wal.LSN) {
	node := t.out.Node(process)
	node.Applied = append(node.Applied, Sample{t.now(), t.count(applied)}) // also if unchanged, which shows that a restart has ended
}

func (t *walTracker) holdsWAL(disk string) bool {
	if t.rule == nil {
		return disk != "objects" // snapshots in object storage contain WAL, but are not logs
	}
	return disk == t.rule.Disk
}

// Wrote implements sim.DiskObserver.
func (t *walTracker) Wrote(f sim.FileID, b []byte) {
	if !t.holdsWAL(f.Disk) {
		return
	}
	write := diskWrite{event: t.env.World.Event(), crashes: len(t.env.World.Crashes())}
	if t.rule != nil && t.rule.Decode != nil {
		write.data = t.rule.Decode(nil, b)
	} else {
		write.data = append(write.data, b...)
	}
	t.unsynced[f] = append(t.unsynced[f], write)
}

// Synced implements sim.DiskObserver.
func (t *walTracker) Synced(f sim.FileID, upTo uint64) {
	writes := t.unsynced[f]
	for ; len(writes) > 0 && writes[0].event <= upTo; writes = writes[1:] {
		// A sync says nothing about a write from before a power failure.
		if !t.hasCrashedSince(f.Machine, writes[0].crashes) {
			t.findRecords(t.nodeOn(f.Machine), writes[0].data)
		}
	}
	t.unsynced[f] = append([]diskWrite(nil), writes...)
}

func (t *walTracker) hasCrashedSince(machine string, earlierCrashes int) bool {
	return slices.ContainsFunc(t.env.World.Crashes()[earlierCrashes:], func(c sim.Crash) bool { return c.Machine == machine })
}

func (t *walTracker) nodeOn(machine string) *Node {
	return t.out.Node(faults.OnSim{World: t.env.World}.Under(faults.HostEnd(machine))[0])
}

func (t *walTracker) findRecords(node *Node, data []byte) {
	if t.split.node == node {
		if t.split.node = nil; !t.hasCrashedSince(node.Machine, t.out.Records[t.split.record].crashes) {
			t.store(node, t.split.record)
		}
	}

	for ; len(data) >= 4; data = data[1:] {
		crc := binary.LittleEndian.Uint32(data)
		if !t.crcSeen[uint16(crc)] {
			continue
		}
		record, known := t.byCRC[crc]
		if !known {
			continue
		}

		const header = 24 // the checksum lies in it
		if node.Writer.At(t.now()) == 1 && len(data)+header < t.out.Records[record].bytes {
			t.split = storedRecord{node, record}
		} else {
			t.store(node, record)
		}
	}
}

func (t *walTracker) store(node *Node, record int) {
	if i, seen := t.stored[storedRecord{node, record}]; !seen || node.Log[i].Lost != Never {
		t.stored[storedRecord{node, record}] = len(node.Log)
		node.Log = append(node.Log, Copy{Record: record, Synced: t.now(), Lost: Never})
	}
}

// diskLossObserver empties a node's log when the plan replaces its disk.
type diskLossObserver struct {
	faults.World
	tracker *walTracker
}

func (o diskLossObserver) Lose(disk faults.DiskName) {
	if t := o.tracker; t.holdsWAL(disk.Disk) {
		log := t.nodeOn(disk.Machine).Log
		for i := range log {
			log[i].Lost = min(log[i].Lost, t.now())
		}
	}
	o.World.Lose(disk)
}
