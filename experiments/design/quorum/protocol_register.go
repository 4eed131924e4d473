package quorum

import (
	"slices"

	"tornpage/engine/host"
	"tornpage/engine/objects"
	"tornpage/engine/quorum"
	"tornpage/engine/quorum/member"
	"tornpage/experiments/design/internal/watch"
)

// registerModel is the volume's register as the requests to its object store show it.
type registerModel struct {
	owners     map[uint64]uint64    // by epoch: for whom the store has confirmed a reservation
	reserved   uint64               // the highest of those epochs
	takeovers  map[uint64]*takeover // by epoch
	answered   map[string]int       // by process: how many of its requests
	publishers []uint64             // the epochs of monitors whose publication may have taken effect
}

// watchRegister returns the machine of the metadata store, with checks of the writes to the register.
func (c *protocolChecker) watchRegister(m host.Machine) host.Machine {
	if c == nil {
		return m
	}

	cfg := c.cfg.Node.Register
	reads := watch.Conns(m, cfg.ListenPort(), func(peer host.Addr) watch.Tap {
		return watch.Tap{Sending: func([]byte) { c.register.answered[m.NameOf(peer)]++ }}
	})
	return watch.Objects(reads, cfg, func(by string, change objects.Change) (done func()) {
		record, err := quorum.DecodeRegister(change.Body)
		if err != nil {
			c.Fail("%s wrote a register that does not decode: %v", by, err)
			return nil
		}

		// A request can take effect without an answer, so a publication is checked when it arrives.
		isCurrent := record.Epoch >= c.register.reserved
		if isCurrent && record.PublishedBy == record.Epoch {
			c.checkPublication(by, &record)
		}
		return func() { c.registerStored(by, &record, isCurrent) }
	})
}

// registerStored verifies that an epoch has one owner (rule V12), and that nobody writes to the
// register after a newer epoch was reserved (V13). Published members are in force from now on (V14).
func (c *protocolChecker) registerStored(by string, record *quorum.Register, wasCurrent bool) {
	r := c.register
	if owner, known := r.owners[record.Epoch]; known && owner != record.Owner {
		c.Fail("%s reserved epoch %d, which another writer or storage monitor had reserved", by, record.Epoch)
	}
	if !wasCurrent {
		c.Fail("%s wrote to the register in epoch %d, after epoch %d was reserved", by, record.Epoch, r.reserved)
	}

	r.owners[record.Epoch], r.reserved = record.Owner, max(r.reserved, record.Epoch)
	for number, g := range record.Groups {
		c.volume.group(uint32(number)).adopted(g.Epoch, record.PublishedBy)
		c.showMembers(uint32(number), &g, record.PublishedBy)
	}
}

// checkPublication verifies that a monitor has fenced a read quorum, and that every read quorum of
// the members that it publishes has all durable WAL. A new member must have its pages (rule V13).
func (c *protocolChecker) checkPublication(by string, record *quorum.Register) {
	monitor := c.register.takeovers[record.Epoch]
	if monitor == nil {
		c.Fail("%s published members in epoch %d without a takeover", by, record.Epoch)
		return
	}
	c.register.publishers = slices.Compact(append(c.register.publishers, record.Epoch))

	for i, members := range record.Groups {
		number, log := uint32(i), c.volume.group(uint32(i))
		fenced := monitor.checkTakeover(number, &members)

		durable := log.lastDurable(c.volume.vdl)
		var lacking []member.Node
		for _, m := range members.Sets[0] {
			s := c.nodes[m.Node].segment(number)
			if s.acked < durable {
				lacking = append(lacking, m.Node)
			}
			if !slices.Contains(fenced.Sets[0], m) && s.filledIn < record.Epoch {
				c.Fail("%s published %s as a member of group %d before it had copied the WAL and the pages", by, c.nodes[m.Node].name, number)
			}
		}
		if c.quorums.isRead(members.Sets[0], func(n member.Node) bool { return slices.Contains(lacking, n) }) {
			c.Fail("%s published membership %d of group %d, in which %s lack the durable WAL up to %v and form a read quorum", by, members.Epoch, number, listNodes(lacking), durable)
		}
	}

	for number := len(record.Groups); number < len(c.volume.groups); number++ {
		if len(c.volume.groups[number].durable) > 0 {
			c.Fail("%s published members without group %d, which has durable WAL", by, number)
		}
	}
}

// checkReserved verifies that a writer or monitor fences others only with an epoch that it has reserved (rule V12).
func (w *checkedWriter) checkReserved(epoch, owner uint64) {
	r := w.checker.register
	if r == nil {
		return
	}
	if r.owners[epoch] != owner {
		w.checker.Fail("%s began a takeover in epoch %d, which it had not reserved in the register", w.Name(), epoch)
	}
	r.takeovers[epoch] = w.takeover
}

// publicationsBefore counts the publications that the writer of an epoch may know. r may be nil.
func (r *registerModel) publicationsBefore(epoch uint64) (count int) {
	if r != nil {
		count, _ = slices.BinarySearch(r.publishers, epoch)
	}
	return count
}
