package report

// Overview opens the report of a study: the answer, the data loss and one chart, which
// together fit on one screen. Findings follow them, and caveats are folded.
type Overview struct {
	Sentence string

	Risk      string // what power cuts did
	RiskLevel RiskLevel

	ChartTitle string
	TradeOffs  []TradeOff

	Findings, Caveats, Warnings []string
}

// RiskLevel is the worst thing that is known about the data of any arm.
type RiskLevel string

// The risk levels.
const (
	DataLost         RiskLevel = "lost"
	DataLossUntested RiskLevel = "untested"
	DataKept         RiskLevel = "kept"
)

// TradeOff is how one arm differs from the baseline.
type TradeOff struct {
	Name      string
	LosesData bool
	Changes   []Change
}

// Change is one bar of a TradeOff.
type Change struct {
	Name, Text string
	Percent    float64 // its magnitude
	Gain       bool    // otherwise it is a cost
	Uncertain  bool    // it cannot be told from noise
}

// Width returns the length of the bar, in percent of the longest that fits.
func (c Change) Width() int { return int(min(c.Percent, 100) + 0.5) }
