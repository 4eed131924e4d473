package sim

// Rooms come from blocks, so that most boots need one.
const (
	roomBlock = 256 << 10
	roomAlign = 64 // a line of the processor's cache
)

// maxRoomBlocks bounds the blocks of one process, and those that are kept for later processes: 16 MiB.
const maxRoomBlocks = 64

// rooms has the blocks that no process has at present.
type rooms struct{ free [][]byte }

// room is what a process has of them.
type room struct {
	blocks [][]byte
	left   []byte // of the last block
}

func (r *rooms) take() []byte {
	if n := len(r.free); n > 0 {
		b := r.free[n-1]
		r.free = r.free[:n-1]
		return b
	}
	return make([]byte, roomBlock)
}

// give takes a process's blocks back. Nothing of it may run any more.
func (r *rooms) give(p *room) {
	r.free = append(r.free, p.blocks[:min(len(p.blocks), maxRoomBlocks-len(r.free))]...)
	*p = room{}
}

// rooms are the world's, or those that pass from world to world.
func (w *World) rooms() *rooms {
	if w.cfg.Reuse != nil {
		return &w.cfg.Reuse.rooms
	}
	return &w.own
}

// Room implements host.Machine.
func (m proc) Room(size int) []byte {
	m.group.Alive()
	if size > roomBlock {
		return make([]byte, size)
	}
	r := &m.room
	if size > len(r.left) {
		// Blocks live as long as their process, so one that reopens its storage in a loop would never free any.
		if len(r.blocks) == maxRoomBlocks {
			return make([]byte, size)
		}
		r.left = m.w.rooms().take()
		r.blocks = append(r.blocks, r.left)
	}
	b := r.left[:size:size]
	r.left = r.left[min(len(r.left), (size+roomAlign-1)&^(roomAlign-1)):]
	clear(b)
	return b
}

// BufferedBytes returns the size of the messages that nobody has read yet. It is the same in each run of a seed.
func (w *World) BufferedBytes() (bytes int64) {
	const messageSize = 64
	for _, m := range w.messages.items {
		bytes += messageSize + int64(len(m.buf))
	}
	for _, ref := range w.messages.idle {
		bytes -= messageSize + int64(len(w.messages.at(ref).buf))
	}
	return bytes
}
