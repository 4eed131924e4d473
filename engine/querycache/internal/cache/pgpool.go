package cache

import (
	"crypto/md5"
	"errors"
	"fmt"
	"slices"

	"tornpage/engine/host"
	"tornpage/engine/querycache/internal/lease"
	"tornpage/engine/querycache/internal/store"
)

// pgpoolMode is pgpool-II's algorithm. A file per table lists the keys of its
// results, and a commit through this proxy deletes them. Nothing records when a result
// was read, so one that arrives after the invalidation is registered although stale.
type pgpoolMode struct {
	m      host.Machine
	cfg    *Config
	store  store.Store
	oidDir host.Disk
	lock   *host.Latch
}

func newPgpoolMode(m host.Machine, cfg *Config, results store.Store) *pgpoolMode {
	p := &pgpoolMode{m: m, cfg: cfg, store: results, oidDir: m.Disk(cfg.OIDDir), lock: host.NewLatch(m, host.WaitRelation)}
	if cfg.Memcached == "" {
		p.logError(p.clear())
	}
	return p
}

// key concatenates its parts without separators, as pgpool-II does.
func (p *pgpoolMode) key(id *Identity, query []byte) (key store.Key) {
	sum := md5.Sum(slices.Concat([]byte(id.User), query, []byte(id.Database), []byte(id.TimeZone)))
	copy(key[:], sum[:])
	return key
}

func (p *pgpoolMode) lookup(key store.Key) ([]byte, bool) {
	p.lock.RLock()
	result, ok := p.store.Get(key)
	p.lock.RUnlock()
	return result, ok
}

func (p *pgpoolMode) commit(written []lease.Table, reads []Entry) {
	p.lock.Lock()
	if !p.cfg.NoInvalidation {
		for _, table := range written {
			p.logError(p.invalidate(table))
			p.m.Mark("cache.invalidated")
		}
	}
	for i := range reads {
		p.logError(p.register(&reads[i]))
	}
	p.lock.Unlock()
}

func (p *pgpoolMode) logError(err error) {
	if err != nil && !errors.Is(err, host.ErrNotExist) {
		p.m.Logf("query cache: %v", err)
	}
}

func (p *pgpoolMode) register(entry *Entry) error {
	if _, exists := p.store.Get(entry.Key); exists {
		return nil
	}
	for _, table := range entry.Tables {
		err := p.withKeyFile(table, true, func(f host.File, size int64) error {
			_, err := f.WriteAt(entry.Key[:], size)
			return err
		})
		if err != nil {
			return err
		}
	}
	p.store.Set(entry.Key, entry.Result, p.cfg.Expire)
	p.m.Mark("cache.registered")
	return nil
}

const keySize = len(store.Key{})

func (p *pgpoolMode) invalidate(table lease.Table) error {
	if table == lease.Catalog {
		return p.clear()
	}
	return p.withKeyFile(table, false, func(f host.File, size int64) error {
		if size == 0 {
			return nil
		}
		keys := make([]byte, size)
		if _, err := f.ReadAt(keys, 0); err != nil {
			return err
		}
		for key := range slices.Chunk(keys, keySize) {
			p.store.Delete(store.Key(key))
		}
		return f.Truncate(0)
	})
}

// withKeyFile calls use with a table's file and the size of the whole keys in it.
func (p *pgpoolMode) withKeyFile(table lease.Table, create bool, use func(f host.File, size int64) error) error {
	f, err := p.oidDir.Open(fmt.Sprint(table), host.ClassControl, create)
	if err != nil {
		return err
	}
	size, err := f.Size()
	if err == nil {
		err = use(f, size-size%int64(keySize))
	}
	return errors.Join(err, f.Close())
}

func (p *pgpoolMode) clear() error {
	p.store.Clear()
	names, err := p.oidDir.List()
	for _, name := range names {
		err = errors.Join(err, p.oidDir.Remove(name))
	}
	return err
}
