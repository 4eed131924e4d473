package cache

import (
	"slices"
	"time"

	"tornpage/engine/db"
	"tornpage/engine/host"
	"tornpage/engine/querycache"
	"tornpage/experiments/design/internal/violation"
	"tornpage/experiments/scenario"
)

// leaseChecker verifies that no proxy holds a lease on a key when a commit to it begins
// (rules Q3 and Q4), whether or not a client then reads the stale result.
type leaseChecker struct {
	*violation.First
	env      *scenario.Env
	duration time.Duration // of a lease
	proxies  []proxyBoot
	epochs   map[uint64]*checkedWriter
	granted  []*grantedLease
	open     []openTransaction
}

type proxyBoot struct {
	querycache.Proxy
	name string
	boot uint64
}

func (c *leaseChecker) started(m host.Machine, p querycache.Proxy) {
	c.proxies = slices.DeleteFunc(c.proxies, func(b proxyBoot) bool { return b.name == m.Name() })
	c.proxies = append(c.proxies, proxyBoot{p, m.Name(), m.Boot()})
}

// holder returns a running proxy that has a lease on one of the keys.
func (c *leaseChecker) holder(keys []int64) (name string, key int64, found bool) {
	for _, p := range c.proxies {
		if w := c.env.World; w.Up(p.name) && w.Boots(p.name) == p.boot {
			if i := slices.IndexFunc(keys, p.Leased); i >= 0 {
				return p.name, keys[i], true
			}
		}
	}
	return "", 0, false
}

// checkedCommits sees each request after the writer's side of the cache has let it through.
type checkedCommits struct {
	db.Backend
	writer *checkedWriter
}

func (b checkedCommits) Do(req *db.Request, resp *db.Response) {
	if !req.Op.Writes() || req.Rollback {
		b.Backend.Do(req, resp)
		return
	}
	proxy, key, leased := b.writer.checker.holder(req.Keys)
	b.writer.commit(querycache.TablesOfKeys(req.Keys), func() db.Status {
		b.Backend.Do(req, resp)
		return resp.Outcome.Status
	})
	if leased && resp.Outcome.Status == db.Committed { // a deposed writer may try, but must fail
		b.writer.checker.Fail("a write to key %d committed, although %s held a lease on the key when it began", key, proxy)
	}
}
