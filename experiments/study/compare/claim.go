package compare

import "strings"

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
	// Measurement, if set, is shared by the claims of an experiment that are not independent, such as
	// a ratio and its two terms. A summary counts those of one Kind once, with their worst verdict.
	Measurement string `json:",omitempty"`
}

// FittedInputs returns the entries of Fitted.
func (c Claim) FittedInputs() []string {
	if c.Fitted == "" {
		return []string{}
	}
	return strings.Split(c.Fitted, "; ")
}

// ClaimKind says how a claim's measured value came about.
type ClaimKind string

// The kinds of claim. Only a prediction tests the model.
const (
	Predicted      ClaimKind = "predicted"       // no input was fitted, and no assumed one decides it
	Fitted         ClaimKind = "fitted"          // an input was fitted, or an assumed input decides it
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
