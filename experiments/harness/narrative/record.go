package narrative

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"tornpage/checkers"
	"tornpage/faults"
	"tornpage/sim"
	"tornpage/sim/trace"
)

// Record has the facts of one run: when processes were up, what lost power, and when faults were active.
// Every traced run keeps one. Verdicts and reports read it, and only choose their own words.
//
// The runner calls See for every event, StepBegins and FinalCrashBegins when those happen, and Finish at the end.
type Record struct {
	System
	History  *checkers.History
	Evidence Evidence

	Processes  []string        // in the order of the world
	Boots      []Boot          // in order of their start
	PowerCuts  []PowerCut      // in order
	TornWrites []sim.TornWrite // that kills ended within an 8 KiB block, in order
	Steps      []Step          // that were triggered, in the plan's order
	Final      Instant         // the last event before the final crash; zero if the run ended earlier
	End        Instant

	// Horizon is when the run restarted the servers, if the plan did not say when its faults end. Otherwise it is 0.
	Horizon time.Duration

	Transcript *Transcript // nil unless somebody will read the events
	log        *Log        // nil unless the run will have statements

	world    *sim.World
	machines []string
	running  map[string]int    // by process: its index in Boots
	targets  map[string]target // by process or machine
}

// Evidence is what only the system under test knows about its operations and files.
type Evidence interface {
	ServerOf(*checkers.Op) (server string, answered bool)
	FileName(stored string) string
	ListsFiles() bool
}

// Instant is an event number with its time.
type Instant struct {
	Event int64
	At    time.Duration
}

// Boot is the life of a process from one start to its end.
type Boot struct {
	Process, Machine string
	Number           uint64
	Start            Instant
	OpenedAt         int64 // the event at which it began to serve; 0 if it reported none

	End      Instant    // zero if it ran until the end of the run
	EndedBy  trace.Kind // Kill, Exit, Panic or PowerOff
	Step     int        // that ended it, from 1; 0: none
	Reason   error      // of an exit
	Returned bool       // it exited because its work was done
}

// PowerCut is one machine's loss of power.
type PowerCut struct {
	Instant
	Machine string
	Step    int         // that caused it, from 1; 0: none
	Final   bool        // it is part of the crash that ends every run
	Disks   []sim.Crash // what it did to each disk of the machine

	firstDisk, diskCount int // in World.Crashes
}

// target says which step last crashed a process or a machine, and when.
// The world may carry that out a few events later, but at the same time.
type target struct {
	step int
	at   time.Duration
}

// NewRecord returns the record of a world that has not run yet.
func NewRecord(w *sim.World, system System, h *checkers.History, evidence Evidence) *Record {
	return &Record{
		System: system, History: h, Evidence: evidence, world: w, Processes: w.Processes(), machines: w.Machines(),
		running: map[string]int{}, targets: map[string]target{},
	}
}

// See records one event of the trace. It is the only listener that reports have.
func (r *Record) See(e *trace.Event) {
	if r.log != nil {
		r.log.see(e)
	}
	if r.Transcript != nil {
		r.Transcript.see(e)
	}

	switch e.Kind {
	case trace.Boot:
		process := r.Processes[e.Who-1]
		r.running[process] = len(r.Boots)
		r.Boots = append(r.Boots, Boot{Process: process, Machine: r.world.MachineOf(process), Number: e.A, Start: instantOf(e)})

	case trace.Kill, trace.Exit, trace.Panic:
		if e.Who > 0 {
			process := r.Processes[e.Who-1]
			r.endBoot(process, e, r.stepAgainst(process))
		}

	case trace.PowerOff:
		machine := r.machines[e.A]
		cut := PowerCut{Instant: instantOf(e), Machine: machine, Step: r.stepAgainst(machine)}
		cut.firstDisk, cut.diskCount = len(r.world.Crashes()), len(r.world.Disks(machine))

		// A step can still cut the power later, at a mark that only the final recovery reaches.
		cut.Final = r.AfterFinalCrash(cut.Event) && cut.At == r.Final.At && cut.Step == 0
		r.PowerCuts = append(r.PowerCuts, cut)

		for _, process := range r.Processes {
			if r.world.MachineOf(process) == machine {
				r.endBoot(process, e, cut.Step)
			}
		}
	}
}

func instantOf(e *trace.Event) Instant { return Instant{int64(e.N), time.Duration(e.At)} }

func (r *Record) now() Instant { return Instant{int64(r.world.Event()), r.world.Now()} }

func (r *Record) endBoot(process string, e *trace.Event, step int) {
	i, isUp := r.running[process]
	if !isUp {
		return
	}
	delete(r.running, process)

	b := &r.Boots[i]
	b.End, b.EndedBy, b.Step = instantOf(e), e.Kind, step
	if e.Kind == trace.Exit {
		b.Reason, b.Returned = r.world.LastExit(process), e.B == 1
	}
}

