package node

import (
	"errors"
	"slices"
	"time"

	"tornpage/engine/host"
	"tornpage/engine/objects"
	"tornpage/engine/quorum/backup"
	"tornpage/engine/quorum/member"
	"tornpage/engine/quorum/wire"
	"tornpage/engine/wal"
)

// Continuous backup. One segment of each group does it, the first of those that
// can; the others hear how far the backup is and give up their log only then. It
// takes entries up to the floor: nobody annuls these.

// Backup is a volume's continuous backup.
type Backup struct {
	// Service is where the objects are, those of a volume that is restored too.
	Service objects.Config
	// Prefix begins the keys of this volume's objects. "": no backup.
	Prefix string
	// Every is how often log is staged. Default 1 s.
	Every time.Duration
	// Snapshot is how many bytes of a group's log are staged from one copy of its
	// pages to the next. Default 64 MiB.
	Snapshot int
	// Keep is the window: any point of the last so much time can be restored, and what
	// that does not need is deleted. Clocks of nodes that differ make it as much shorter
	// or longer. The newest point that all groups have reached is kept even if it is
	// older. Default: everything is kept for ever.
	Keep time.Duration
	// Pace is the pause between two reads of a restore that nobody has asked for.
	// Default none.
	Pace time.Duration
}

const (
	// stretch bounds the entries of one object in bytes, unless one is longer.
	stretch = 1 << 20
	// turn is how many rounds a segment waits for each one before it.
	turn = 4
)

// staging is what a segment knows of its group's backup.
type staging struct {
	known   bool          // the backup was looked at, or a peer has told of it
	to      wal.LSN       // it has every entry up to here
	upto    wal.LSN       // and says that there is no other up to here
	mine    bool          // this segment has moved it last
	moved   time.Duration // when there was last nothing to do, or somebody did it, or nobody could
	logged  []place       // what memory has given up and the backup has not got
	frozen  bool          // the pages stay as they are: they are being copied
	bytes   int           // staged by this segment since the last snapshot
	copied  time.Duration // when it took that
	thinned time.Duration // when it last looked for what has left the window
	noted   backup.Log
	lacking []host.Addr // peers that reported a gap after to
	history uint64      // the epoch whose history was put last
}

func (n *node) backsUp() bool { return n.cfg.Backup.Prefix != "" }

// advance takes in how far the backup is.
func (b *staging) advance(now time.Duration, to, upto wal.LSN, mine bool) {
	b.known, b.mine, b.moved = true, mine, now
	if to > b.to {
		b.lacking = nil
	}
	b.to, b.upto = max(b.to, to), max(b.upto, upto)
	n := 0
	for n < len(b.logged) && b.logged[n].to <= b.to {
		n++
	}
	b.logged = slices.Delete(b.logged, 0, n)
}

// staged is a handler: a peer or the writer tells how far the backup is.
func (n *node) staged(m *wire.Message) {
	if m.Group == wire.AllGroups {
		n.restorable = max(n.restorable, m.At)
	} else if s := n.segment(m.Group); s != nil && m.At > s.staging.upto {
		s.staging.advance(n.m.Now(), m.SCL, m.At, false)
	}
}

// stage is the task of the backup. If object storage is away, nothing is lost and
// nobody waits: the log grows.
func (n *node) stage() {
	v := backup.New(n.m, n.cfg.Backup.Service, n.cfg.Backup.Prefix)
	for {
		n.m.Sleep(n.cfg.Backup.Every)
		for _, s := range slices.Clone(n.segments) {
			err := n.stageSegment(v, s)
			if err == nil {
				err = n.thin(v, s)
			}
			if errors.Is(err, objects.ErrUnavailable) {
				n.m.Mark("backup.unavailable")
				for _, s := range n.segments { // nobody could do anything until now
					s.staging.moved = n.m.Now()
				}
				break
			} else if err != nil {
				n.m.Logf("quorum: backup of group %d: %v; tried again", s.group, err)
			}
		}
	}
}

// whole is the LSN up to which the segment has all entries that the group has,
// and will ever have.
func (s *segment) whole() wal.LSN {
	if s.scl >= s.tail {
		return s.floor
	}
	return min(s.floor, s.scl)
}

// stageSegment stages what there is, if it is this segment's turn.
func (n *node) stageSegment(v *backup.Volume, s *segment) error {
	b := &s.staging
	if s.whole() <= b.upto || b.moved == 0 {
		b.moved = n.m.Now()
		return nil
	}
	rank, members := n.rank(s)
	replaced := rank < 0
	if replaced { // its successor copied pages, so it may alone have WAL that the backup lacks
		rank = 1
	}
	waited := func() int { return int((n.m.Now() - b.moved) / n.cfg.Backup.Every) }
	if waited() < rank*turn {
		return nil
	}
	if !b.known || !b.mine {
		if err := n.lookAtBackup(v, s); err != nil {
			return err
		}
	}
	gap, err := n.stageLog(v, s)
	switch {
	case err != nil || replaced:
		b.mine = b.mine && !replaced // the members go on, and do not tell it
		return err
	case gap && n.confirmGap(s) && waited() >= (members+rank)*turn:
		// Nobody has what lies between: the backup begins again.
		n.m.Mark("backup.gap")
		return n.snapshot(v, s, true)
	case !gap && b.bytes >= n.cfg.Backup.Snapshot:
		return n.snapshot(v, s, false)
	}
	return nil
}

