package cluster

import "time"

// Datagram is a message of the lease protocol, for tools that inspect the network.
type Datagram struct {
	Kind  DatagramKind
	ID    uint64 // of a report, repeated by the orders that answer it; the upper half names the sender's boot
	Term  uint64
	Index int           // of the writer in orders; negative if there is none
	Lease time.Duration // granted by orders
	Ready bool          // in a vote: the sender's lease has expired
}

// DatagramKind says what a Datagram means.
type DatagramKind uint8

// The kinds that concern leases.
const (
	KindReport  = DatagramKind(report)
	KindOrders  = DatagramKind(orders)
	KindRelease = DatagramKind(release)
	KindVote    = DatagramKind(vote)
)

// DecodeDatagram decodes a message. Its Kind is 0 if the bytes are not valid.
func DecodeDatagram(b []byte) Datagram {
	m, err := decode(b)
	if err != nil {
		return Datagram{}
	}
	d := Datagram{DatagramKind(m.kind), m.id, m.term, int(m.index), m.last, m.ready}
	if m.index == nobody {
		d.Index = -1
	}
	return d
}

// DecodeDecision returns the term in a write to a monitor's disk, or 0.
func DecodeDecision(b []byte) (term uint64) {
	if len(b) == ledgerSize {
		if d, ok := readDecision(b); ok {
			return d.term
		}
	}
	return 0
}
