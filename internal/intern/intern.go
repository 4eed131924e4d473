// Package intern gives equal slices the same address, so that structs which point to them can be compared with ==.
package intern

import (
	"fmt"
	"runtime"
	"sync"
	"weak"
)

// known maps the text of a slice to a weak pointer to it.
var known sync.Map

// Slice returns the one pointer for all slices with these elements, or nil if there are none. The
// elements must hold no pointers, and nobody may change them afterwards.
func Slice[T comparable](elements []T) *[]T {
	if len(elements) == 0 {
		return nil
	}

	key, own := fmt.Sprintf("%#v", elements), weak.Make(&elements)
	for {
		entry, isKnown := known.LoadOrStore(key, own)
		if !isKnown {
			runtime.AddCleanup(&elements, func(key string) { known.CompareAndDelete(key, own) }, key)
			return &elements
		}
		if earlier := entry.(weak.Pointer[[]T]).Value(); earlier != nil {
			return earlier
		}
		known.CompareAndDelete(key, entry) // it was collected, and its cleanup has yet to run
	}
}