// rank is this node's place among the group's members, by number.
func (n *node) rank(s *segment) (rank, members int) {
	g, _, err := member.Decode(s.config)
	if err != nil {
		return -1, 0
	}
	rank = -1
	list := g.Members()
	for _, m := range list {
		if int(m.Node) == n.self {
			rank++
		}
	}
	if rank < 0 {
		return -1, 0
	}
	for _, m := range list {
		if int(m.Node) < n.self {
			rank++
		}
	}
	return rank, len(list)
}

// lookAtBackup finds out how far others have come.
func (n *node) lookAtBackup(v *backup.Volume, s *segment) error {
	from := s.staging.to
	list, err := v.Snapshots(s.group)
	if err != nil {
		return err
	}
	if len(list) > 0 {
		from = max(from, list[len(list)-1].At)
	}
	logs, err := v.Logs(s.group, from)
	if err != nil {
		return err
	}
	chain, upto := backup.Cover(logs, from, ^wal.LSN(0))
	moved := s.staging.moved
	if upto > s.staging.upto { // somebody did it, and this segment has not heard
		moved = n.m.Now()
	}
	s.staging.advance(moved, backup.End(chain, from), upto, true)
	n.m.Mark("backup.looked")
	return nil
}

// stageLog puts what follows the backup, one object after the other, up to where the
// log is now: what comes meanwhile would make many small ones. gap: the first entry
// that this segment has does not follow.
func (n *node) stageLog(v *backup.Volume, s *segment) (gap bool, err error) {
	b := &s.staging
	for now := s.whole(); min(now, s.whole()) > b.upto; {
		body, logged, l, gap := s.follows(n.object[:0])
		if gap {
			return true, nil
		}
		if body, err = n.reread(body, l.From, logged); err != nil {
			return false, err
		}
		n.object = body
		n.m.Charge(host.WorkRecordBytes, (len(body)+63)/64)
		if err := n.stageHistory(v, s); err != nil {
			return false, err
		}
		if err := v.PutLog(s.group, l, body); err != nil {
			return false, err
		}
		b.bytes += len(body)
		b.advance(n.m.Now(), l.To, l.Upto, true)
		n.m.Mark("backup.staged")
		n.tell(s)
		if err := n.note(v, s, l); err != nil {
			return false, err
		}
	}
	return false, nil
}

// follows finds the entries behind the backup, a stretch at most: places in the log,
// or else entries in memory, which it appends to body. Never both, since what memory
// has may go while the log is read. gap: those that come next are not here.
func (s *segment) follows(body []byte) (_ []byte, logged []place, l backup.Log, gap bool) {
	l = backup.Log{From: s.staging.to, To: s.staging.to, Upto: s.whole()}
	size := 0
	for _, p := range s.staging.logged {
		if p.to <= l.To {
			continue
		}
		if p.from > l.To || size > 0 && size+p.size > stretch {
			break
		}
		logged, l.To, size = append(logged, p), p.to, size+p.size
	}
	chain := s.chain[:s.after(l.Upto)]
	if len(logged) == 0 {
		body, l.To = gather(body, l.To, s.past.after(l.To))
		body, l.To = gather(body, l.To, chain[min(s.after(l.To), len(chain)):])
	}
	last := s.applied
	if n := len(chain); n > 0 {
		last = chain[n-1].End()
	}
	if l.To < last { // there is more, or the pages came from a peer or another volume's backup
		l.Upto = l.To
	}
	return body, logged, l, l.Upto == l.From
}

// gather appends the entries of a list that follow the one that ends at to, as long
// as body does not become longer than a stretch. It gives the end of the last one.
func gather(body []byte, to wal.LSN, list []held) ([]byte, wal.LSN) {
	for _, h := range list {
		if h.Prev() != to || len(body) > 0 && len(body)+len(h.Entry) > stretch {
			break
		}
		body, to = append(body, h.Entry...), h.End()
	}
	return body, to
}

// stageHistory puts what the writer of the floor's epoch has found to count. A
// newer one may have come that is not sure of itself yet, so that its own word is
// left out.
func (n *node) stageHistory(v *backup.Volume, s *segment) error {
	epoch := Epoch(s.floor)
	if epoch <= s.staging.history {
		return nil
	}
	spans := slices.DeleteFunc(slices.Clone(s.history), func(s wire.Span) bool { return s.Epoch > epoch })
	if len(spans) == 0 {
		return nil
	}
	spans[len(spans)-1].End = 0
	if err := v.PutHistory(spans); err != nil {
		return err
	}
	s.staging.history = epoch
	return nil
}

// note replaces the last stretch without entries by a newer one.
func (n *node) note(v *backup.Volume, s *segment, l backup.Log) error {
	old := s.staging.noted
	if s.staging.noted = (backup.Log{}); l.From == l.To {
		s.staging.noted = l
	}
	if old == (backup.Log{}) {
		return nil
	}
	return v.DropNote(s.group, old)
}

// tell has the other segments and the writer hear how far the backup is.
func (n *node) tell(s *segment) {
	to := n.otherMembers(s)
	if n.heard {
		to = append(to, n.writer)
	}
	n.port.SendAll(to, n.cfg.Port, &wire.Message{Kind: wire.Staged, Group: s.group, SCL: s.staging.to, At: s.staging.upto})
}

// otherMembers returns the addresses of the other segments of the group.
func (n *node) otherMembers(s *segment) (to []host.Addr) {
	g, _, err := member.Decode(s.config)
	if err != nil {
		return nil
	}
	for _, m := range g.Members() {
		if int(m.Node) != n.self && int(m.Node) < len(n.peers) {
			to = append(to, n.peers[m.Node])
		}
	}
	return to
}
