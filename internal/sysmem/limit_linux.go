package sysmem

import (
	"fmt"
	"os"
	"syscall"

	"github.com/KimMachineGun/automemlimit/memlimit"
)

var limits = []memlimit.Provider{memlimit.FromSystem, memlimit.FromCgroup, addressSpaceLeft}

// addressSpaceLeft returns what "ulimit -v" leaves after the address space that
// the Go runtime has already reserved.
func addressSpaceLeft() (uint64, error) {
	var limit syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_AS, &limit); err != nil {
		return 0, err
	}
	var pages uint64
	if statm, err := os.ReadFile("/proc/self/statm"); err == nil {
		_, _ = fmt.Sscan(string(statm), &pages) // without it, the whole limit counts
	}
	return limit.Cur - min(limit.Cur, pages*uint64(os.Getpagesize())), nil
}
