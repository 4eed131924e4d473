// Package walrecords holds single operations of the engine against those of a
// real PostgreSQL 15.18: which log records each writes, how long they are, and
// what their full-page images hold.
//
// This package is not supported API and may change in any release.
//
// # Model
//
// postgres-wal-records.csv tells, for each of some hundred operations, the
// records that pg_waldump showed: for each type in an operation its number, and
// the first three with their lengths. The same statements are executed here in
// a session of a simulated server, and its log is read back from its disk.
//
//	script   the statements that lead to some cases, one after the other on one
//	         server, as one psql session did there
//	case     the records between two points of the script
//
// A record of theirs is compared with ours of the same type and the same number
// in the case: length without images, number of images, their bytes, their
// hole. Both must also come in the same order.
//
// # Rules
//
//	R1  The statements are reconstructed: the file has descriptions, not
//	    statements. What the descriptions leave open (numbers of rows, values)
//	    follows from the line pointers, holes and lengths in it.
//	R2  A record of theirs that has no counterpart here is listed with the
//	    reason (why.go), and not compared. The reason is the engine's design,
//	    never a figure.
//	R3  A record of ours of a type that the case does not have there is a
//	    difference too, save for what only this engine logs.
//
// # Not promised
//
//   - That bytes are equal: lengths are. A compressed image is as long as theirs
//     only if the page holds the same bytes, its LSN, XIDs and texts included.
//
// Reading route: theirs.go, server.go, scripts.go, study.go, report.go, why.go.
package walrecords
