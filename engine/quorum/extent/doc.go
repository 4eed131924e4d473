// Package extent says in which protection group of a volume a page lies.
// Pure code: no I/O, no tasks.
//
// This package is not supported API and may change in any release.
//
// # Model
//
// The blocks of a relation's fork are taken in extents of Config.Extent. An
// extent is placed in a group when its first page is changed, and stays there.
// The groups take turns; when all are full, the volume grows by one. The
// placements are entries on the pages of MapRel, changed by Generic records in
// the volume's own log: recovery, replicas and restore know the map as of any
// LSN by having its pages as of that LSN.
//
// All pages of MapRel and of page.StatusRel lie in group 0, without an entry.
//
// # Rules
//
//	E1  Whoever changes a page asks Group first. If its extent is not placed,
//	    the record that Place builds is appended before the record that
//	    changes the page.
//	E2  From Place until its record is stamped or given up, nobody else calls
//	    Place on the map: the caller holds its latch, as for any changed page.
//	    An Append that charges CPU time can switch.
//	E3  An entry in the log never changes, and each extent has one.
//	E4  A group's number is at most one above all numbers before it.
//
// # Promises
//
//   - A placement counts from the moment when its record is stamped, and not
//     before. Whoever fails between Place and Stamp has changed nothing: Group
//     goes on to say that the extent is not placed, and the next Place, of
//     whichever extent, takes the entry back and uses its room. So after
//     ErrFloorMoved build the same record again, or call Place again. After any
//     other error of Append the boot is over (rule S6 of package engine), and
//     the next one loads what the log has.
//   - A placement whose page's own record never came does no harm: the extent
//     is placed and empty, and the next change of a page in it finds it so.
//   - Equal pages make equal maps: after Load, or after Apply of every record,
//     the next placement is the one that the writer itself would make, if the
//     configuration is the same.
//   - Pages that do not fit together are refused, with what to do.
//
// # Not promised
//
//   - That a full group has as many pages: extents count whole, and the pages
//     without an entry do not count.
//   - That a dropped or cut relation's extents are used again.
//   - Moving an extent to another group.
//
// Source: Verbitski et al., Amazon Aurora, SIGMOD 2017, section 2.2 (a volume
// of groups of 10 GB that grows with its use). There the volume's blocks are
// numbered and groups are ranges of them; extents here name relations, so that
// a relation's pages spread over the groups without a layer of block numbers.
//
// Reading route: extent.go, place.go, pages.go, index.go.
package extent
