package compare

import (
	"cmp"
	"strings"
)

// Claim is a figure that somebody published about a real system. An Experiment declares
// it, the experiment's Report carries the measured value, and package claims compares
// the two.
type Claim struct {
	Name      string // unique, for the command line: "fpw-blow-up"
	System    string // "PostgreSQL"
	Text      string // the claim, in one sentence
	Source    string // where it was published
	Setup     string // the published hardware, workload and sizes
	Scaling   string // what the experiment runs instead
	Published float64
	Unit      ClaimUnit
	// Range, if set, is the interval that matches, and Published its midpoint.
	Range [2]float64
	// AtLeast says that Published is a lower bound, as in "more than twice", so that any higher value matches.
	AtLeast bool `json:",omitempty"`
	// Unreadable says that the source's figure is illegible, so the claim is not testable. Published
	// then gives only the direction that its text states, or the value of no effect.
	Unreadable bool `json:",omitempty"`
	// Case, if set, is the value of Job.Only that suffices to measure the claim.
	Case string `json:",omitempty"`
	// Explanation says what the figure depends on, or why ours differs. Optional.
	Explanation string
	// NotTestable, if set, says why the testbed cannot measure the figure.
	NotTestable string
	// Kind says how much a match proves.
	Kind ClaimKind `json:",omitempty"`
	// Fitted names the inputs that were fitted to published figures, or assumed because
	// the source omits them, separated by "; ".
	Fitted string `json:",omitempty"`
	// Given names, in the same way, the inputs of a prediction that were fitted to another measurement,
	// or that the source omits and the experiment varies to give a range.
	Given string `json:",omitempty"`
	// Measurement, if set, is shared by the claims of an experiment that are not independent, such as
	// a ratio and its two terms. A summary counts those of one Kind once, with their worst verdict.
	Measurement string `json:",omitempty"`
}

// Inputs returns Fitted, or for a prediction Given.
func (c Claim) Inputs() string { return cmp.Or(c.Fitted, c.Given) }

// FittedInputs returns the entries of Inputs.
func (c Claim) FittedInputs() []string {
	if c.Inputs() == "" {
		return []string{}
	}
	return strings.Split(c.Inputs(), "; ")
}

// ClaimKind says how a claim's measured value came about.
type ClaimKind string

// The kinds of claim. Only a prediction tests the model.
const (
	Predicted      ClaimKind = "predicted"       // no input was fitted to it, and the assumed ones that affect it are varied
	Fitted         ClaimKind = "fitted"          // an input was fitted to it, or it rests on one assumed value of an input
	ByConstruction ClaimKind = "by-construction" // it repeats an input or a rule of the design
)

// ClaimUnit is the unit of a claim's figure. Times and PercentChange compare two
// configurations and therefore have a direction. Any other unit, such as "ms",
// is an absolute figure that either matches or does not.
type ClaimUnit string

// The relative units.
const (
	Times         ClaimUnit = "x" // a ratio; 1 means no effect
	PercentChange ClaimUnit = "%" // 0 means no effect
)
