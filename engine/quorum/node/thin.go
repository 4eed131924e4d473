package node

import "tornpage/engine/quorum/backup"

// A window of time needs a snapshot from before it, so a volume of which little
// changes gets one in every quarter of the window; a look for what can go costs a few
// lists, and comes twice as often. So object storage has at most half a window more.
const (
	copies = 4
	looks  = 8
)

// thin deletes what has left the window, if this segment stages for its group.
func (n *node) thin(v *backup.Volume, s *segment) error {
	b, keep := &s.staging, n.cfg.Backup.Keep
	if keep == 0 || !b.mine {
		return nil
	}
	if b.bytes > 0 && n.m.Now() >= b.copied+keep/copies {
		if err := n.snapshot(v, s, false); err != nil {
			return err
		}
	}
	if n.m.Now() < b.thinned+keep/looks {
		return nil
	}
	if err := v.Thin(s.group, n.m.Wall().Add(-keep), n.restorable); err != nil {
		return err
	}
	b.thinned = n.m.Now()
	return nil
}
