package run

import (
	"slices"
	"time"

	"tornpage/experiments/harness/narrative"
	"tornpage/experiments/harness/pagehistory"
	"tornpage/faults"
	"tornpage/sim/trace"
)

// attachRecord shows the new world's events to the run's record, and to a narrative.Log if it will have statements.
func (x *Run) attachRecord() {
	x.record = narrative.NewRecord(x.World, x.System.Narrative, &x.Recorder.History, x.System.Evidence)
	if x.Options.Transcript != nil {
		x.record.Transcribe(x.Options.Transcript)
	}
	if x.narrates {
		x.Recorder.Narrative = narrative.NewLog(x.record, x.Options.Pages, IsClient)
		x.Recorder.Narrative.TimesEveryEvent = x.Options.TimeEveryEvent
	}

	log, stamp := x.Recorder.Narrative, x.Recorder.Stamp
	x.Recorder.Stamp = func() int64 {
		log.Stamp()
		return stamp()
	}
	x.World.Trace().Full = func(e *trace.Event) {
		x.record.See(e)
		x.Options.Trace(x.World, e)
	}
}

func (x *Run) finishRecord() {
	if x.record != nil {
		x.record.Finish(x.effects.triggered())
	}
}

// Record returns the facts of the run. They are empty if the caller has put the result together.
func (m *Traced) Record() *narrative.Record {
	if m.record == nil {
		return &narrative.Record{History: m.History, Evidence: m.Evidence}
	}
	return m.record
}

// HasUntestedStep reports whether a step of the plan met no client, or never acted.
func (m *Traced) HasUntestedStep() bool {
	// A generated plan sets ops, and has dozens of steps at marks, some of which no run reaches.
	_, setsOps := faults.Lookup(m.Plan.Params, "ops")
	marksAreOptional := setsOps && slices.ContainsFunc(m.Record().Steps, func(s narrative.Step) bool { return !s.IsTimed })

	isMissed := func(i int) bool {
		step := m.Plan.Steps[i]
		return faults.Disturbs(step.Action) && (step.Trigger.Kind == faults.AtTime || !marksAreOptional)
	}
	return m.Record().HasUntestedStep() || slices.ContainsFunc(m.Unfired, isMissed)
}

// TimeOf returns the time of an event, in a run with Options.TimeEveryEvent.
func (m *Traced) TimeOf(event uint64) time.Duration { return m.narration.log.TimeOf(int64(event)) }

// LastEventAt returns the last event up to a time, in a run with Options.TimeEveryEvent.
func (m *Traced) LastEventAt(at time.Duration) uint64 { return uint64(m.narration.log.LastEventAt(at)) }

// Pages returns the history of the run's pages, or nil if it has no statements. Without Options.Pages it has only the tears.
func (m *Traced) Pages() *pagehistory.History { return m.narration.log.Pages() }

// ToreAnyFile reports whether a crash tore a page, or a block of another file such as a log.
func (m *Traced) ToreAnyFile() bool { return m.Struck[tornPage]+m.Struck[tornBlock] > 0 }

// countCrashes sets the totals of the run, and those of its final crash.
func (m *Traced) countCrashes() {
	r := m.record
	for _, b := range r.Boots {
		if b.EndedBy != trace.Kill {
			continue
		}
		m.Kills++
		if r.AfterFinalCrash(b.End.Event) && b.End.At == r.Final.At && b.Step == 0 {
			m.Final.Kills++
		}
	}

	m.Torn = m.Struck[tornPage]
	for _, cut := range r.PowerCuts {
		m.PowerOffs++
		if cut.Final {
			m.Final.PowerOffs++
			m.Final.Torn += uint64(r.LossesOf(cut).TornPages)
		}
	}

	for _, exit := range m.Refusals {
		if r.AfterFinalCrash(exit.Event) {
			m.Final.Exits++
		}
	}
}
