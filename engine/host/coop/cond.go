package coop

import "slices"

// Cond is a condition that tasks of one group wait for. Waiters are woken in
// the order in which they came, but for SignalTo. The zero value is not usable; see NewCond.
type Cond struct {
	group *Group
	event WaitEvent
	head  *Task
	tail  *Task
	n     int
}

// NewCond makes a condition whose waiters' time is accounted to ev.
func (g *Group) NewCond(ev WaitEvent) *Cond { return &Cond{group: g, event: ev} }

// Wait parks the running task until a signal. It may return without one: look
// at what you wait for again, in a loop (rule C4).
func (c *Cond) Wait() {
	g := c.group
	t := g.running()
	c.add(t)
	t.event = c.event
	if g.debt > 0 {
		d := g.debt
		g.debt = 0
		t.event, t.paying = EventCPU, true
		g.driver.Compute(t, t.gen, d)
	}
	t.since = g.driver.Now()
	t.switchOut()
}

// paid goes on with a wait whose debt has been served. False: a signal has come
// meanwhile and taken effect, so that the task has to run.
func (t *Task) paid(now int64) bool {
	t.paying = false
	if t.queue == nil && t.due <= now {
		return false
	}
	g := t.group
	g.waited[EventCPU] += now - t.since
	t.since = now
	if t.queue != nil {
		t.event = t.queue.event
	} else {
		g.driver.Wake(t, t.gen, t.due)
	}
	return true
}

// WaitFor is Wait with a time-out of d nanoseconds; it reports whether the
// task came back before d had passed (which is no proof of a signal).
func (c *Cond) WaitFor(d int64) bool {
	g := c.group
	t := g.running()
	if g.debt > 0 {
		g.Pay()
		return true
	}
	if d <= 0 {
		g.Pay()
		return false
	}
	at := g.driver.Now() + d
	c.add(t)
	t.event = c.event
	t.since = g.driver.Now()
	g.driver.Wake(t, t.gen, at)
	t.switchOut()
	return g.driver.Now() < at
}

// Signal wakes the task that has waited longest, if any.
func (c *Cond) Signal() {
	c.group.Alive()
	if t := c.head; t != nil {
		c.wake(t)
	}
}

// wake lets t, which waits, go on.
func (c *Cond) wake(t *Task) {
	g := c.group
	c.remove(t)
	at := g.driver.Now() + g.debt
	if t.paying { // it goes on once it has paid
		t.due = at
		return
	}
	g.driver.Wake(t, t.gen, at)
}

// WaitAs is Wait of a task that SignalTo finds by the number n.
func (c *Cond) WaitAs(n uint32) {
	c.group.running().number = n
	c.Wait()
}

// SignalTo wakes the task that waits as n. If none does, nothing happens: a task
// that was to wait and is on its way looks for itself (rule C4).
func (c *Cond) SignalTo(n uint32) {
	c.group.Alive()
	for t := c.head; t != nil; t = t.next {
		if t.number == n {
			c.wake(t)
			return
		}
	}
}

// Broadcast wakes all that wait now.
func (c *Cond) Broadcast() {
	for c.head != nil {
		c.Signal()
	}
}

// Waiting is the number of tasks that wait.
func (c *Cond) Waiting() int { return c.n }

func (c *Cond) add(t *Task) {
	t.queue, t.prev, t.next = c, c.tail, nil
	if c.tail == nil {
		c.head = t
	} else {
		c.tail.next = t
	}
	c.tail = t
	c.n++
}

func (c *Cond) remove(t *Task) {
	if t.prev == nil {
		c.head = t.next
	} else {
		t.prev.next = t.next
	}
	if t.next == nil {
		c.tail = t.prev
	} else {
		t.next.prev = t.prev
	}
	t.queue, t.prev, t.next = nil, nil, nil
	c.n--
}

// Awaits reports whether a task of the group waits for a condition whose time is accounted to ev.
func (g *Group) Awaits(ev WaitEvent) bool {
	return slices.ContainsFunc(g.tasks, func(t *Task) bool { return t.queue != nil && t.queue.event == ev })
}
