// Package bundle is the one file that is handed around when a run has failed:
// text that an editor opens, and from which tornpage shows, replays, compares
// and exports the run, also where the source is not at hand.
//
// This package is not supported API and may change in any release.
//
// # Model
//
// A Bundle is written by Text and read by Parse. Its form is txtar: a comment,
// then sections that begin with a line "-- NAME --". In this order, those with a
// star only where there is something to say:
//
//	plan         the plan that replays the run; its comment says what to expect
//	first*       the plan as it was found, before it was made smaller
//	verdicts     what each check said, the worst first
//	environment  module, commit, Go version and architecture that it ran with
//	edit*        the file of the planted bug that was on
//	log*         the last lines that processes logged
//	history      operations, boots, durable points and commits, as checkers.Parse reads them
//	story.json*  the run told, as package story has it, without porcupine's picture
//	hashes*      a Course: the running hash after each event, shortened
//
// The comment has a line "happened: JSON" for each of the run's narrative.Statements.
//
// A run on real machines has no hashes: nothing can repeat it to the byte, and
// its plan runs as a simulated twin.
//
// # Promises
//
//	N1  Parse(b.Text()) is b, and equal bundles have equal bytes. What is no
//	    text (line ends and control characters within a verdict or log line) is
//	    made text when it is written.
//	N2  Parse never panics, and needs memory in proportion to the file. An error
//	    names file, line and section, and a format that is newer than this one.
//	N3  Of a simulated run nothing depends on when, where or by whom it was run,
//	    but for the environment section: no time, path or machine's name.
//	N4  Course.Split names the first event in which two runs differ. An event
//	    that differs in its arguments alone is passed over with a chance of one
//	    in 4,096, and the next one named.
//	N5  Recording changes nothing in a run.
//
// # Not promised
//
//   - That a bundle replays to the byte with another version of the project: a
//     Split says where it leaves what was recorded.
//   - That of runs with more than MaxDigests events each event is kept: then it is
//     every second, fourth, and so on, as the section says.
//
// # Evidence
//
// In story.json, verdict.evidence has the event, key, page and lsn of the violation where
// the check knows them. Go programs find them in checkers.Verdict.Evidence.
//
// # Design decisions
//
//   - A bundle is text, with three bytes per event (kind, process, 12 hash bits), enough to
//     find the first divergence. Rejected: full traces (100 bytes per event) and compression
//     (unreadable, and unstable across Go versions).
//   - FIXED requires nearby schedules to pass too, because nearly any code change moves
//     the schedule.
//   - Hunts and shrinking match failures by check and message without numbers; replay
//     matches on check and result. Shrinking by check alone drifts to other failures, while
//     a newer build may word the same failure differently.
//   - A plan names the program that wrote it in a comment, so released versions still read
//     it.
//
// Reading route: bundle.go, text.go, parse.go; verdicts.go; course.go; record.go,
// tell.go, environment.go.
package bundle
