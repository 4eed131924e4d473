package volume

import (
	"errors"

	"tornpage/engine/errkind"
	"tornpage/engine/host"
)

// ready opens the volume, once.
func (c *client) ready() {
	if c.open {
		return
	}
	c.opening.Lock()
	defer c.opening.Unlock()
	for !c.open {
		if err := c.tryOpen(); err != nil {
			c.m.Sleep(c.cfg.Retry)
		}
	}
}

// tryOpen takes the volume over in the writer's zone, and learns its files (rules V6 and V7).
func (c *client) tryOpen() error {
	register, err := c.readRegister()
	if err != nil {
		return err
	}
	if register.Alone != "" && register.Alone != c.cfg.Volume {
		c.alone = false
		c.m.Sleep(c.cfg.Heartbeat)
		return errors.New("volume: this zone is stale")
	}
	c.alone = register.Alone != ""

	at, isFarSilent, err := c.agree(register)
	if err != nil {
		return err
	}
	files, err := ask(c.m, &c.cfg, c.cfg.Volume, &message{kind: msgList})
	if err != nil {
		return err
	}
	all, err := decodeList(files.body)
	if err != nil || files.kind != msgFiles || files.at != at {
		return errors.Join(err, errors.New("volume: it has changed meanwhile"))
	}

	// No two writers have one epoch, not even those that begin at the same time.
	c.epoch = (max(at.epoch, register.Epoch)>>16+1)<<16 | uint64(c.m.Lookup(c.m.Name()))&0xffff
	if err := c.swapRegister(register, register.Alone); err != nil {
		return err
	}

	c.log.base = at
	c.created = c.epoch << 24
	for _, f := range all {
		if f.name != "" { // those without are dropped now
			i := &inode{c: c, id: f.id, size: f.size, kept: f.size, sent: f.size, named: true, blocks: map[int64]*block{}, last: at}
			c.names[f.name] = i
			c.inodes = append(c.inodes, i)
		}
	}

	// The writer's own zone comes first. Once that has the new epoch, its log is the one to copy.
	c.append(&entry{op: opTake, at: int64(at.epoch)})
	c.m.Go("volume", c.home.run)
	for c.home.acked < c.log.end().seq {
		c.wait(host.WaitName)
	}
	if c.far != nil {
		c.m.Go("standby", c.far.run)
	}
	if c.far != nil && c.store != nil {
		c.m.Go("zones", func() { c.superviseZones(isFarSilent) })
	}

	c.await(c.log.end().seq, host.WaitName)
	c.open = true
	c.m.Mark("volume.attached")
	c.m.Go("writeback", c.writeBack)
	return nil
}

// agree returns the end of the log in the writer's zone. If the other zone is current and
// has a later log, the writer's zone copies that first: it may have lost both of its disks.
func (c *client) agree(register Register) (at point, isFarSilent bool, err error) {
	home, err := c.state(c.cfg.Volume)
	if err == nil && c.alone && home.at == (point{}) {
		c.m.Exit(errkind.Damagedf("volume %s is empty, and the other zone is stale; restore a disk of this zone", c.cfg.Volume))
	}
	if err != nil || c.far == nil || c.alone {
		return home.at, false, err
	}

	far, answered := c.consultFar()
	for {
		home, err = c.state(c.cfg.Volume)
		if err == nil && !answered && (home.at == point{} || register.Version == 0) {
			err = errors.New("volume: only the other zone can tell whether this one has the data")
		}
		if err != nil || !home.at.less(far.at) {
			return home.at, !answered, err
		}

		c.m.Mark("volume.chains-differ")
		if err := c.order(c.cfg.Volume, home.at, far.body); err != nil {
			return point{}, false, err
		}
	}
}

// consultFar asks for the state of the other zone, for at most Config.Degrade.
func (c *client) consultFar() (message, bool) {
	var state message
	answered, abandoned, done := false, false, c.m.NewCond(host.WaitName)

	// A dial or an answer can take longer than that, so a task of its own waits for them.
	c.m.Go("consult", func() {
		for ; !abandoned; c.m.Sleep(c.cfg.Retry) {
			if st, err := c.state(c.cfg.Standby); err == nil {
				state, answered = st, true
				done.Signal()
				return
			}
		}
	})

	c.consulting = true
	done.WaitFor(int64(c.cfg.Degrade))
	c.consulting, abandoned = false, true
	return state, answered
}

func (c *client) state(of string) (message, error) {
	st, err := ask(c.m, &c.cfg, of, &message{kind: msgHello})
	if err == nil && st.kind != msgState {
		err = c.strange(&st)
	}
	return st, err
}

// order lets a server follow another one, unless its log no longer ends at at.
func (c *client) order(to string, at point, source []byte) error {
	l, err := dial(c.m, &c.cfg, to)
	if err != nil {
		return err
	}
	defer l.Close()
	l.send(&message{kind: msgHello})
	if st, err := l.recv(); err != nil || st.at != at {
		return err
	}
	l.send(&message{kind: msgFollow, body: source})
	_, err = l.recv()
	return err
}
