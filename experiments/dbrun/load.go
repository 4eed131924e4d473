package dbrun

import (
	"fmt"
	"slices"
	"time"

	"tornpage/engine/host"
	"tornpage/experiments/scenario"
	"tornpage/sim"
	"tornpage/sim/trace"
)

// Load is what the tasks of the writer waited for, over time. Divided by the
// length of an interval, a wait is the average number of active sessions in it.
type Load struct {
	Process string // several, separated by commas, after a failover
	Cores   int    // of its machine
	Every   time.Duration
	Samples []LoadSample

	Statements []*StatementLoad // busiest first
	Blocking   []*Blocking      // longest first

	labels scenario.WaitLabels
}

// Label returns what reports call a wait event in the run's design.
func (l *Load) Label(ev host.WaitEvent) string { return l.labels.Label(host.EventName(ev)) }

// LoadSample is one interval of virtual time.
type LoadSample struct {
	From, To time.Duration
	Waited   [host.WaitEvents]time.Duration // by wait event, over all tasks
	Boots    uint64                         // boots of the process that began in it

	further [host.AllWaitEvents - host.WaitEvents]time.Duration
}

func (s *LoadSample) slot(ev host.WaitEvent) *time.Duration {
	if ev < host.WaitEvents {
		return &s.Waited[ev]
	}
	return &s.further[ev-host.WaitEvents]
}

// Waits returns Waited together with the events from host.WaitEvents on.
func (s *LoadSample) Waits() (all [host.AllWaitEvents]time.Duration) {
	for ev := range host.AllWaitEvents {
		all[ev] = *s.slot(ev)
	}
	return all
}

// Extend merges the following interval into s.
func (s *LoadSample) Extend(next *LoadSample) {
	s.To, s.Boots = next.To, s.Boots+next.Boots
	for ev := range host.AllWaitEvents {
		*s.slot(ev) += *next.slot(ev)
	}
}

// Active is the average number of sessions that were at ev in the interval.
func (s *LoadSample) Active(ev host.WaitEvent) float64 {
	if s.To <= s.From {
		return 0
	}
	return float64(*s.slot(ev)) / float64(s.To-s.From)
}

// Idle reports the wait events of tasks that have nothing to do: a connection
// without a request, a background task until its next round.
func Idle(ev host.WaitEvent) bool {
	switch ev {
	case host.WaitRecv, host.WaitClient, host.WaitSleep, host.WaitWork, host.WaitWALWriter, host.WaitCheckpoint:
		return true
	}
	return false
}

// Sampler measures the load of a process while a world runs. It looks on from
// outside: a run with and without it has the same hash.
type Sampler struct {
	w    *sim.World
	load Load
	boot uint64
	last [host.AllWaitEvents]time.Duration
	at   time.Duration

	process  string
	sessions statementSampler
}

// NewSampler returns a sampler whose intervals have the given length.
func NewSampler(w *sim.World, process string, cores int, every time.Duration) *Sampler {
	return &Sampler{w: w, process: process, load: Load{Process: process, Cores: cores, Every: every}}
}

// sampleLoad samples the writer at every event, for Options.Load.
func (x *Run) sampleLoad() error {
	if !slices.Contains(x.World.Processes(), scenario.WriterName) {
		return fmt.Errorf("database load is sampled in the process %q, which scenario %s does not have", scenario.WriterName, x.Spec.Name)
	}
	x.sampler = NewSampler(x.World, scenario.WriterName, x.Settings.Cores, x.loadInterval)
	x.sampler.load.labels = x.Spec.Design.WaitLabels
	x.sampler.sampleStatements()
	x.TrackSessions()

	also := x.World.Trace().Full
	x.World.Trace().Full = func(e *trace.Event) {
		x.sampler.look()
		if also != nil {
			also(e)
		}
	}
	return nil
}

// look is called at every event. Slices of World.Run would do too, but their
// ends are events, and draws of the schedule would see them.
func (s *Sampler) look() {
	s.sessions.sample(s.w.Now(), &s.load)
	if now := s.w.Now(); now >= s.at+s.load.Every {
		s.sample(now)
	}
}

// Process returns the processes that it has sampled.
func (s *Sampler) Process() string { return s.load.Process }

// End closes the last interval.
func (s *Sampler) End() *Load {
	s.sample(s.w.Now())
	s.load.sortByTotal()
	return &s.load
}

// sample closes an interval. What a boot that died within it had waited for
// since the last sample is not known any more.
func (s *Sampler) sample(now time.Duration) {
	if now <= s.at {
		return
	}
	out := LoadSample{From: s.at, To: now}
	boot := s.w.Boots(s.process)
	if out.Boots = boot - s.boot; out.Boots > 0 {
		clear(s.last[:])
	}
	s.boot = boot
	up := s.w.Up(s.process)
	for ev := range s.last {
		if !up {
			s.last[ev] = 0
			continue
		}
		total := s.w.Waited(s.process, host.WaitEvent(ev))
		*out.slot(host.WaitEvent(ev)) = total - s.last[ev]
		s.last[ev] = total
	}
	s.load.Samples = append(s.load.Samples, out)
	s.at = now
}
