package suite

import (
	"fmt"
	"runtime/debug"
	"runtime/metrics"
	"time"
)

// OutOfMemory is the message for a solution that exceeds the memory limit.
const OutOfMemory = "memory limit exceeded: one run allocated more than 1 GiB"

const (
	memoryLimit = 1 << 30
	stackLimit  = 64 << 20

	allocatedBytes = "/gc/heap/allocs:bytes"
	heapBytes      = "/memory/classes/heap/objects:bytes"
)

func readMetric(name string) uint64 {
	sample := []metrics.Sample{{Name: name}}
	metrics.Read(sample)
	return sample[0].Value.Uint64()
}

// TimedOut returns the message for a solution that exceeds the time limit.
func TimedOut(limit time.Duration) string {
	return fmt.Sprintf("time limit of %v exceeded: look for a loop that never blocks", limit)
}

// Watch calls abort if the process exceeds the time or memory limit before stop is
// called. A running task cannot be interrupted, so abort must end the process.
func Watch(limit time.Duration, abort func(reason string)) (stop func()) {
	debug.SetMaxStack(stackLimit)
	done, deadline, tick := make(chan struct{}), time.After(limit), time.Tick(20*time.Millisecond)
	go func() {
		for {
			select {
			case <-done:
				return
			case <-deadline:
				abort(TimedOut(limit))
			case <-tick:
				if readMetric(heapBytes) > memoryLimit {
					abort(OutOfMemory)
				}
			}
		}
	}()
	return func() { close(done) }
}

// Request asks a grading process to run one part. It is sent on standard input.
type Request struct {
	Solution   int // index among those linked into the program
	Lab, Part  string
	Seed       uint64
	Private    []PrivatePlan // run before the part's own plans
	Timeout    time.Duration
	ResultFile string // receives the Outcome; a solution can print, but cannot open files
}

// PrivatePlan is a test that the instructor adds to a part.
type PrivatePlan struct {
	File string
	Text []byte
}
