package story

import (
	"cmp"
	"fmt"

	"tornpage/checkers"
	"tornpage/internal/format"
)

// explainAnomaly names an anomaly in a verdict's headline, with the value that was expected and the one that was found.
func (w *watch) explainAnomaly(a *anomaly, v *Verdict) {
	v.What = w.headline(a)

	switch {
	case a.kind == partialRead:
		v.Want = fmt.Sprintf("%s, from the same transaction", value(a.want))
	case a.shownBy != nil && a.kind != lostWrite:
		v.Want = fmt.Sprintf("%s, which %s read at event %s", value(a.want), whoAsks(a.shownBy), format.Count(a.shownBy.Return))
	default:
		v.Want = fmt.Sprintf("%s, acknowledged at event %s", value(a.want), format.Count(a.write.Return))
	}

	if a.read == nil {
		v.Got = fmt.Sprintf("WAL ends at %v, before the commit at %v", a.recovery.End, a.write.Token)
		return
	}
	v.Got = fmt.Sprintf("%s, read by %s at event %s", value(a.got), whoAsks(a.read), format.Count(a.read.Return))
}

func (w *watch) headline(a *anomaly) string {
	change := "write"
	if a.want == 0 {
		change = "delete"
	}
	if a.kind == lostWrite {
		text := fmt.Sprintf("Key %d lost a %s that was acknowledged to %s", a.key, change, whoAsks(a.write))
		if failover := w.failoverOf(a); failover != "" {
			text += ", after " + failover
		}
		return text + "."
	}

	reader, subject := whoAsks(a.read), fmt.Sprintf("key %d%s", a.key, w.route(a.read))
	switch {
	case a.kind == lostRead:
		loss := cmp.Or(w.failoverOf(a), "a crash")
		return fmt.Sprintf("Dirty read of key %d%s: %s sees an unacknowledged write, which is lost after %s.", a.key, w.route(a.shownBy), whoAsks(a.shownBy), loss)
	case a.kind == earlyRead:
		return fmt.Sprintf("Early read of key %d%s: %s sees a commit before the writer shows it, so a later read by %s goes back.",
			a.key, w.route(a.shownBy), whoAsks(a.shownBy), reader)
	case a.kind == partialRead:
		return fmt.Sprintf("Partial read of %s: %s sees only part of a transaction by %s.", subject, reader, whoAsks(a.write))
	case a.kind == missedOwnWrite:
		return fmt.Sprintf("Stale read of %s: %s misses its own write.", subject, reader)
	case a.read.Kind == checkers.CAS && a.read.OK:
		return fmt.Sprintf("Lost update on key %d: a compare-and-set that expected %s overwrote %s, written by %s.",
			a.key, value(a.read.Old), value(a.want), whoAsks(a.write))
	case a.kind == backwardRead:
		return fmt.Sprintf("Non-monotonic read of %s: %s sees an older value than %s saw before.", subject, reader, whoAsks(a.shownBy))
	case a.want == 0:
		return fmt.Sprintf("Stale read of %s: %s sees a value after an acknowledged delete.", subject, reader)
	case a.got == 0:
		return fmt.Sprintf("Stale read of %s: %s finds it empty after an acknowledged write.", subject, reader)
	}
	return fmt.Sprintf("Stale read of %s: %s sees an overwritten value.", subject, reader)
}

// route says where a read was answered, with a leading space. It is empty for the writer.
func (w *watch) route(read *checkers.Op) string {
	onReplica := isOnReplica(w.first.History, read)
	switch {
	case onReplica && (read.Host == "" || read.Host == "replica"):
		return " on the replica"
	case onReplica:
		return " on the replica " + read.Host
	case w.isProxy(read.Host):
		return " through " + read.Host
	}
	return ""
}

// failoverOf names the failover whose recovery lost a write, or returns "".
func (w *watch) failoverOf(a *anomaly) string {
	if a.recovery == nil || a.recovery.End == 0 { // servers that write side by side have no common WAL
		return ""
	}
	if previous := w.boot(uint64(a.recovery.OpenedAt) - 1); previous != nil && previous.Host != a.recovery.Host {
		return fmt.Sprintf("the failover from %s to %s", previous.Host, a.recovery.Host)
	}
	return ""
}
