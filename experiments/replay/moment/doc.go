// Package moment shows a run directly after one of its events: who runs, which faults act,
// how far the WAL has got, and what pages and files hold.
//
// This package is not supported API and may change in any release.
//
// Record runs a plan once, and keeps all its events. A Moment is a view of that record.
// Only the contents of disks take another run, which Moment.Disks makes. Neither changes the run.
//
// A Moment has all effects of its event. A crash takes several events at one instant, such as
// one for each disk, and the Moment of the first includes the others.
//
// A page in memory is as its last WAL record left it, so its hint bits may differ. Records that
// storage logs for itself, such as checkpoints, are only in Disks.Log.
package moment
