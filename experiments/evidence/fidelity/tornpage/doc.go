// Package tornpage asks what becomes of a page of which a crash kept only some
// sectors: the 342 trials that were made on a real server (package measured,
// postgres-tornpage.csv), made on the engine.
//
// This package is not supported API and may change in any release.
//
// # Model
//
// A data set is a load under a setting (checksums, full-page writes): a table of
// 2,000 rows, a checkpoint, the load's change, the dirty pages written to the
// data files without a checkpoint, and the end of the process. The files at the
// checkpoint are the versions before, those at the end the versions after. A
// trial makes one page of sectors of both, starts a server from these files,
// lets it recover or refuse, reads every row by the heap and by the primary key,
// has the engine check itself, and compares with the same files without a tear.
//
//	T1  Tears are those of the server's trials: the first 4 KiB new, the last
//	    old; the reverse; and 8 drawn sectors of 16 old.
//	T2  Pages are drawn among those that the change has changed.
//	T3  An outcome is named by the rules of the server's file (trialOutcome); the
//	    engine's own check stands for amcheck.
//	T4  Counts of a cell (load, setting, page, tear, start option) are compared
//	    by Fisher's exact test at 5 %.
//	T5  Hint bits are set as there: all of them before the checkpoint, but for
//	    hint, whose rows nobody has read before.
//	T6  The server's trials are made again as well, the same sectors of the same
//	    pages: these are the same pages, to a few bytes (LSNs and XIDs).
//	T7  zero_damaged_pages is the engine's ZeroDamaged. It has no
//	    ignore_checksum_failure: the torn page gets the checksum that it should have.
//
// Fill factors, deleted and changed rows, the reading between the rounds of
// hot_prune and the padding follow from the ids and counts in the server's file:
// 39, 46 or 65 rows a page; 4 ids missing and 4 twice on its page 46, 3 on others;
// how many bytes of the old sectors differ (a row that moved shows its id a third
// time; a row that was inserted one byte more).
//
// # Not promised
//
//   - That every sector boundary is met: eight of sixteen sectors are drawn.
//   - Values other than id and v: the server's trials compared no more.
//
// Reading route: load.go, image.go, trial.go, outcome.go; study.go, replay.go;
// cell.go, fisher.go, report.go, notes.go.
package tornpage
