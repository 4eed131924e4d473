// Package story tells a failing run to somebody who has never seen the code and
// has a minute.
//
// This package is not supported API and may change in any release.
//
// # Model
//
// Tell carries out a plan twice: once to learn what fails and when, and once
// under observation. What it saw becomes a Story, plain data: a verdict in
// words, five to nine events that matter, lanes and arrows of a space-time
// diagram, the changes of the machines' state, the bytes of pages that went
// wrong. HTML makes one page of it, and Text the lines that commands and tests print.
//
// Every Story also has an overview of the whole run: its statements, checks, faults,
// servers and operations. Summarize makes only that part, also for a run that passes.
//
// # Promises
//
//	T1  A Story depends on the plan and on More alone; equal Stories give equal
//	    bytes. There is no date and no path in them.
//	T2  A Story goes to JSON and back without loss, and is all that HTML needs:
//	    nobody has to run anything, or to have the source.
//	T3  The page is one file that loads nothing, and says so itself
//	    (Content-Security-Policy). It works from file://, by keyboard, by day and
//	    by night; what a colour says, a shape or a letter says too.
//	T4  It stays below MaxBytes. What was cut says so, and how much there was.
//	T5  The events have the numbers that the trace, the terminal and a replay
//	    have: #event=1184 shows the state after event 1184.
//	T6  Undecided is never shown as passed.
//
// # Causes
//
// A story states facts from the run's record, the verdicts of its checks, and a cause. The cause has
// only what the paired test of package rerun has shown: steps, settings, and a torn page if the
// plan passes once no page can tear. A step counts too if the plan fails without it only after the final
// power cut. For a plan that was not shrunk, those reruns are made only up to 8 faults and 2 million events.
//
// # The timeline
//
// The timeline is that of the run's record up to the failure, with the operations that the verdict names and the first broken rule.
// For a user's own servers it has every signal, crash and restart, up to 40. It also has the three rarest
// marks before the failure, and the last three different log lines. The last disk error of each kind counts as a rare mark.
//
// "Client 1" is the process c1 of the plan. "The final check" is the client that reads everything
// after the last recovery; a checker's own message calls it client 0.
//
// # Design decisions
//
//   - The report runs a plan twice: once to locate the failure, once to record detail near
//     it. Its timeline is spaced by events, because half a millisecond of a commit needs
//     more room than a long wait. Scripts are allowed by hash.
//   - Verdicts and errors carry evidence as values, and reports never parse their messages.
//   - The reruns for the line "chance" end the active faults, and keep the clients' operations. The
//     chance then jumps at the damage, not at the start of a long fault or at the read that saw it.
//
// Reading route: story.go (the data), watch.go (how it is gathered), cause.go, events.go (what the timeline
// has), verdicts.go (the headline), text.go and html.go. The part that every run has starts in overview.go.
package story
