package backup

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"tornpage/engine/host"
	"tornpage/engine/objects"
	"tornpage/engine/wal"
)

// Copy is a volume's backup once more, in another region's object storage. It
// follows by itself, behind what is staged, and nobody waits for it.
type Copy struct {
	From, To objects.Config
	Prefix   string // of the volume, in both
	// Every is how often each group is looked at. Default 1 s.
	Every time.Duration
	// Keep is the copy's own window, as a node's Backup.Keep, and no shorter than the original's. Default: for ever.
	Keep time.Duration
}

// copier is the process that copies.
type copier struct {
	m        host.Machine
	cfg      Copy
	from, to *Volume
	reached  []wal.LSN // up to where the copy has each group
}

// Follow is the boot function of the process that copies; one at a time may do it
// for a volume. It does not return. Each group has a task, for what lies between
// regions is time.
func Follow(m host.Machine, cfg Copy) {
	if cfg.Every <= 0 {
		cfg.Every = time.Second
	}
	c := &copier{m: m, cfg: cfg, from: New(m, cfg.From, cfg.Prefix), to: New(m, cfg.To, cfg.Prefix)}
	for group := uint32(0); ; group++ {
		for begun, _ := c.begun(group); !begun; begun, _ = c.begun(group) {
			m.Sleep(cfg.Every)
		}
		c.reached = append(c.reached, 0)
		m.Go("copy", func() { c.follow(group) })
	}
}

// begun reports that there is something of a group.
func (c *copier) begun(group uint32) (bool, error) {
	logs, err := c.from.c.List(c.from.logs(group), "")
	if err != nil || len(logs) > 0 {
		return err == nil, err
	}
	list, err := c.from.Snapshots(group)
	return err == nil && len(list) > 0, err
}

// follow copies a group's log. Another task copies the snapshots up to which the log
// has come: these are longer, and the log need not wait for them.
func (c *copier) follow(group uint32) {
	var at wal.LSN // the copy has the log up to here
	var ready []Snapshot
	c.m.Go("copy", func() { c.behind(group, &ready) })
	for ; ; c.m.Sleep(c.cfg.Every) {
		// What lies below a snapshot was staged before that: whoever lists the log later
		// has all of it.
		list, err := c.from.Snapshots(group)
		if err == nil {
			err = c.history()
		}
		if err == nil {
			at, err = c.log(group, at, list)
		}
		if err == nil {
			ready = list
		}
		c.note(group, err)
	}
}

// behind copies a group's snapshots once they are ready, and thins out the copy.
func (c *copier) behind(group uint32, ready *[]Snapshot) {
	var thinned time.Duration
	for ; ; c.m.Sleep(c.cfg.Every) {
		err := c.snapshots(group, *ready)
		if err == nil && c.cfg.Keep > 0 && c.m.Now() >= thinned+c.cfg.Keep/8 {
			err, thinned = c.thin(group), c.m.Now()
		}
		c.note(group, err)
	}
}

// thin deletes what has left the copy's window. The first region may be lost now, and what the copy has then must be enough.
func (c *copier) thin(group uint32) error {
	// The volume may have grown by a group of which nothing is staged yet. Only the writer knows
	// that, and it lets the original's window begin no later than a point that every group has staged.
	original, err := c.from.From(group)
	if err != nil {
		return err
	}

	// So all groups of that point have begun by now. The copy must be following each of them.
	if isUnknown, err := c.begun(uint32(len(c.reached))); err != nil || isUnknown {
		return err
	}
	return c.to.Thin(group, c.m.Wall().Add(-c.cfg.Keep), min(original, slices.Min(c.reached)))
}

func (c *copier) note(group uint32, err error) {
	if err != nil && !errors.Is(err, objects.ErrNotFound) { // that was thinned out meanwhile
		c.m.Logf("backup: copy of group %d: %v; tried again", group, err)
	}
}

// together is how many objects of a group are copied at once: each waits for the way
// between regions.
const together = 16

// objects copies some. An error may come after others were copied.
func (c *copier) objects(keys []string) (failed error) {
	under, ended := 0, c.m.NewCond(host.WaitClient)
	for _, k := range keys {
		for under == together {
			ended.Wait()
		}
		under++
		c.m.Go("copy", func() {
			if err := c.object(k); err != nil {
				failed = err
			}
			under--
			ended.Signal()
		})
	}
	for under > 0 {
		ended.Wait()
	}
	return failed
}

// object copies one as it is.
func (c *copier) object(key string) error {
	b, err := c.from.c.Get(key)
	if err != nil {
		return err
	}
	return c.to.c.Put(key, b)
}

// history comes before the log of its epochs.
func (c *copier) history() error {
	theirs, err := c.from.c.List(c.from.history(), "")
	if err != nil || len(theirs) == 0 {
		return err
	}
	ours, err := c.to.c.List(c.to.history(), "")
	if last := theirs[len(theirs)-1]; err == nil && !slices.Contains(ours, last) {
		err = c.object(last)
	}
	return err
}

// log copies the stretches behind at that the copy lacks, and deletes its notes that
// newer ones have replaced. It tells from where on to look the next time.
func (c *copier) log(group uint32, at wal.LSN, list []Snapshot) (wal.LSN, error) {
	for _, v := range []*Volume{c.from, c.to} {
		if at > 0 {
			break // that far the copy had come before
		}
		from, err := v.From(group)
		if err != nil {
			return at, err
		}
		at = max(at, from)
	}
	theirs, err := c.from.Logs(group, at)
	if err != nil {
		return at, err
	}
	ours, err := c.to.Logs(group, at)
	if err != nil {
		return at, err
	}
	var keys []string
	for _, l := range theirs {
		if !slices.Contains(ours, l) {
			keys = append(keys, c.from.logs(group)+logName(l))
			c.m.Mark("backup.copied")
		}
	}
	if err := c.objects(keys); err != nil {
		return at, err
	}
	for _, l := range ours {
		if l.From == l.To && !slices.Contains(theirs, l) {
			if err := c.to.DropNote(group, l); err != nil {
				return at, err
			}
		}
	}
	chain, reached := Cover(theirs, at, ^wal.LSN(0))
	at = End(chain, at)
	for _, s := range list {
		if s.At > at { // what lies between is nowhere
			chain, reached = Cover(theirs, s.At, ^wal.LSN(0))
			at = End(chain, s.At)
		}
	}
	c.reached[group] = reached
	return at, nil
}

// snapshots copies those that the copy lacks, each index behind its parts.
func (c *copier) snapshots(group uint32, theirs []Snapshot) error {
	ours, err := c.to.Snapshots(group)
	if err != nil {
		return err
	}
	begin, err := c.to.From(group)
	if err != nil {
		return err
	}
	for _, s := range theirs {
		if s.At < begin || slices.Contains(ours, s) {
			continue
		}
		if err := c.snapshot(group, s); err != nil {
			return err
		}
	}
	return nil
}

func (c *copier) snapshot(group uint32, s Snapshot) error {
	x, err := c.from.read(group, s)
	if err != nil {
		return err
	}
	have, err := c.to.parts(group)
	if err != nil {
		return err
	}
	var keys []string
	for _, r := range x.Runs {
		i, found := slices.BinarySearch(have, r.Part)
		if !found {
			have, keys = slices.Insert(have, i, r.Part), append(keys, c.from.part(group, r.Part))
		}
	}
	if err := c.objects(keys); err != nil {
		return fmt.Errorf("snapshot as of %v: %w", s.At, err)
	}
	c.m.Mark("backup.snapshot-copied")
	return c.object(c.from.index(group) + s.name())
}
