package sched

// SpeedChange is a moment at which a fault changes the factor by which it slows some hardware.
type SpeedChange struct {
	At       int64 // ns
	From, To int64 // 1 is healthy
}

// Scale returns how long work takes at the new speed, given its length at the old one.
func (c SpeedChange) Scale(length int64) int64 {
	if c.From == c.To {
		return length
	}
	return length / c.From * c.To
}

// Move returns when work completes that was due at a time before the speed changed.
func (c SpeedChange) Move(due int64) int64 {
	if due <= c.At {
		return due
	}
	return c.At + c.Scale(due-c.At)
}
