// Package setting declares and reads the settings of a plan, and has those that every run
// understands: its clients, its schedule and its hardware. It knows no database.
//
// Package scenario exports it under the same names, adds the database's settings and shows how
// to declare one.
//
// This package is not supported API and may change in any release.
//
// # Disk roles
//
//	Design                     Inherits from wal  Inherits from data
//	mirrored                   volume             volume, for what wal leaves unset
//	remote                     log
//	quorum, failover, restore  hotlog             pages
//	lake                       safekeeper         pageserver
//	ndb                        redo               tablespace
//
// lazy keeps WAL and pages on one disk, whose role is data.
package setting
