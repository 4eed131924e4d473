package testtier

import (
	"time"

	"golang.org/x/sys/windows"
)

// CPUTime returns the processor time that this process has used, or 0 if that is unknown.
func CPUTime() time.Duration {
	var created, exited, kernel, user, zero windows.Filetime
	if err := windows.GetProcessTimes(windows.CurrentProcess(), &created, &exited, &kernel, &user); err != nil {
		return 0
	}
	// Nanoseconds counts from the Unix epoch, but these are durations.
	return time.Duration(kernel.Nanoseconds() + user.Nanoseconds() - 2*zero.Nanoseconds())
}