func (r *Record) stepAgainst(name string) int {
	if t := r.targets[name]; t.at == r.world.Now() {
		return t.step
	}
	return 0
}

// ReachesHorizon notes that the run is about to restart the servers which the plan has left down.
func (r *Record) ReachesHorizon() {
	if r != nil {
		r.Horizon = r.world.Now()
	}
}

// StepBegins is called just before the step with this index acts. r may be nil.
func (r *Record) StepBegins(index int, action faults.Action) {
	r.noteStep(index, action, "begins")
	if r == nil || !crashes(action) {
		return
	}

	info := faults.Describe(action)
	names := []string{info.On.Name}
	if info.On.Zone {
		names = r.world.MachinesIn(info.On.Name)
	}
	for _, name := range names {
		r.targets[name] = target{index + 1, r.world.Now()}
	}
}

// StepEnds is called just before the fault of a step is lifted. r may be nil.
func (r *Record) StepEnds(index int, action faults.Action) { r.noteStep(index, action, "ends") }

func (r *Record) noteStep(index int, action faults.Action, verb string) {
	if r != nil && r.Transcript != nil {
		r.Transcript.steps = append(r.Transcript.steps, fmt.Sprintf("step %d %s (%v)", index+1, verb, action))
	}
}

// FinalCrashBegins is called just before the crash that ends every run. r may be nil.
func (r *Record) FinalCrashBegins() {
	if r != nil {
		r.Final = r.now()
		clear(r.targets)
	}
}

// AfterFinalCrash reports whether an event follows the start of the final crash.
func (r *Record) AfterFinalCrash(event int64) bool {
	return r.Final.Event != 0 && event > r.Final.Event
}

// Finish completes the record. Each step has the time of its end in To if the plan has ended it.
func (r *Record) Finish(steps []Step) {
	if r.world == nil { // a check has panicked after the first call
		return
	}

	if r.log != nil {
		r.log.pages.Settle()
	}
	for i, cut := range r.PowerCuts {
		r.PowerCuts[i].Disks = r.disksOf(cut)
	}

	r.TornWrites = r.writesTornInBlock()
	if t := r.Transcript; t != nil {
		t.complete(len(t.Events), true)
	}

	for _, opening := range r.History.Boots {
		i := slices.IndexFunc(r.Boots, func(b Boot) bool {
			return b.Process == opening.Host && b.Start.Event <= opening.OpenedAt && (b.End.Event == 0 || opening.OpenedAt <= b.End.Event)
		})
		if i >= 0 && r.Boots[i].OpenedAt == 0 {
			r.Boots[i].OpenedAt = opening.OpenedAt
		}
	}

	r.Steps, r.End = steps, r.now()
	for i := range r.Steps {
		r.Steps[i].To = r.endOf(r.Steps[i])
	}
	r.world = nil // a hunt keeps the records of its failures
}

// disksOf returns what a power cut did to the disks, which the world reports only after its event.
func (r *Record) disksOf(cut PowerCut) []sim.Crash {
	since := r.world.Crashes()[cut.firstDisk:]
	return since[:min(cut.diskCount, len(since))]
}

// writesTornInBlock leaves out the writes that ended between two blocks, which tear no page.
func (r *Record) writesTornInBlock() []sim.TornWrite {
	return slices.DeleteFunc(slices.Clone(r.world.TornWrites()), func(w sim.TornWrite) bool {
		_, isInBlock := w.Page()
		return !isInBlock
	})
}

// tornByKill returns a sentence for each write that the kill of a boot tore, and reports whether one was of a data page.
func (r *Record) tornByKill(b *Boot) (text string, torePage bool) {
	var sentences []string
	for _, w := range r.TornWrites {
		if w.Process != b.Process || w.Boot != b.Number {
			continue
		}

		block, _ := w.Page()
		unit := "block"
		if r.PageAt.HoldsPages(w.File) {
			unit, torePage = "page", true
		}
		sentences = append(sentences, fmt.Sprintf("Its write to %s/%s ends in the middle of %s %d.", w.Disk, r.Evidence.FileName(w.File), unit, block))
	}
	return strings.Join(sentences, " "), torePage
}

// outage is a time during which a process was down, with the boot whose end began it.
type outage struct {
	span
	*Boot
}

// outages returns the times between the end of each boot and the next start of its process, in order.
func (r *Record) outages() (all []outage) {
	restarts := map[string]time.Duration{}
	for i := range slices.Backward(r.Boots) {
		b := &r.Boots[i]
		if b.End.Event != 0 && !b.Returned {
			restart, restarted := restarts[b.Process]
			if !restarted {
				restart = forever
			}
			all = append(all, outage{span{b.End.At, restart}, b})
		}
		restarts[b.Process] = b.Start.At
	}

	slices.SortFunc(all, func(a, b outage) int { return cmp.Compare(a.End.Event, b.End.Event) })
	return all
}
