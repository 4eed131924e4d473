// Package clockshift lets tornpage's own code shift the time that a simulated world reports.
// It keeps that ability out of the API of package sim.
package clockshift

import "time"

// Shift is embedded in sim.World, whose method Now adds it to the simulated time.
type Shift struct{ by time.Duration }

func (s *Shift) shift() *Shift { return s }

// Of returns the present shift.
func Of(s *Shift) time.Duration { return s.by }

// Set shifts a world's clock, for code that must see the time of a larger system.
// It changes nothing in the simulation. Set it back to 0 before any other code runs.
func Set(world interface{ shift() *Shift }, by time.Duration) { world.shift().by = by }
