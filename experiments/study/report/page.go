// Package report describes what the report of a study shows. Package render draws it, and is
// separate so that only programs that write HTML link the plotting library and its fonts.
//
// This package is not supported API and may change in any release.
package report

import "tornpage/experiments/study/compare"

// Page is what a page shows.
type Page struct {
	Title   string
	Lead    string // what was compared with what
	Verdict string // the answer, one sentence
	Good    bool   // the verdict is a good one
	Summary compare.Table
	Parts   []Part
	Foot    string // where the measurements come from

	Answer      []string // sentences that open the report
	TablesFirst bool     // a part's tables come before its charts

	Overview *Overview // opens the report in place of Lead and Answer
}

// Part is a study and what it found.
type Part struct {
	Study   compare.Experiment
	Report  *compare.Report // nil: nothing
	Why     string          // why there is no report
	Means   string          // what can be concluded from it; may be empty
	Command string          // that makes the report again
}
