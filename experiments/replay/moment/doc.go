// Package moment stops a run directly after an event and looks around: who runs,
// what faults act, where the log stands, what pages and files hold.
//
// This package is not supported API and may change in any release.
//
// # Model
//
// A simulated run has no way back, but every run is the same. So Walk runs a plan
// up to an event and hands out a Moment; whoever looks says at which later event
// to stop next. To go back, Walk again.
//
// # Promises
//
//	M1  Looking changes nothing: the run has the same events whatever is asked of
//	    its moments.
//	M2  A Moment is the world as the code that made the event left it so far.
//	    The rest of what that code does comes with later events: a sync, for
//	    instance, takes effect after its event.
//
// # Not promised
//
//   - The contents of the buffer pool's frames. A page "as the writer has it" is
//     as its last logged change left it; hint bits may differ.
//   - Records that a storage logs for itself, such as checkpoints: those are in
//     its files, see Moment.LogOnDisk.
//
// Transcribe puts all events of a run into sentences, in which a reader can search.
//
// Reading route: walk.go, events.go, messages.go, moment.go, faults.go, pages.go, records.go, disks.go.
package moment
