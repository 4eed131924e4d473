package txn

import "tornpage/engine/page"

// publishOwn makes one commit visible, from the task of its own session (Queue.OnWake).
//
// A snapshot remains one number. It is the LSN of the newest visible commit, minus the number of
// earlier commits that are not visible yet (page.LSN.SplitSnapshot). That number grows with every
// publication, and the window records it as the commit's end. Snapshots and horizons therefore
// work as they do with commits in LSN order.
func (q *Queue) publishOwn(c *Commit) error {
	q.OnWake()
	for q.failed == nil && q.countBelow(c.LSN) > page.MaxOvertaken {
		c.cond.Wait()
	}
	if q.failed != nil {
		return q.failed
	}

	q.unlink(c)
	newest, _ := q.t.Published().SplitSnapshot()
	newest = max(newest, c.LSN)
	c.SeenFrom = newest - page.LSN(q.countBelow(newest))

	q.t.leave(c.XID, c.SeenFrom)
	for _, sub := range c.subs {
		q.t.leave(sub, c.SeenFrom)
	}
	q.t.publish(c.SeenFrom)
	q.Stats.Commits++
	if c.SeenFrom < c.LSN {
		q.m.Mark("commit.overtook")
	}

	c.done = true
	q.announce(c, q.log.Durable())
	return q.release(c)
}

// countBelow returns the number of unpublished commits below an LSN, up to one more than page.MaxOvertaken.
func (q *Queue) countBelow(lsn page.LSN) (n int) {
	for c := q.head; c != nil && c.LSN < lsn && n <= page.MaxOvertaken; c = c.next {
		n++
	}
	return n
}

// unlink takes a commit out of the queue, and wakes the one that may now overtake all those before it.
func (q *Queue) unlink(c *Commit) {
	var previous *Commit
	link := &q.head
	for *link != c {
		previous, link = *link, &(*link).next
	}
	*link = c.next
	if q.tail == c {
		q.tail = previous
	}

	next := q.head
	for n := 0; next != nil && n < page.MaxOvertaken; n++ {
		next = next.next
	}
	if next != nil {
		next.cond.Signal()
	}
}
