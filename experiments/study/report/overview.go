package report

// Overview opens the report of a study: the answer, the data loss and one chart, which
// together fit on one screen. Findings follow them, and caveats are folded.
type Overview struct {
	Sentence string

	Evidence  []string // for the arms' verdicts
	RiskLevel RiskLevel

	// The chart is Scatter or, for two arms, the bars of Changes.
	Scatter    *Scatter
	ChartTitle string
	Changes    []Change

	Findings, Caveats, Warnings []string
}

// RiskLevel is the worst thing that is known about the data of some arms.
type RiskLevel string

// The risk levels.
const (
	DataLost         RiskLevel = "lost"
	DataLossUntested RiskLevel = "untested"
	DataKept         RiskLevel = "kept"
)

// Change is how one metric of an arm differs from the baseline.
type Change struct {
	Name, Text string
	Percent    float64 // its magnitude
	Gain       bool    // otherwise it is a cost
	Uncertain  bool    // it cannot be told from noise
}

// Width returns the length of the bar, in percent of the longest that fits.
func (c Change) Width() int { return int(min(c.Percent, 100) + 0.5) }
