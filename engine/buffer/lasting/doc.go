// Package lasting lays the frames of a buffer pool into memory that outlives the
// process (host.Machine.Memory), and says what of it the next process may trust.
//
// This package is not supported API and may change in any release.
//
// # Model
//
//	head | a seal for each frame | the frames' pages
//
// The head names the owner: a writer's epoch, a number that it has put on a page of
// its volume, and how far it knew the log to be durable. A frame's seal says that it
// holds a page, whole. It is broken before the first byte of the page changes, and
// made anew when the change is done.
//
// # Rules
//
//	K1  A seal is good for one page under one owner: what an owner before has left,
//	    or chance, fits none.
//	K2  Memory is judged once. Open takes the head away, and whoever dies before
//	    Begin leaves nothing: meanwhile the log above its durable point may have got
//	    another meaning.
//	K3  What was left counts only for the writer that follows its owner directly, on
//	    the same volume: nobody else has changed a page since.
//	K4  A page counts if its change was done, and its LSN is neither above what the
//	    owner knew to be durable nor above what has survived.
//	K5  After Stop no seal is made: a page may have a change that is not in the log.
//	K6  A process that dies between Hold and Release leaves nothing. Blocks are cut off
//	    a relation meanwhile: frames have them still, when the volume has them no more.
//
// The bytes are checked before they are used: magic, version, sizes, the head's sum,
// each seal, and the page's own header.
//
// # Not promised
//
//   - That a bit which flips within a page is noticed: a sum for each change of a page
//     would cost more than the change. The memory is as good as that of a process.
//   - That a page which was changed in the last moments is kept.
//
// Sources: Aurora's survivable page cache (Verbitski et al., SIGMOD 2017, section
// 3.1), which drops pages above the VDL in the same way.
//
// Reading route: memory.go, then kept.go of package buffer, which moves pages in and
// out, and keep.go of package compute, which names the owner.
package lasting
