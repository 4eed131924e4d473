package query

import (
	"slices"

	"tornpage/engine/row"
	"tornpage/engine/sql/internal/catalog"
	"tornpage/engine/sql/internal/pgerr"
)

// deferredCheck is a key of an INITIALLY DEFERRED foreign key that is verified at commit.
// The check reads the rows as they are then, so ROLLBACK TO need not remove it.
type deferredCheck struct {
	constraint    member
	key           []row.Value
	parentRemoved bool // else a child row got the key
}

const maxDeferredChecks = 1 << 20

func (x *execution) deferCheck(k *foreignKey, key []row.Value, parentRemoved bool) {
	if len(x.deferred) >= maxDeferredChecks {
		x.Fail(pgerr.LimitExceeded, "a transaction can defer at most %d foreign key checks", maxDeferredChecks)
		return
	}
	size := entryOverhead
	for i := range key {
		size += valueOverhead + len(key[i].B)
		key[i].B = slices.Clone(key[i].B) // it may point into the client's message
	}
	if !x.Check(x.Memory.Hold(size)) {
		return
	}
	x.deferredBytes += size
	x.deferred = append(x.deferred, deferredCheck{member{k.child.ID, k.Name}, key, parentRemoved})
}

// HasDeferredChecks reports whether the transaction must call RunDeferredChecks before it commits.
func (c *Context) HasDeferredChecks() bool { return len(c.deferred) > 0 }

// DiscardDeferredChecks forgets the checks of a transaction that has ended.
func (c *Context) DiscardDeferredChecks() {
	c.Memory.Release(c.deferredBytes)
	c.deferred, c.deferredBytes = nil, 0
}

// RunDeferredChecks verifies the deferred foreign keys that the transaction's changes affect.
func (c *Context) RunDeferredChecks() error {
	x := &execution{Context: c}
	c.ReadOnly = false // the checks lock parent rows
	for _, check := range c.deferred {
		child := c.Names.ByID(check.constraint.table)
		if child == nil || x.Err != nil {
			continue
		}
		i := slices.IndexFunc(child.ForeignKeys, func(k catalog.ForeignKey) bool { return k.Name == check.constraint.name })
		if i < 0 {
			continue
		}
		if k := c.foreignKey(child, child.ForeignKeys[i]); check.parentRemoved {
			k.requireNoOrphans(x, check.key, catalog.NoAction)
		} else {
			k.requireParent(x, check.key)
		}
	}
	c.DiscardDeferredChecks()
	return x.Err
}
