package cluster

import (
	"time"

	"tornpage/engine/internal/codec"
)

// Role is what an instance is, and what a client looks for.
type Role uint8

// The roles.
const (
	Nothing Role = iota // not yet, or no more
	Writes
	Reads
	roles
)

// String names the role.
func (r Role) String() string { return [...]string{"nothing", "writer", "reader", "?"}[min(r, roles)] }

// kind is what a datagram says.
type kind uint8

const (
	report   kind = iota + 1 // instance to monitor: I live, and am role, in term
	orders                   // monitor to instance: index is the writer of term; your lease
	ask                      // client to monitor: who has the name of role
	answer                   // monitor to client: index, for so long
	who                      // client to instance: what are you; answer to the port index
	here                     // instance to client
	transfer                 // replica to writer: hand term over to index
	release                  // instance to monitor, in place of report: I gave up term in favour of index
	poll                     // monitor to monitor: has your lease expired
	vote                     // monitor to monitor: ready if it has, in term
	kinds
)

// health qualifies a writer's report.
type health uint8

const (
	normal     health = iota
	recovering        // it is replaying WAL or awaits a majority of leases, which may take longer than Config.Opening
	stalled           // its storage does not respond
)

// message is a datagram: magic, version, kind, CRC-32C of the rest, then the
// fields, little endian.
type message struct {
	kind   kind
	role   Role
	ready  bool   // it serves clients
	health health // shares a byte with ready
	index  uint16
	id     uint64 // of the question, in the answer too; 0: nobody has asked
	term   uint64
	last   time.Duration // lease or TTL; 0: none
}

const nobody = 0xffff // as an index

var frame = codec.Frame{Magic: 0x6c43, Version: 1} // "Cl"

func (m *message) fields(c *codec.Codec) {
	flags := uint8(m.health) << 1
	if m.ready {
		flags |= 1
	}

	codec.Enum(c, &m.role, roles, "role")
	codec.Enum(c, &flags, uint8(stalled+1)<<1, "health")
	m.ready, m.health = flags&1 != 0, health(flags>>1)
	m.index = uint16(c.Len16(int(m.index), nobody, "index"))
	c.U64(&m.id)
	c.U64(&m.term)
	c.I64((*int64)(&m.last))
}

// encode writes m to dst[:0].
func encode(dst []byte, m *message) []byte {
	c := frame.Begin(dst, uint8(m.kind))
	m.fields(&c)
	return codec.Seal(c.Encoded())
}

func decode(b []byte) (m message, err error) {
	c, k := frame.Open(b, len(b))
	m.kind = kind(k)
	if m.fields(&c); m.kind == 0 || m.kind >= kinds || m.last < 0 {
		c.Fail("datagram of kind %d, for %d ns: out of range", k, m.last)
	}
	return m, c.Finish()
}
