package dbrun

import (
	"slices"
	"time"

	"tornpage/engine/host"
	"tornpage/experiments/harness/run"
)

// readSample is how many pages the writer has requested from storage, and how long its tasks have waited for them.
type readSample struct {
	at     time.Duration
	pages  uint64
	waited time.Duration
	steps  int // Env.WorkSteps
}

// wasBusy reports whether the writer has spent most of the time since the last call on reading pages, or has reported other work.
// Reads go on while commits hang, and vacuum reads a little on an idle server. Neither counts.
func (x *checkedRun) wasBusy() bool {
	before, now := x.reads, x.sampleReads()
	x.reads = now

	commitPending := len(x.Observer.Commits) > 0 && x.writerIsOpen() // after a crash, recovery has yet to decide them
	reading := now.pages > before.pages && now.waited-before.waited > (now.at-before.at)*3/4
	return !commitPending && (reading || now.steps > before.steps)
}

// writerIsOpen reports whether the latest writer has not restarted since it opened.
func (x *checkedRun) writerIsOpen() bool {
	b, ok := x.latestWriterBoot()
	if !ok {
		return false
	}
	return !slices.Contains(x.World.Processes(), b.Host) || x.World.Boots(b.Host) == b.Boot
}

func (x *checkedRun) sampleReads() readSample {
	sample := readSample{at: x.World.Now(), steps: x.Env.WorkSteps}
	writer, labelled := x.latestWriter()
	if !labelled || x.Engine == nil {
		return sample
	}

	sample.pages = x.Engine.Stats().Pool.Reads
	for _, event := range []host.WaitEvent{host.WaitDataRead, host.WaitPageServer, host.WaitFetch} {
		sample.waited += x.World.Waited(writer, event)
	}
	return sample
}

// maxBusyLimits is for how many time limits a busy writer alone keeps a run going. An endless scan reads pages too.
const maxBusyLimits = 10

// StillBusy reports whether the clients deserve more time, because the writer was busy lately.
func (x *checkedRun) StillBusy(lastProgress time.Duration) bool {
	now := x.World.Now()
	return x.lastBusy > 0 && now <= x.lastBusy+x.check.ProgressBound() && now < lastProgress+maxBusyLimits*x.check.Limit(run.LoadBound)
}
