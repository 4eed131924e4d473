package sim

import "tornpage/engine/host"

// Marks that the world reaches on behalf of a process, so that a fault can be
// triggered by the nth disk operation of an engine that has no marks of its
// own. OnMark accepts them. They are not trace events, and Marks omits them.
const (
	MarkIOWrite   = "io.write"         // a write has taken effect and has not returned
	MarkIORead    = "io.read"          // a read is about to return, and an injected error still fails it
	MarkIOAwaited = "io.awaited"       // the same, while another task of the process waits for a read that it did not issue
	MarkIOSync    = "io.sync"          // a file or directory is about to be synced
	MarkIORename  = "io.rename"        // a rename has taken effect and is not synced
	MarkIOName    = "io.name"          // a file is about to be removed, renamed, or opened with leave to create it
	MarkCommit    = "db.commit"        // a writer has made a commit visible; see CountCommit
	MarkOperation = "client.operation" // a client has ended an operation; see CountOperation

	// MarkIOUnprotected is MarkIOWrite for the writes that hold a page which redo could not repair if it tore; see SelectWrites.
	MarkIOUnprotected = "io.unprotected"
)

// ioMarks counts disk operations. A field is nil until OnMark asks for it.
type ioMarks struct {
	read, awaited, write, sync, rename, name, operation, commit, unprotected *marks

	isUnprotected func(process string, b []byte) bool
}

// SelectWrites sets the function that decides, from its bytes, whether a write reaches MarkIOUnprotected.
// It is called only while a fault waits for that mark.
func (w *World) SelectWrites(isUnprotected func(process string, b []byte) bool) {
	w.io.isUnprotected = isUnprotected
}

// markRead reaches the marks of a read that is about to return.
func (m *incarnation) markRead() {
	io := &m.w.io
	m.markIO(io.read)
	if io.awaited != nil && len(io.awaited.waits) > 0 && m.group.Awaits(host.WaitBufferIO) {
		m.markIO(io.awaited)
	}
}

// markWrite reaches the marks of a write that has taken effect.
func (m *incarnation) markWrite(b []byte) {
	io := &m.w.io
	m.markIO(io.write)
	if io.unprotected != nil && len(io.unprotected.waits) > 0 && io.isUnprotected != nil && io.isUnprotected(m.p.name, b) {
		m.markIO(io.unprotected)
	}
}

// counterOf returns the counter of a disk operation or of an engine's mark.
func (w *World) counterOf(name string) *marks {
	var k **marks
	switch name {
	case MarkIORead:
		k = &w.io.read
	case MarkIOAwaited:
		k = &w.io.awaited
	case MarkIOWrite:
		k = &w.io.write
	case MarkIOSync:
		k = &w.io.sync
	case MarkIORename:
		k = &w.io.rename
	case MarkIOName:
		k = &w.io.name
	case MarkCommit:
		k = &w.io.commit
	case MarkIOUnprotected:
		k = &w.io.unprotected
	case MarkOperation:
		k = &w.io.operation
	default:
		if IsProtocolMark(name) {
			return &w.protocolMarkOf(name).marks
		}
		return w.markOf(name)
	}
	if *k == nil {
		*k = &marks{by: make([]uint64, len(w.procs))}
	}
	return *k
}

// CountOperation reaches MarkOperation, unless m is a real machine. Like any
// mark, it does not return if a fault crashes the process there.
func CountOperation(m host.Machine) {
	if p, ok := m.(proc); ok {
		p.markIO(p.w.io.operation)
	}
}

// CountCommit reaches MarkCommit on the process that is running. It does not return if a fault crashes it there.
func (w *World) CountCommit(process string) {
	if w.io.commit != nil {
		w.procs[w.byName[process]].inc.markIO(w.io.commit)
	}
}

// markIO counts a disk operation. It does not return if that crashes the process.
func (m *incarnation) markIO(k *marks) {
	if k != nil {
		k.total++
		k.by[m.p.addr]++
		m.w.reached(m, k)
	}
}
