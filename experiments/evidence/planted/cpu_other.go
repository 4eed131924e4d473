//go:build !unix

package planted

import "time"

var started = time.Now()

// cpuTime returns elapsed time, an upper bound for a process that uses one core.
func cpuTime() time.Duration { return time.Since(started) }
