package cache

import (
	"crypto/sha256"
	"time"

	"tornpage/engine/host"
	"tornpage/engine/internal/codec"
	"tornpage/engine/querycache/internal/lease"
	"tornpage/engine/querycache/internal/store"
)

// safeMode checks each stored result against the lease before it serves it. It never
// deletes one, so a store that loses or delays requests cannot cause a stale read.
type safeMode struct {
	m       host.Machine
	expire  time.Duration
	store   store.Store
	lease   *lease.Holder
	scratch []byte
	codec   codec.Codec
}

func (s *safeMode) key(id *Identity, query []byte) store.Key {
	c := codec.Encoder(s.scratch[:0])
	c.Text(&id.User)
	c.Text(&id.Database)
	c.Text(&id.Context)
	c.Text(&id.TimeZone)
	c.Rest(&query)
	s.scratch = c.Encoded()
	return sha256.Sum256(s.scratch)
}

func (s *safeMode) lookup(key store.Key) ([]byte, bool) {
	var entry Entry
	value, ok := s.store.Get(key)
	if !ok || s.codec.Decode(value, &entry) != nil || entry.Key != key {
		return nil, false
	}
	if !s.lease.Current(entry.Stamp, entry.Tables) {
		s.m.Mark("cache.rejected")
		return nil, false
	}
	return entry.Result, true
}

func (s *safeMode) commit(_ []lease.Table, reads []Entry) {
	for _, entry := range reads {
		entry.Tables = append(entry.Tables, lease.Catalog)
		if !s.lease.Stale(entry.Stamp, entry.Tables) {
			s.store.Set(entry.Key, codec.Append(nil, &entry), s.expire)
			s.m.Mark("cache.registered")
		}
	}
}
