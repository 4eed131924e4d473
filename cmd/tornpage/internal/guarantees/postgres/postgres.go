// Package postgres holds the table of guarantees as it was measured on a real PostgreSQL primary and standby.
//
// TestRealServer measures it. Each trial starts a fresh pair on loopback, runs one recipe, and judges
// the history of the clients. Servers are killed, so the page cache survives: power failures are not tested.
//
//	go test ./cmd/tornpage/internal/guarantees/postgres -run TestRealServer -trials 3 -rewrite
package postgres

import (
	_ "embed"
	"encoding/json"
	"sync"
)

// Table is the result of all trials.
type Table struct {
	Version string    `json:"version"`
	Results []Outcome `json:"results"`
}

// Outcome says how often one recipe violated one guarantee.
type Outcome struct {
	// Level is the value of synchronous_commit with a synchronous standby, or "async" without one.
	Level      string `json:"level"`
	Guarantee  string `json:"guarantee"`
	Recipe     string `json:"recipe"`
	Cause      Cause  `json:"cause"`
	Trials     int    `json:"trials"`
	Violations int    `json:"violations"`
}

// Cause is the kind of event that a violation needs.
type Cause string

// The causes, from the most ordinary to the most specific.
const (
	NoCrash        Cause = "no crash"
	WriterCrash    Cause = "a crash of the writer"
	ReplicaRestart Cause = "a restart of the standby"
	CancelledWait  Cause = "a cancelled wait for the standby"
)

//go:embed measured.json
var measured []byte

// Measured returns the stored table.
var Measured = sync.OnceValue(func() (t Table) {
	if err := json.Unmarshal(measured, &t); err != nil {
		panic(err)
	}
	return t
})

// Cell returns how many trials tested a guarantee, and the causes of its violations.
func (t Table) Cell(level, guarantee string) (trials int, causes []Cause) {
	for _, o := range t.Results {
		if o.Level != level || o.Guarantee != guarantee {
			continue
		}
		trials += o.Trials
		if o.Violations > 0 {
			causes = append(causes, o.Cause)
		}
	}
	return trials, causes
}
