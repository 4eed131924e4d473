package setting

import "strings"

// Mode is a kind of run. A Setting holds a set of them.
type Mode uint8

// The modes.
const (
	Checked  Mode = 1 << iota // simulated, with a full history and every check
	Long                      // simulated, paced, without faults or history (soak=on)
	Measured                  // simulated, with realistic sizes and costs (measure=on)
	Real                      // one operating system process per node
	Served                    // like Real, for outside clients: the sizes of Measured, no workload and no checks
)

// Features is a set of capabilities that a design offers and a workload requires.
type Features uint32

// The features.
const (
	Keys           Features = 1 << iota // the key-value interface, db.Client
	Tables                              // tables with indexes, db.Conn
	RepeatableRead                      // transactions on one snapshot
	// OwnEngine says that the design implements db.Backend without package compute, so
	// the settings and checks of pages do not apply. Its writers call Env.Opened.
	OwnEngine
	// EpochCommits says that commits become durable later, a whole epoch at a time, and
	// that tokens order only conflicting transactions. The design reports losses to
	// Recorder.Rollback. A Vacuum statement waits until all earlier commits are durable,
	// and a loss breaks every connection.
	EpochCommits

	// ComputeFeatures are offered by every design that runs package compute.
	ComputeFeatures = Keys | Tables | RepeatableRead
)

// Has reports whether f includes all of other.
func (f Features) Has(other Features) bool { return f&other == other }

// String lists the features by name.
func (f Features) String() string {
	var names []string
	for i, name := range []string{"key-value access", "tables", "repeatable read", "its own engine", "epoch commits"} {
		if f.Has(1 << i) {
			names = append(names, name)
		}
	}
	return strings.Join(names, ", ")
}
