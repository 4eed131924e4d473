package pgconf

import (
	"fmt"
	"time"
)

// Quantity is a time in a study's runs that can reach a timeout.
type Quantity string

// The quantities, as parameters.txt names them.
const (
	Transaction Quantity = "transaction" // the longest transaction
	Window      Quantity = "window"      // the measured window
	Outage      Quantity = "outage"      // the window, if the study has faults
	Deadlock    Quantity = "deadlock"    // the window, if a transaction aborted
)

// Assumption is a timeout that a study does not simulate. The study's results hold only if no run reaches it.
type Assumption struct {
	Quantity Quantity

	from    Parameter
	reason  string
	timeout time.Duration
}

// assume returns what a study must assume for an accepted value, if anything.
func (r rule) assume(p Parameter) (a Assumption, isNeeded bool) {
	n, _ := r.number(p.Value)
	a = Assumption{Quantity: r.unless, from: p, reason: r.reason, timeout: time.Duration(n*baseUnits[r.unit]) * time.Microsecond}

	// Any wait can differ from that under PostgreSQL's default, which the engine stands for.
	if r.unless == Deadlock {
		isNeeded, a.timeout = a.timeout != time.Second, time.Nanosecond
		return a, isNeeded
	}
	return a, r.unless != "" && n > 0
}

// Check refuses the parameter if the quantity, as a run measured it, reaches the timeout.
func (a Assumption) Check(measured time.Duration) error {
	if measured < a.timeout {
		return nil
	}

	seen := map[Quantity]string{
		Transaction: "a transaction took %v", Window: "a session may have been idle for %v",
		Outage: "a fault may have silenced a connection for %v", Deadlock: "transactions aborted in a run of %v",
	}[a.Quantity]
	return a.from.refuse(fmt.Sprintf(seen, measured.Round(time.Millisecond)) + ", and " + a.reason)
}
