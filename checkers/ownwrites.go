package checkers

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"tornpage/internal/format"
)

const ownWritesCheck = "read-your-writes"

// sessionKey is a key, by its number in the index, as one client sees it.
type sessionKey struct {
	worker, client int // only one is set
	key            int32
}

// sessionKeyOf follows a client over its reconnections, where the history names its worker. A
// client learns of a replica's restart from a read that fails, and then takes a new number.
func sessionKeyOf(o *Op, key int32) sessionKey {
	if o.Worker != 0 {
		return sessionKey{worker: o.Worker, key: key}
	}
	return sessionKey{client: o.Client, key: key}
}

// ownWrites checks that each read on a replica includes the commits that its own client has made to its keys.
func (c *Checker) ownWrites() Verdict {
	writes := map[sessionKey][]int32{} // oldest first
	v, judged := holds(ownWritesCheck), 0
	excused := map[string]int{} // reads, by the reason
	for _, i := range c.x.byCall {
		o := &c.x.h.Ops[i]
		if o.Outcome == Committed && o.changesKeys() {
			for _, k := range c.x.keysOf(i) {
				writes[sessionKeyOf(o, k)] = append(writes[sessionKeyOf(o, k)], i)
			}
		}
		if o.Outcome != Committed || o.Kind != View {
			continue
		}

		view, followsWrite, excuse := c.x.snapshot(o), false, ""
		for n, k := range c.x.keysOf(i) {
			// Each write that the view lacks needs an excuse of its own.
			for _, write := range slices.Backward(writes[sessionKeyOf(o, k)]) {
				followsWrite = true
				if c.x.visibility(&view, write) != mustNotSee {
					break
				}
				if excuse = c.excuseMiss(i, write); excuse == "" {
					return broken(ownWritesCheck, c.identities(i, write, c.x.sourceOf(i, n)), "%s read %s from key %d on %s, and missed its own %s",
						c.describe(i), value(o.Results[n]), c.x.name[k], o.Host, c.describe(write)).onKey(c.x.name[k]).WithCount(judged+1, "read")
				}
			}
		}

		if excuse != "" {
			excused[excuse]++
			v.Evidence.Event = cmp.Or(v.Evidence.Event, o.Return)
		}
		if followsWrite {
			judged++
		}
	}

	var clauses []string
	for _, excuse := range slices.Sorted(maps.Keys(excused)) {
		v.Evidence.Excused += excused[excuse]
		clauses = append(clauses, fmt.Sprintf("except for %s that missed the client's own write %s", format.Plural(excused[excuse], "read"), excuse))
	}
	v.What = strings.Join(clauses, "; ")
	return v.WithCount(judged, "read")
}

// excuseMiss returns why the contract lets a read on a replica miss a write of its own client, or "".
func (c *Checker) excuseMiss(read, write int32) string {
	contract, w := &c.x.h.Contract, &c.x.h.Ops[write]
	metCancel := slices.ContainsFunc(contract.Cancels, func(event int64) bool { return w.Call <= event && event <= w.Return })
	if metCancel && (len(contract.Released) == 0 || contract.Released.Contains(w.Token)) {
		return "after a cancelled wait for the standby"
	}
	if contract.RewindsMissWrites && c.x.confirmedBeforeRestart(write, read) {
		return "after a restart of the standby"
	}
	return ""
}

// confirmedBeforeRestart reports whether an earlier boot of a read's replica can have confirmed a write. That
// boot must have synced and applied it. A write that was still waiting then needs the new boot, which must show it.
func (x *index) confirmedBeforeRestart(write, read int32) bool {
	w, o := &x.h.Ops[write], &x.h.Ops[read]
	return slices.ContainsFunc(x.h.Boots, func(b Boot) bool {
		isRestart := b.Follower && b.Host == o.Host && w.Call <= b.OpenedAt && b.OpenedAt <= o.Return
		wasSynced := len(x.h.Durable) == 0 || w.Token <= x.durableAt(b.OpenedAt)
		wasApplied := b.Applied == 0 || w.Token <= b.Applied
		return isRestart && (w.Return <= b.OpenedAt || wasSynced && wasApplied)
	})
}

// replicaRestarted reports whether the replica of a read started after the call of an earlier operation.
func (x *index) replicaRestarted(earlier, read int32) bool {
	from, o := x.h.Ops[earlier].Call, &x.h.Ops[read]
	return slices.ContainsFunc(x.h.Boots, func(b Boot) bool {
		return b.Follower && b.Host == o.Host && from <= b.OpenedAt && b.OpenedAt <= o.Return
	})
}
