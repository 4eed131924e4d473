package cluster

import (
	"slices"
	"time"
)

// Datagram is a message of the lease protocol, for tools that inspect the network.
type Datagram struct {
	Kind  DatagramKind `text:"-"`
	ID    uint64       `text:"-"` // of a report, repeated by the orders that answer it; the upper half names the sender's boot
	Term  uint64
	Index int           `text:"-"` // of the writer in orders; negative if there is none
	Lease time.Duration // granted by orders
	Ready bool          // in a vote: the sender's lease has expired
	Role  Role
}

// NamesInstance reports whether Index is that of an instance.
func (d Datagram) NamesInstance() bool {
	return d.Index >= 0 && slices.Contains([]kind{orders, answer, transfer, release}, kind(d.Kind))
}

// DatagramKind says what a Datagram means.
type DatagramKind uint8

func (k DatagramKind) String() string {
	return [kinds]string{"", "report", "orders", "name-lookup", "name-answer", "role-query", "role-answer", "transfer", "release", "poll", "vote"}[k]
}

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
	d := Datagram{DatagramKind(m.kind), m.id, m.term, int(m.index), m.last, m.ready, m.role}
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
