// Package convert writes a run in the forms of other tools.
//
//	Markdown   an issue, to be pasted
//	CSV        the history, a row an operation
//	Perfetto   trace events for ui.perfetto.dev and chrome://tracing
//	ShiViz     a log with vector clocks for bestchai.bitbucket.io/shiviz
//
// This package is not supported API and may change in any release.
//
// # Promises
//
//	V1  Equal runs give equal bytes.
//	V2  In Perfetto's form whatever lasts is an asynchronous event with an identity
//	    of its own, so that nothing has to nest: operations overlap and outlive
//	    processes. Times are the simulation's.
//	V3  ShiViz' clocks are exact within the events asked for: one event happened
//	    before another if, and only if, its clock says so. Each arrival is paired
//	    with its own send, also among equal, lost and duplicated messages.
//
// # Not promised
//
//   - That these tools bear every run: a browser has enough of some 20,000 lines.
//     Ask for fewer events.
//
// Sources: "Trace Event Format" (Google, 2016); the log format on ShiViz' page.
//
// Reading route: markdown.go, csv.go, perfetto.go, shiviz.go.
package convert
