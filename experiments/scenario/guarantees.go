package scenario

import (
	"fmt"
	"slices"
	"strings"

	"tornpage/experiments/harness/setting"
	"tornpage/internal/suggest"
)

// Guarantees is a set of promises that a database makes to its clients. A design declares its own in
// Topology.Guarantees, and a plan can ask for more with the setting "demand".
type Guarantees uint16

// The guarantees. A session is a client's operations up to one with an unknown outcome.
const (
	DurableAfterCrash    Guarantees = 1 << iota // acknowledged commits survive any crashes and power failures
	DurableAfterFailover                        // they survive when another server takes over
	DurableAfterDiskLoss                        // they survive the loss of any one disk
	Linearizable                                // operations on the writer are linearizable, also across crashes
	ConsistentPrefix                            // a replica shows only states that fit the order in which the writer shows commits
	MonotonicReads                              // a session never goes back in time on one running replica
	ReadYourWrites                              // a replica shows a client its own commits, without a session token, also after a reconnection
	LinearizableReplicas                        // reads on replicas are linearizable together with the writer's operations
	MonotonicReplicas                           // a client never goes back in time, also across restarts and from one replica to another
)

// Common sets of guarantees.
const (
	// StandardGuarantees are those that every run is checked against, unless its commits are asynchronous.
	StandardGuarantees = DurableAfterCrash | DurableAfterFailover | Linearizable | ConsistentPrefix | MonotonicReads
	// ReplicaGuarantees apply only to a topology with a replica. So does MonotonicReplicas; see NeedsReplica.
	ReplicaGuarantees = ConsistentPrefix | MonotonicReads | ReadYourWrites | LinearizableReplicas
	// AllGuarantees has the first eight guarantees. EveryGuarantee also has later ones.
	AllGuarantees = LinearizableReplicas<<1 - 1
)

// Stalls is the Evidence.Anomaly of a verdict on durability if the database has kept its data, but cannot serve it.
const Stalls = "stalls"

// OwnVariant is the value of Design.ModelledOn for a row that imitates no real system.
const OwnVariant = "tornpage's own variant"

// CellNote is a footnote of cells in the table of "tornpage guarantees".
type CellNote struct {
	Row        string // as in Design.ModelledOn; "": every row of the design
	Guarantees Guarantees
	Text       string
}

// guaranteeNames is in the order of the constants.
var guaranteeNames = []string{
	"durable-crash", "durable-failover", "durable-disk-loss", "linearizable",
	"consistent-prefix", "monotonic-reads", "read-your-writes", "linearizable-replicas", "monotonic-replicas",
}

const noGuarantees = "none"

// EveryGuarantee returns the set of all guarantees that a plan can demand.
func EveryGuarantee() Guarantees { return 1<<len(guaranteeNames) - 1 }

// NeedsReplica reports whether g includes a guarantee about reads on replicas.
func (g Guarantees) NeedsReplica() bool { return g.Has(ReplicaGuarantees | MonotonicReplicas) }

// Has reports whether g includes any of the given guarantees.
func (g Guarantees) Has(some Guarantees) bool { return g&some != 0 }

// List returns the guarantees of the set one by one.
func (g Guarantees) List() (all []Guarantees) {
	for i := range guaranteeNames {
		if g.Has(1 << i) {
			all = append(all, 1<<i)
		}
	}
	return all
}

// String returns the set as a value of the setting "demand".
func (g Guarantees) String() string {
	var names []string
	for i, name := range guaranteeNames {
		if g.Has(1 << i) {
			names = append(names, name)
		}
	}
	if len(names) == 0 {
		return noGuarantees
	}
	return strings.Join(names, ",")
}

func parseGuarantees(text string) (g Guarantees, err error) {
	for name := range strings.SplitSeq(strings.ToLower(text), ",") {
		name = strings.ReplaceAll(strings.TrimSpace(name), "_", "-")
		if i := slices.Index(guaranteeNames, name); i >= 0 {
			g |= 1 << i
		} else if name != noGuarantees {
			return 0, fmt.Errorf("%q is not one of %s%s", name, strings.Join(guaranteeNames, ", "), suggest.DidYouMean(name, guaranteeNames))
		}
	}
	return g, nil
}

// DemandKey is the setting with which a plan asks for guarantees.
const DemandKey = "demand"

// ReadDemand returns the guarantees that a plan asks for.
func ReadDemand(v *Values) Guarantees {
	field := v.Config(DemandKey, "also check guarantees that the design does not promise, such as linearizable; separate several with commas")
	return setting.Parsed(field.In(Checked), 0, noGuarantees+", "+strings.Join(guaranteeNames, ", "), parseGuarantees)
}
