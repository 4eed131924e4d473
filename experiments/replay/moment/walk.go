package moment

import (
	"fmt"
	"strings"

	"tornpage/checkers"
	"tornpage/experiments"
	"tornpage/experiments/dbrun/bench"
	"tornpage/experiments/dbrun/oracle"
	"tornpage/experiments/harness/run"
	"tornpage/faults"
	"tornpage/sim"
	"tornpage/sim/trace"
)

// watch is what has been seen of a run until now.
type watch struct {
	history   *checkers.History // of the whole run
	names     run.EventNames
	positions []Position
	faults    FaultLog
	pages     pages
	records   []Record
	event     uint64
}

// Walk runs a plan of a scenario and calls look directly after event first, and
// then after each event that look answers; an answer that is not later ends the
// run. history is that of an earlier run of the plan, which knows how operations
// end. The error is about the plan, or says that the run ended before.
func Walk(sc experiments.Scenario, p faults.Plan, history *checkers.History, first uint64, look func(*Moment) (next uint64)) error {
	stop := max(first, 1)
	r, err := walk(sc, p, history, &stop, look)
	if err == nil && stop > 0 {
		err = fmt.Errorf("the run ends at event %d, before event %d", r.Events, stop)
	}
	return err
}

// Each runs a plan and calls look after every event.
func Each(sc experiments.Scenario, p faults.Plan, history *checkers.History, look func(*Moment)) error {
	stop := uint64(1)
	_, err := walk(sc, p, history, &stop, func(m *Moment) uint64 { look(m); return m.Event.N + 1 })
	return err
}

// walk calls look after event stop, which look moves; 0 ends the run.
func walk(sc experiments.Scenario, p faults.Plan, history *checkers.History, stop *uint64, look func(*Moment) uint64) (*run.Traced, error) {
	w := &watch{history: history}
	opt := run.Options{Trace: func(world *sim.World, e *trace.Event) {
		w.event = e.N
		switch {
		case *stop == 0:
			world.Stop() // each phase of the run ends at its first event
		case e.N == *stop:
			line := strings.TrimSuffix(w.names.Line(world, e), "\n")
			if *stop = look(&Moment{watch: w, World: world, Event: *e, Line: line}); *stop <= e.N {
				*stop = 0
			}
		}
	}, System: bench.Instruments{Witness: &oracle.Witness{
		Position: w.position, Logged: w.logged, Appended: w.appended, Recovered: w.recovered,
		Faults: w.faults.Watch,
	}}}
	return sc.Trace(p, opt)
}
