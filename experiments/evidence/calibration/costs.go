package calibration

import (
	"tornpage/experiments/harness/costs"
	"tornpage/sim"
	"tornpage/sim/simdisk"
)

// Costs is the cost table with so many processes on the core.
func Costs(processes int) sim.Costs { return costs.Costs(processes) }

// Profile is the server's disk: a virtual disk with a write cache.
func Profile() simdisk.Profile { return costs.Profile() }

// Disk is Profile with sectors of 512 bytes.
func Disk() simdisk.Config { return simdisk.Config{Sector: 512, Profile: Profile()} }
