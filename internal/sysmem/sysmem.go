// Package sysmem reports how much memory this process may use, so that work
// which cannot fit is refused before it starts.
package sysmem

import (
	"fmt"
	"math"
	"sync"
)

// Available returns the smallest of physical memory, the container's limit and
// the address space left at the first call, in bytes. It does not subtract what
// other processes use.
func Available() int64 { return available() }

var available = sync.OnceValue(func() int64 {
	limit := uint64(math.MaxInt)
	for _, source := range limits {
		if n, err := source(); err == nil {
			limit = min(limit, n)
		}
	}
	return int64(limit)
})

// Check returns an error if need bytes exceed Available. Its text starts with
// "needs", for the caller to put a subject in front.
func Check(need int64) error {
	if need <= Available() {
		return nil
	}
	return fmt.Errorf("needs about %.1f GiB of memory, but only %.1f GiB is available", float64(need)/(1<<30), float64(Available())/(1<<30))
}
