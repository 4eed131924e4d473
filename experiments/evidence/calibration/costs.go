package calibration

import (
	"tornpage/experiments/harness/costs"
	"tornpage/sim/simdisk"
)

// Disk is the server's disk: a virtual disk with a write cache and sectors of 512 bytes.
func Disk() simdisk.Config { return simdisk.Config{Sector: 512, Profile: costs.Profile()} }
