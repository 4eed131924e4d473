// Package policy has the decisions of distributed storage that affect its speed and
// availability, but not its safety. scenario.WithPolicies gives a design your own.
//
// The storage asks a policy only where every answer is safe. A read, for example, chooses
// among copies that each refuse to answer without the WAL that it needs.
package policy

import (
	"cmp"
	"reflect"
	"slices"
	"time"

	"tornpage/engine/wal"
)

// Set is the policies of one process. A function that is nil keeps its default.
// The functions may keep state, which a crash erases. They must not block.
type Set struct {
	// CommitDelay is group commit. It returns how long a batch of WAL waits for further commits,
	// counted from when the first began to wait. It is asked again at each further commit,
	// and when an earlier batch becomes durable. A full batch leaves whatever the answer.
	CommitDelay func(Batch) time.Duration

	// ReadFrom returns the copy that a page read asks next. The copies are those that may have
	// the page and have not been asked for it yet. There is at least one.
	ReadFrom func([]Copy) Copy
	// HedgeDelay returns how long a read waits for the copy that it has asked, before it asks another too.
	HedgeDelay func(Copy) time.Duration

	// GossipWith returns the peer that a storage node asks for the WAL that it lacks.
	GossipWith func(Gap) Copy
	// GossipDelay returns how long a storage node waits before it asks, given Gap.Attempts.
	// A node has one timer for all its gaps, which runs for at least 100 µs.
	GossipDelay func(attempts int) time.Duration

	// Replace reports whether the writer gives a silent member's place to a spare. The
	// replacement is called off if the member catches up first.
	Replace func(Silence) bool
}

// Or returns the set with the functions of defaults in place of those that are nil.
func (s Set) Or(defaults Set) Set {
	own, other := reflect.ValueOf(&s).Elem(), reflect.ValueOf(defaults)
	for i := range own.NumField() {
		if own.Field(i).IsNil() {
			own.Field(i).Set(other.Field(i))
		}
	}
	return s
}

// Never is a delay that does not end.
const Never = 1000 * time.Hour

// Batch is WAL that somebody waits for, and that has not been sent yet.
type Batch struct {
	Bytes    int
	Commits  int // that wait for it; other waits for a flush count too
	InFlight int // earlier batches that are not durable yet
}

// Copy is a storage node, as the process that asks it sees it.
type Copy struct {
	Node    string
	Zone    string
	IsLocal bool // it is in the zone of the process that asks

	// The remaining fields are set for page reads only.
	Latency  time.Duration // the moving average of its answers; 0 until it has been asked
	InFlight int           // the reads of this process that wait for its answer
	// CompleteLSN is up to where the copy has acknowledged its group's WAL without a gap. A replica does not know that, and has 0.
	CompleteLSN wal.LSN
	// Penalty is positive after the copy has let a hedge delay pass. It starts
	// at 100 such delays, and falls with the clock.
	Penalty time.Duration
}

// Gap is WAL that a storage node lacks.
type Gap struct {
	Attempts int    // how often the node has asked for it in vain
	Peers    []Copy // the other members of the protection group; the first is the next in turn
}

// Silence describes a member of a protection group that owes the writer an answer.
type Silence struct {
	Member  Copy
	For     time.Duration // how long it has owed the answer
	NodeFor time.Duration // since its node last answered for any protection group
	Others  []Copy        // the other members that owe an answer
	Members []Copy        // all members of the group, this one included
}

// Fastest returns the copy with the lowest latency, or penalty if that is higher. It is the default ReadFrom.
func Fastest(copies []Copy) Copy {
	return slices.MinFunc(copies, func(a, b Copy) int {
		return cmp.Compare(max(a.Latency, a.Penalty), max(b.Latency, b.Penalty))
	})
}

// Local returns the copies in the zone of the process that asks.
func Local(copies []Copy) []Copy {
	return slices.DeleteFunc(slices.Clone(copies), func(c Copy) bool { return !c.IsLocal })
}
