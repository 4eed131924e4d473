package standby

import "fmt"

// startRestartpoint begins a restartpoint if replay has passed a checkpoint record (rule Y9).
func (f *Follower) startRestartpoint() {
	if f.restarting || !f.copy.RestartpointDue() {
		return
	}

	f.restarting = true
	f.busy++
	f.m.Go("restartpoint", f.makeRestartpoints)
}

// makeRestartpoints is the task that writes and syncs pages while replay continues. It ends when
// no restartpoint is due.
func (f *Follower) makeRestartpoints() {
	for f.copy.RestartpointDue() && f.failed == nil {
		if err := f.copy.MakeRestartpoint(); err != nil {
			f.Stop(fmt.Errorf("standby: %w", err))
		}
	}
	f.restarting = false
	f.idle()
}
