//go:build unix

package testtier

import (
	"syscall"
	"time"
)

// CPUTime returns the processor time that this process has used, or 0 if that is
// unknown. On a busy machine it is a steadier benchmark metric than wall time.
func CPUTime() time.Duration {
	var u syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &u); err != nil {
		return 0
	}
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}
