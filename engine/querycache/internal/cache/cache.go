// Package cache decides when a result is stored, served and invalidated, whichever
// protocol the client speaks.
package cache

import (
	"tornpage/engine/host"
	"tornpage/engine/internal/codec"
	"tornpage/engine/querycache/internal/lease"
	"tornpage/engine/querycache/internal/store"
)

// Cache is the state that the sessions of one proxy share.
type Cache struct {
	Config
	Hits, Misses uint64 // a miss is a cacheable read that the database answered

	m    host.Machine
	mode mode
}

// mode is what differs between cache.mode=safe and cache.mode=pgpool. All methods
// but key may block.
type mode interface {
	key(id *Identity, query []byte) store.Key
	lookup(store.Key) (result []byte, ok bool)
	// commit handles a transaction that the database has committed.
	commit(written []lease.Table, reads []Entry)
}

// Identity is what a result depends on besides the query and the data.
type Identity struct {
	User, Database string
	Context        string // role, search_path and the like; pgpool mode ignores it
	TimeZone       string // "" for UTC
}

// Entry is a result with its dependencies.
type Entry struct {
	Key    store.Key
	Stamp  lease.Stamp // taken before the read began
	Tables []lease.Table
	Result []byte
}

// Fields implements codec.Value.
func (e *Entry) Fields(c *codec.Codec) {
	c.Version(1)
	c.Array(e.Key[:])
	e.Stamp.Fields(c)
	codec.List(c, &e.Tables)
	c.Rest(&e.Result)
}

// New returns the cache of a proxy. It may block.
func New(m host.Machine, cfg Config, dial lease.Dialer) *Cache {
	var results store.Store = store.NewShmem(m, cfg.Limits)
	if cfg.Memcached != "" {
		results = store.NewMemcached(m, cfg.Memcached, cfg.Timeout)
	}
	c := &Cache{Config: cfg, m: m}
	if cfg.Pgpool {
		c.mode = newPgpoolMode(m, &c.Config, results)
	} else {
		c.mode = &safeMode{m: m, expire: cfg.Expire, store: results, lease: lease.NewHolder(m, dial, cfg.Timeout)}
	}
	return c
}

// Leased reports whether the proxy holds a lease on a key of the key-value interface.
func (c *Cache) Leased(key int64) bool {
	safe, ok := c.mode.(*safeMode)
	return ok && safe.lease.Leased(lease.TablesOfKeys(nil, []int64{key}))
}
