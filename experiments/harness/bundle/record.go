package bundle

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"tornpage/experiments/harness/run"
	"tornpage/faults"
	"tornpage/sim"
	"tornpage/sim/trace"
)

// How much of a log is kept.
const (
	logLines = 200
	logWidth = 400 // bytes
)

// Recorder watches one run for its bundle.
type Recorder struct {
	course Course
	log    []string
}

// NewRecorder gives a Recorder, and opt with it listening.
func NewRecorder(opt run.Options) (*Recorder, run.Options) {
	r := &Recorder{course: Course{Every: 1}}
	also, alsoLog := opt.Trace, opt.Log
	opt.Trace = func(w *sim.World, e *trace.Event) {
		r.course.see(w, e)
		if also != nil {
			also(w, e)
		}
	}
	opt.Log = func(at time.Duration, process, line string) {
		if len(r.log) == 2*logLines {
			r.log = append(r.log[:0], r.log[logLines:]...)
		}
		r.log = append(r.log, fmt.Sprintf("%v %s %s", at, process, line))
		if alsoLog != nil {
			alsoLog(at, process, line)
		}
	}
	return r, opt
}

// Course is the run's, once it has ended.
func (r *Recorder) Course() *Course { return &r.course }

// Bundle makes the bundle of the run. First, Story and Edit are the caller's to
// add.
func (r *Recorder) Bundle(m *run.Traced) *Bundle {
	return &Bundle{
		Plan: m.Expecting(), Verdicts: m.Checks(), Narrative: m.Statements(), History: m.History, Course: &r.course,
		Log: tidy(r.log, logLines), Env: Here(),
	}
}

// Record runs a plan of a scenario once and gives its bundle beside what was
// measured, also if every check holds.
func Record(sc run.Scenario, p faults.Plan) (*Bundle, *run.Traced, error) {
	r, opt := NewRecorder(run.Options{})
	m, err := sc.Trace(p, opt)
	if err != nil {
		return nil, nil, err
	}
	return r.Bundle(m), m, nil
}

// OfRealRun makes the bundle of a run on real machines, from the end of each process's log and that of their parent.
func OfRealRun(m *run.Traced, tails map[string]string, log []string) *Bundle {
	b := &Bundle{Plan: m.Expecting(), Verdicts: m.Checks(), History: m.History, Env: Here()}
	b.Plan.Comment = slices.DeleteFunc(b.Plan.Comment, func(c string) bool { return strings.HasPrefix(c, "hash: ") })
	for _, name := range slices.Sorted(maps.Keys(tails)) {
		for line := range strings.Lines(tails[name]) {
			b.Log = append(b.Log, name+" "+folders.ReplaceAllString(line, "$1"))
		}
	}
	b.Log = tidy(append(b.Log, log...), logLines)
	return b
}

// folders are those of source files in the stack of a panic.
var folders = regexp.MustCompile(`/\S*/(\S+\.go:[0-9]+)`)
