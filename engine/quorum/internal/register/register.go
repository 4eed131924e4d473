// Package register keeps the one record of a volume that lives outside its storage nodes: the
// newest epoch, and the members that a storage monitor has published. The record is an object
// that changes only by compare-and-swap, so it orders writers and monitors that cannot reach
// each other. Package quorum has the rules (V12 to V14).
package register

import (
	"errors"
	"fmt"

	"tornpage/engine/host"
	"tornpage/engine/internal/codec"
	"tornpage/engine/objects"
	"tornpage/engine/quorum/member"
)

const key = "volume"

var frame = codec.Frame{Magic: 0x7254, Version: 1} // "Tr"

// Record is the content of the register. The zero value is that of a new volume.
type Record struct {
	// Version grows with every write, so that a delayed compare-and-swap never matches again.
	Version uint64
	// Epoch is the newest that was reserved, and Owner the writer or monitor that has it.
	Epoch, Owner uint64

	// PublishedBy is the epoch of the monitor that wrote Groups and Lost; 0: none has.
	PublishedBy uint64
	// Groups has the members of each protection group that existed then.
	Groups []member.Group
	// Lost lists the nodes that did not answer then. Later groups begin without them.
	Lost []member.Node
}

func (r *Record) fields(c *codec.Codec) {
	c.U64(&r.Version)
	c.U64(&r.Epoch)
	c.U64(&r.Owner)
	c.U64(&r.PublishedBy)
	for i := range codec.Slice(c, &r.Lost, 4) {
		c.U32((*uint32)(&r.Lost[i]))
	}
}

// Encode returns the record's bytes.
func (r Record) Encode() []byte {
	var groups []byte
	for _, g := range r.Groups {
		groups = g.Encode(groups)
	}

	c := frame.Begin(nil, 0)
	r.fields(&c)
	c.Rest(&groups)
	return codec.Seal(c.Encoded())
}

// Decode reads what Encode wrote.
func Decode(b []byte) (r Record, err error) {
	var groups []byte
	c, kind := frame.Open(b, len(b))
	if kind != 0 {
		c.RejectKind(kind, 0)
	}
	r.fields(&c)
	c.Rest(&groups)
	err = c.Finish()

	for err == nil && len(groups) > 0 {
		var g member.Group
		g, groups, err = member.Decode(groups)
		r.Groups = append(r.Groups, g)
	}
	if err != nil {
		return Record{}, fmt.Errorf("the volume's register: %w", err)
	}
	return r, nil
}

// Client reads and writes the register. Its calls block.
type Client struct{ *objects.Client }

// NewClient returns a client of the register in an object store.
func NewClient(m host.Machine, store objects.Config) *Client {
	store.Tries = 1 // callers read the record again before they retry
	return &Client{objects.NewClient(m, store)}
}

// Read returns the current record.
func (c *Client) Read() (Record, error) {
	b, err := c.Get(key)
	if errors.Is(err, objects.ErrNotFound) {
		return Record{}, nil
	}
	if err != nil {
		return Record{}, err
	}
	return Decode(b)
}

// Swap stores next, with the next version, if the register still holds old.
// After objects.ErrUnavailable, the write may have happened or may happen later.
func (c *Client) Swap(old, next Record) error {
	next.Version = old.Version + 1
	if old.Version == 0 {
		return c.PutIfAbsent(key, next.Encode())
	}
	return c.PutIfMatch(key, next.Encode(), objects.ETagOf(old.Encode()))
}
