// Package timing fits the time limits of the designs and their checks to slow hardware.
package timing

import (
	"cmp"
	"slices"
	"time"

	"tornpage/engine/host"
	"tornpage/engine/objects"
	"tornpage/experiments/scenario"
	"tornpage/faults"
	"tornpage/sim"
)

// Limit extends a time limit for work that takes many round trips.
// It changes nothing on the networks that hunts draw.
func Limit(env *scenario.Env, limit time.Duration) time.Duration {
	return limit * time.Duration(env.Hardware.TimeoutFactor())
}

// DiskFactor returns the factor by which the disks extend the time to read many pages. It is 1 for the disks that hunts draw.
func DiskFactor(env *scenario.Env) time.Duration {
	return 1 + env.Settings.Disk.Profile.Read.Mean()/time.Millisecond
}

// CopyLimit extends a time limit for copying data between the disks of two nodes.
func CopyLimit(env *scenario.Env, limit time.Duration) time.Duration {
	return max(Limit(env, limit), limit*DiskFactor(env))
}

// FitObjectTimeout lets a request to object storage outlast the round trips and transfers of a slow network.
func FitObjectTimeout(env *scenario.Env, c *objects.Config) {
	const aboveDefault = time.Second // also with the latency of S3

	if env.Hardware.TimeoutFactor() > 1 {
		c.Timeout = cmp.Or(c.Timeout, aboveDefault) + Limit(env, 20*time.Millisecond)
	}

	// A study's objects have their real size, and all servers share the store's network card.
	// A download that times out starts again from the beginning, so it might never finish.
	const queuedBytes = 64 * objects.MaxObject
	const ampleBandwidth = 5_000_000_000 / 8 // bytes per second
	if bandwidth := env.Hardware.Net.Bandwidth; env.Mode == scenario.Measured && bandwidth < ampleBandwidth {
		c.Timeout = cmp.Or(c.Timeout, aboveDefault) + queuedBytes*time.Second/time.Duration(bandwidth)
	}
}

// ObjectStore returns the machine for an object store, whose latency then counts as the work of a disk.
func ObjectStore(env *scenario.Env, m host.Machine) host.Machine {
	if env.Mode != scenario.Checked {
		return m
	}
	return objectStore{m, env.World}
}

type objectStore struct {
	host.Machine
	world *sim.World
}

// Sleep implements host.Machine. An object store sleeps only to model its latency.
func (s objectStore) Sleep(d time.Duration) {
	s.world.ReportWork(sim.Work{On: sim.Disks, Machine: s.world.MachineOf(s.Name()), Length: d})
	s.Machine.Sleep(d)
}

// FaultySince reports whether a fault has affected a process after the given time.
func FaultySince(env *scenario.Env, process string, since time.Duration) bool {
	return slices.ContainsFunc(env.Health.Spells(process), func(s faults.Spell) bool { return s.Until > since })
}
