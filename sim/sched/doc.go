// Package sched is the event queue of the simulated world.
//
// This package is not supported API and may change in any release.
//
// # Model
//
// Items are plain values ordered by time alone. Items of the same time form
// the ready set, among which the world draws. The queue is monotone: nothing is
// pushed before the time of the last item popped.
//
// # Promises
//
//	Q1  The ready set is all items of the least time in the queue.
//	Q2  It is in the order of pushing, but that the last takes the place of
//	    one that is taken: the same order for the same pushes and choices.
//	Q3  No allocation once the queue has been as full before.
//
// # Why a radix heap
//
// Items lie in buckets by the highest digit in which their time differs from
// the queue's, and move to a lower digit when their bucket's turn comes (Ahuja,
// Mehlhorn, Orlin, Tarjan, "Faster algorithms for the shortest path problem",
// JACM 1990). Of five queues measured it was the fastest by far. Digits of six
// bits in place of one bit let an item move two or three times in place of five:
// with 1,000 pending 62 to 71 ns an operation in place of 75 to 84, and a binary
// heap's 148 (lowest of 20 runs); with 100,000 cache misses hide the difference.
// Buckets are chains in one array, since most of the 704 hold nothing and a world
// begins with all of them empty. Heap is the plain binary heap that tests compare
// it with.
package sched
