// Package costs holds the calibrated CPU and disk costs. Package calibration fits them; it is
// separate so that running a plan does not link the fitting code.
//
// This package is not supported API and may change in any release.
package costs

import (
	"tornpage/engine/host"
	"tornpage/sim"
	"tornpage/sim/simdisk"
)

// Nanoseconds, unless said otherwise. Each is what the function named in
// package calibration's comment gives, rounded.
const (
	RecordBytes = 51    // 64 bytes of log copied and checked
	RedoPage    = 374   // one record on one page
	Image       = 4_770 // a page restored from an image of 8 KiB

	CachedCall = 10_000 // a read or write that the page cache serves
	CachedByte = 122    // ps; with the call, a page of 8 KiB takes 11 µs

	Wake  = 6_600  // an answer of the device taken up
	Fetch = 17_700 // a read asked of the device, and its answer

	Statement        = 17_200 // an update in one process, less what the engine charges for it
	StatementProcess = 758    // and for each process of the core

	ScannedRow = 45 // a row of a sequential scan, on an all-visible page

	Plan = 26_000 // a statement parsed and planned; BEGIN and COMMIT count as statements

	ContentionPercent = 21     // more time for all work while processes queue for the cores
	ContentionWait    = 35_600 // a sleep for a lock or a WAL flush meanwhile, before that increase
	Recheck           = 27_900 // a row evaluated again after a wait for its lock

	command = 39_000 // a random write into the device's cache: taken to be about a read
	Near    = 5_000  // a read or write where the last one ended: the system reads ahead, the device caches

	WriteBytes = 1_960_000_000 // bytes a second
)

// Message is what either side does for a message between client and server. No
// row tells it from the statement; group commit does not depend on it.
const Message = 3_000

// Costs is the cost table with so many processes on the core.
func Costs(processes int) sim.Costs {
	c := sim.DefaultCosts()
	c[host.WorkRecordBytes] = RecordBytes
	c[host.WorkRedo] = RedoPage
	c[host.WorkImage] = Image
	c[host.WorkFetch] = Fetch
	c[host.WorkWake] = Wake
	c[host.WorkMessage] = Message
	c[host.WorkStatement] = Statement + StatementProcess*int64(processes)
	return c
}

// Profile is the server's disk: a virtual disk with a write cache.
func Profile() simdisk.Profile {
	const us = 1000
	return simdisk.Profile{
		Name: "measured", Depth: 32, WriteBytes: WriteBytes,
		// Its mean is that of fitRead in package calibration; the tail is that of the barrier.
		Read:      simdisk.Quantiles{27 * us, 31 * us, 36 * us, 70 * us, 900 * us, 2_730 * us, 7_580 * us},
		Write:     simdisk.Quantiles{command, command, command, command, command, command, command},
		Near:      simdisk.Quantiles{Near, Near, Near, Near, Near, Near, Near},
		Barrier:   simdisk.Quantiles{92 * us, 92 * us, 97 * us, 192 * us, 986 * us, 2_730 * us, 7_580 * us},
		CacheCall: CachedCall, CacheByte: CachedByte,
	}
}
