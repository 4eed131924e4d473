package session

import (
	"time"

	"tornpage/engine/host"
	"tornpage/experiments/harness/setting"
	"tornpage/experiments/scenario"
)

// Drain gives a workload phases. At intervals all clients stop writing values and delete the rows together,
// and one vacuums the table, which can then be truncated. Their ordinary writes fill it again.
//
// The clients of a run share one Drain. Each calls IsDue before an operation, and then Join in its place.
type Drain struct {
	every, groups int64

	ops     int64 // ordinary ones, since the last drain began
	current *drainState
}

// drainState is the progress of one drain, in groups of keys.
type drainState struct {
	begun, ended int64
	disturbances int
	isOver       bool
	joined       map[int]bool // by worker
}

// maxDisturbances bounds the calls of DrainWork.Disturb in one drain, so that its vacuum can end.
const maxDisturbances = 6

// DrainWork is what a client does during a Drain.
type DrainWork struct {
	// Delete deletes the rows of a group of keys, and reports whether the connection still works.
	Delete func(group int64) bool
	Vacuum func()
	// Disturb optionally runs a statement during another client's Vacuum.
	Disturb func()
}

// NewDrain returns the Drain of a run.
func NewDrain(env *scenario.Env) *Drain {
	s := env.Settings
	return &Drain{every: setting.ReadDrain(env.Values), groups: (s.Keys + s.Group - 1) / s.Group}
}

// IsDue reports whether a client's next operation is to help empty the table. Otherwise it counts that operation.
func (d *Drain) IsDue(worker int) bool {
	if state := d.current; state != nil && !state.isOver && !state.joined[worker] {
		return true
	}

	if d.ops++; d.ops == d.every {
		d.ops, d.current = 0, &drainState{joined: map[int]bool{}}
	}
	return false
}

// Join does one client's part of the drain.
func (d *Drain) Join(m host.Machine, r *host.Rand, worker int, work DrainWork) {
	state := d.current
	state.joined[worker] = true

	for state.begun < d.groups {
		state.begun++
		isConnected := work.Delete(state.begun - 1)
		if state.ended++; !isConnected {
			return
		}
	}

	if state.ended == d.groups {
		state.ended++ // one vacuum is enough
		work.Vacuum()
		state.isOver = true
	}

	// Any new row would stop the truncation. The wait has a limit, because the client that is to vacuum may have died.
	const pause, pauses = 8 * time.Millisecond, 40
	for i := 0; i < pauses && !state.isOver; i++ {
		m.Sleep(time.Duration(r.N(uint64(2 * pause))))
		isVacuuming := state.ended > d.groups && !state.isOver
		if isVacuuming && work.Disturb != nil && state.disturbances < maxDisturbances && r.Chance(1, 2) {
			state.disturbances++
			work.Disturb()
		}
	}
}
