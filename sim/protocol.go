package sim

import (
	"strconv"
	"strings"

	"tornpage/engine/host"
)

// IsProtocolMark reports whether the world reaches a mark of that name by itself, just
// before a process sends a message or syncs a file of one type:
//
//	send.PORT.TYPE    a message; TYPE is its first byte, or its fourth if it starts with two
//	                  letters and a version number below 8
//	reply.PORT.TYPE   a message of type 0 on an accepted connection; TYPE is that of the last request
//	sync.DISK/PREFIX  a sync of a file whose name starts with these letters; "sync.DISK/" is the directory
//
// OnMark accepts these marks. They are not trace events, and Marks omits them.
func IsProtocolMark(name string) bool {
	kind, rest, _ := strings.Cut(name, ".")
	if kind == "sync" {
		return strings.Contains(rest, "/")
	}
	port, messageType, _ := strings.Cut(rest, ".")
	_, portErr := strconv.ParseUint(port, 10, 8)
	_, typeErr := strconv.ParseUint(messageType, 10, 8)
	return (kind == "send" || kind == "reply") && portErr == nil && typeErr == nil
}

// ProtocolEvent says how often one process has reached one protocol mark; see IsProtocolMark.
type ProtocolEvent struct {
	Mark, Process string
	Count         uint64
	Receivers     []string // of a message
	Disk          string   // of a sync
}

// protocolMark counts one type of message or sync.
type protocolMark struct {
	marks
	name, disk string
	events     []int32 // by address: one more than the index in protocolLog.events
}

// protocolLog holds the protocol marks of a world that records or waits for them.
type protocolLog struct {
	byName   map[string]*protocolMark
	messages map[uint32]*protocolMark
	syncs    map[[2]string]*protocolMark
	events   []observedEvent
}

type observedEvent struct {
	mark      *protocolMark
	process   host.Addr
	receivers []bool // by address
}

// RecordProtocol makes the world count protocol marks from now on. It changes nothing in a run.
func (w *World) RecordProtocol() {
	if w.protocol == nil {
		w.protocol = &protocolLog{byName: map[string]*protocolMark{}, messages: map[uint32]*protocolMark{},
			syncs: map[[2]string]*protocolMark{}}
	}
}

// ProtocolEvents returns what RecordProtocol has counted so far, in the order of first occurrence.
func (w *World) ProtocolEvents() (all []ProtocolEvent) {
	if w.protocol == nil {
		return nil
	}
	for _, e := range w.protocol.events {
		event := ProtocolEvent{Mark: e.mark.name, Process: w.procs[e.process].name, Count: e.mark.by[e.process], Disk: e.mark.disk}
		for to, received := range e.receivers {
			if received {
				event.Receivers = append(event.Receivers, w.procs[to].name)
			}
		}
		all = append(all, event)
	}
	return all
}

func (w *World) protocolMarkOf(name string) *protocolMark {
	w.RecordProtocol()
	k := w.protocol.byName[name]
	if k == nil {
		k = &protocolMark{marks: marks{by: make([]uint64, len(w.procs))}, name: name, events: make([]int32, len(w.procs))}
		w.protocol.byName[name] = k
	}
	return k
}

func isLetter(c byte) bool { return 'a' <= c|0x20 && c|0x20 <= 'z' }

func messageType(b []byte) uint8 {
	switch {
	case len(b) == 0:
		return 0
	case len(b) > 3 && isLetter(b[0]) && isLetter(b[1]) && b[2] < 8:
		return b[3]
	}
	return b[0]
}

// markSend reaches the mark of a message. It does not return if that crashes the process.
func (m *incarnation) markSend(to host.Addr, port host.Port, typ uint8, reply bool) {
	key, kind := uint32(port)<<8|uint32(typ), "send."
	if reply {
		key, kind = key|1<<16, "reply."
	}
	k := m.w.protocol.messages[key]
	if k == nil {
		k = m.w.protocolMarkOf(kind + strconv.Itoa(int(port)) + "." + strconv.Itoa(int(typ)))
		m.w.protocol.messages[key] = k
	}
	m.observe(k).receivers[to] = true
	m.markIO(&k.marks)
}

// markSync reaches the marks of a sync of a file, or of the directory if name is empty.
func (m *incarnation) markSync(d *disk, name string) {
	if log := m.w.protocol; log != nil {
		letters := 0
		for letters < len(name) && isLetter(name[letters]) {
			letters++
		}
		key := [2]string{d.name, name[:letters]}
		if letters == 0 && name != "" {
			key[1] = "0"
		}
		k := log.syncs[key]
		if k == nil {
			k = m.w.protocolMarkOf("sync." + key[0] + "/" + key[1])
			k.disk, log.syncs[key] = d.name, k
		}
		m.observe(k)
		m.markIO(&k.marks)
	}
	m.markIO(m.w.io.sync)
}

func (m *incarnation) observe(k *protocolMark) *observedEvent {
	log, addr := m.w.protocol, m.p.addr
	if k.events[addr] == 0 {
		log.events = append(log.events, observedEvent{k, addr, make([]bool, len(m.w.procs))})
		k.events[addr] = int32(len(log.events))
	}
	return &log.events[k.events[addr]-1]
}
