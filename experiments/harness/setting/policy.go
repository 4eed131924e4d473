package setting

import "fmt"

// Keys of the settings that a design with a user's image policy has.
const (
	PolicyScaleKey = "policy.scale"
	PolicyClockKey = "policy.clock-scale"
	PolicyLSNKey   = "policy.lsn-scale"
	PolicyCopyKey  = "policy.copy"
	SkipDamagedKey = "policy.skip-damaged"
)

// Counters of such a design, which cover the whole run.
const (
	UnprotectedWrites = "unprotected_page_writes"     // that redo could not have repaired
	FirstUnprotected  = UnprotectedWrites + "_from_s" // the time of the first, in seconds of the policy's clock
)

// KnownCopies is the number of counters UnprotectedCopy.
const KnownCopies = 6

// UnprotectedCopy names the counter with the value of PolicyCopyKey that simulates the nth page
// with an unprotected write, from 1. The values are distinct.
func UnprotectedCopy(nth uint64) string { return fmt.Sprint(UnprotectedWrites, "_copy_", nth) }

// Counters of the images that such a policy has asked for during the window, on pages that stand for several.
const (
	ImagesOfCopies  = "policy_images"            // the mean over all copies
	ImagesSimulated = ImagesOfCopies + "_logged" // of the copy that the simulation follows
)
