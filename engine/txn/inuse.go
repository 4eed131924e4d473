package txn

import (
	"fmt"
	"maps"
	"slices"
)

// InUse describes the oldest lock of each transaction. A vacuum's is left out, because it may rightly be held for long.
func (l *LockTable) InUse() (all []string) {
	for _, h := range l.holds.buckets {
		for ; h != nil; h = h.next {
			if isTransaction := h.owner.name == ""; isTransaction && h == h.owner.first {
				all = append(all, fmt.Sprintf("a lock on %v for %v", h.lock.id, h.owner))
			}
		}
	}
	return all
}

// InUse describes the locks that somebody holds.
func (l *Locks) InUse() (all []string) {
	for _, key := range slices.Sorted(maps.Keys(l.table)) {
		all = append(all, fmt.Sprintf("a lock on key %d", key))
	}
	return all
}
