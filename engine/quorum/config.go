package quorum

import (
	"time"

	"tornpage/engine/host"
	"tornpage/engine/quorum/extent"
	"tornpage/engine/quorum/member"
	"tornpage/engine/quorum/node"
	"tornpage/engine/wal"
)

// Config is every size, name and interval of the storage, for all of its
// processes. A zero means the default named at the field.
type Config struct {
	// Node is the storage nodes' configuration, with their names and everybody's policies.
	// The nodes take the zones of the scheme in turn.
	Node node.Config
	// Spares is how many nodes, the last ones, get no segment at first.
	Spares int
	// Scheme is the quorum. Default member.FourOfSix. Unless it is Repairable, no member is
	// replaced, and Rebuild must be 0.
	Scheme member.Scheme
	// Extent says how pages spread over protection groups.
	Extent extent.Config

	// Writers are the processes that may be the writer, for replicas, and
	// StreamPort is where a writer listens to them. Default port 32.
	Writers    []string
	StreamPort host.Port
	// Alive is how often writer and replica give each other a sign of life; after
	// four missed ones they part. Default 50 ms.
	Alive time.Duration

	// Turn tells the writers and followers apart that one process makes in one boot,
	// one after the other. A process that makes one needs none.
	Turn uint64

	// Unacknowledged is how much log, in bytes, may be on its way before Admit
	// holds callers back: Aurora's LSN allocation limit. Default 1 MiB.
	Unacknowledged int
	// Synced, if set, is told by the writer of each new durable point before
	// anybody else is. It must not block.
	Synced func(wal.LSN)
	// Observe, if set, is called as a writer is made. It may change that writer's
	// configuration, and returns the machine through which the writer acts.
	Observe func(host.Machine, *Writer, *Config) host.Machine
	// Beat is how often the writer looks for segments that lack something, and
	// tells them how far the volume is. Default 10 ms.
	Beat time.Duration
	// Idle is how often segments hear from the writer if there is nothing to say:
	// who has lost its disk, has no vote yet, or knows a newer writer, answers.
	// Default 250 ms.
	Idle time.Duration
	// Suspect is how long a segment may owe an answer before a spare node begins
	// to take its place. Default 1 s.
	Suspect time.Duration
	// Rebuild is how long members may be silent before a storage monitor acts (Monitor). It needs
	// Node.Register. Once a monitor has run, no writer may open the volume without both. Default none.
	Rebuild time.Duration
	// Repairs is how many groups may be replacing segments at once. Copying pages slows
	// nodes down, which without a limit makes healthy ones look silent. Default 8.
	Repairs int
	// Hedge is how long a reader waits for a segment before it asks another one
	// too. Default 5 ms.
	Hedge time.Duration
	// Retry is the pause before a new writer asks again. Default 10 ms.
	Retry time.Duration
}

// firstQuestion is where the numbers of questions to segments begin: answers to
// a boot before, or to an earlier turn, may still come and must fit nothing.
func firstQuestion(m host.Machine, turn uint64) uint64 {
	r := m.Rand("quorum.questions", turn)
	return r.Uint64() >> 1
}

// maxBatch bounds the entries of one message in bytes, unless a single one is
// longer: a datagram's worth.
const maxBatch = 60 << 10

// fullBatch is how much log leaves though nobody waits for it.
const fullBatch = maxBatch / 2

func (c Config) withDefaults() Config {
	c.Node = c.Node.WithDefaults()
	if c.Scheme.Size() == 0 {
		c.Scheme = member.FourOfSix
	}
	if c.Extent.Extent == 0 {
		c.Extent.Extent = 128 // 1 MiB
	}
	c.Extent.Groups = max(1, c.Extent.Groups)
	if c.StreamPort == 0 {
		c.StreamPort = 32
	}
	if c.Alive <= 0 {
		c.Alive = 50 * time.Millisecond
	}
	if c.Unacknowledged <= 0 {
		c.Unacknowledged = 1 << 20
	}
	if c.Beat <= 0 {
		c.Beat = 10 * time.Millisecond
	}
	if c.Idle <= 0 {
		c.Idle = 250 * time.Millisecond
	}
	if c.Suspect <= 0 {
		c.Suspect = time.Second
	}
	if c.Repairs <= 0 {
		c.Repairs = 8
	}
	if c.Hedge <= 0 {
		c.Hedge = 5 * time.Millisecond
	}
	if c.Retry <= 0 {
		c.Retry = 10 * time.Millisecond
	}
	return c
}

// first is the membership that a group begins with.
func (c *Config) first(group uint32) (member.Group, error) {
	return member.New(c.Scheme, c.Scheme.FirstMembers(int(group), len(c.Node.Nodes)-c.Spares))
}
