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
// # Not promised
//
//   - The bug. A report shows what happened, and which changes of the plan made the
//     failure go away. Its cause names faults, and only those that reruns have confirmed.
//   - Every message, operation and page: those that a verdict names come first.
//
// # Decisive faults
//
// A report calls a fault decisive if both of these hold:
//
//   - It took effect. A disk or network fault must have affected a disk call or a message.
//     Kills, power failures, pauses, delays and clock faults always count.
//   - The failure needs it. The plan passes without it, also with up to ten other seeds.
//
// Every such fault is listed, including one that the failure needs only for its timing. Of
// two faults that each suffice, neither is decisive. The HTML report also marks the power
// failure that tore a page, if the run passes with atomic page writes, unless the plan fails
// without that step too. For a plan that was not shrunk, these reruns are made only up to
// 8 faults and 200,000 events.
//
// The cause lists the decisive faults. It also lists several faults of one kind, none of
// them decisive, if the plan passes without all of them.
//
// # The timeline
//
// The timeline leaves out faults that affected no disk call or message, and shows equal faults at
// the same time as one step. It leaves out the final power cut if that follows the violation.
// For a user's own servers it has every signal, crash and restart, up to 40. It also has the three
// rarest marks before the failure, and the last three different log lines. The last disk error of
// each kind counts as a rare mark.
//
// "Client 1" is the process c1 of the plan. "The final check" is the client that reads everything
// after the last recovery; a checker's own message calls it client 0.
//
// The line "cause" is absent if the failure needs no fault, or if the plan is too large to rerun
// without each of its faults. In that case, shrink the plan first.
//
// # Design decisions
//
//   - Going back in time reruns the plan. Inspection reads copies of the disks, since
//     reading the originals would draw faults.
//   - The report runs a plan twice: once to locate the failure, once to record detail near
//     it. Its timeline is spaced by events, because half a millisecond of a commit needs
//     more room than a long wait. Scripts are allowed by hash.
//   - Verdicts carry evidence as values, and reports never parse a check's message. Only a
//     page named in a server's own error is read from text, in the runner, because such
//     errors cross the client protocol as strings.
//   - A fault is decisive only by experiment: it affected something, and the plan passes
//     without it. Guessing from the kind of fault blamed idle ones.
//   - The reruns for the line "chance" end the active faults, and keep the clients' operations. The
//     chance then jumps at the damage, not at the start of a long fault or at the read that saw it.
//
// Reading route: story.go (the data), watch.go (how it is gathered) with acts.go,
// traffic.go, pagewatch.go and rawlog.go; events.go (what is told) with
// tellings.go, harm.go and merge.go; verdicts.go, stall.go, cause.go and words.go (in which words); lanes.go,
// state.go, pages.go, records.go; text.go; html.go with page.html, page.css and page.js,
// diagram.go, reach.go, portrait.go. The part that every run has: overview.go with uptime.go and operations.go;
// timeline.go, timeline_operations.go and overview.html.
package story
