package bundle

import (
	"slices"

	"tornpage/checkers"
	"tornpage/experiments"
	"tornpage/experiments/dbrun/runner"
	"tornpage/experiments/harness/bundle"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/shrink"
	"tornpage/experiments/story"
	"tornpage/faults"
)

// "go doc -all tornpage/experiments/harness/bundle" has the fields and methods of these types.
type (
	Course      = bundle.Course      // the running hash after each event
	Split       = bundle.Split       // the first event in which two courses differ
	Environment = bundle.Environment // what a run was built from
)

const (
	Format     = bundle.Format     // the version that Bundle.Text writes and Parse reads
	MaxDigests = bundle.MaxDigests // the most events of which a Course keeps each
	MaxText    = bundle.MaxText    // the most bytes that Parse accepts
)

// Bundle is one run with all that is needed to show, replay and explain it.
type Bundle bundle.Bundle

func (b *Bundle) core() *bundle.Bundle { return (*bundle.Bundle)(b) }

// Worst is the verdict that the bundle is about.
func (b *Bundle) Worst() checkers.Verdict { return b.core().Worst() }

// Real reports whether the run was on real machines, so that it cannot be repeated.
func (b *Bundle) Real() bool { return b.core().Real() }

// FileName is a name for the bundle's file, such as local-register-7.bundle.
func (b *Bundle) FileName() string { return b.core().FileName() }

// Expected is what the plan's comment says of the run.
func (b *Bundle) Expected() experiments.Expected { return experiments.Expected(b.core().Expected()) }

// Title says in one line what failed.
func (b *Bundle) Title() string { return b.core().Title() }

// Replay is the shell command that runs a file with this bundle or its plan again.
func (b *Bundle) Replay(file string) string { return b.core().Replay(file) }

// Text is the bundle's file.
func (b *Bundle) Text() []byte { return b.core().Text() }

// Key is the first key that the failure names.
func (b *Bundle) Key() (key int64, named bool) { return b.core().Key() }

// Tell puts the story of the plan's run into the bundle. A run that passes has none, which is no error.
func (b *Bundle) Tell(sc experiments.Scenario, more story.More) error {
	return b.core().Tell(runner.Core(sc), more)
}

// Told is the story; nil if there is none that this version can read.
func (b *Bundle) Told() *story.Story { return b.core().Told() }

// Page is Told, ready for its HTML. replay is the command that runs it again.
func (b *Bundle) Page(replay string) *story.Story { return b.core().Page(replay) }

// Parse reads a bundle; file names it in errors.
func Parse(file string, text []byte) (*Bundle, error) {
	b, err := bundle.Parse(file, text)
	return (*Bundle)(b), err
}

// Is reports whether text holds a bundle, judging by its header line.
func Is(text []byte) bool { return bundle.Is(text) }

// Input is a file that a user supplied: a bundle, or a plan alone.
type Input struct {
	Plan   faults.Plan
	Bundle *Bundle // nil for a plan

	source bundle.Input
}

// ReadInput parses a bundle or a plan; file names it in errors. If the scenario
// is built in, names may be in any letter case and settings may use PostgreSQL's
// names and units: Plan has the canonical spelling.
func ReadInput(file string, data []byte) (*Input, error) {
	in, err := bundle.ReadInput(file, data, runner.DefaultCatalog().Normalize)
	if err != nil {
		return nil, err
	}
	return &Input{in.Plan, (*Bundle)(in.Bundle), *in}, nil
}

// Locate adds the file name to an error about the plan, and the line if it concerns one setting or step.
func (in *Input) Locate(err error) error { return in.source.Locate(err) }

// Here returns the environment of this program.
func Here() Environment { return bundle.Here() }

// Recorder watches one run for its bundle.
type Recorder bundle.Recorder

// NewRecorder returns a Recorder, and opt with it listening.
func NewRecorder(opt experiments.Options) (*Recorder, experiments.Options) {
	r, listening := bundle.NewRecorder(run.Options{Trace: opt.Trace, Log: opt.Log})
	opt.Trace, opt.Log = listening.Trace, listening.Log
	return (*Recorder)(r), opt
}

// Course is the run's, once it has ended.
func (r *Recorder) Course() *Course { return (*bundle.Recorder)(r).Course() }

// Bundle makes the bundle of the run. First, Story and Edit are the caller's to add.
func (r *Recorder) Bundle(m *experiments.Measured) *Bundle {
	return (*Bundle)((*bundle.Recorder)(r).Bundle(runner.TracedOf(m)))
}

// Record runs a plan once and returns its bundle, also if every check holds.
func Record(sc experiments.Scenario, p faults.Plan) (*Bundle, *experiments.Measured, error) {
	b, traced, err := bundle.Record(runner.Core(sc), p)
	return (*Bundle)(b), runner.MeasuredOf(traced), err
}

// OfDeployed returns the bundle of a run on real machines.
func OfDeployed(d *experiments.Deployed) *Bundle {
	verdicts := slices.Clone(d.Verdicts)
	if d.Failure != "" {
		verdicts = append(verdicts, checkers.Verdict{Check: "panic", Result: checkers.Broken, What: d.Failure})
	}
	m := &experiments.Measured{Result: &experiments.Result{Plan: d.Plan, Verdicts: verdicts, History: d.History}}
	return (*Bundle)(bundle.OfRealRun(runner.TracedOf(m), d.Tails, d.Log))
}

// Smallest shrinks a failing plan and returns the bundle of the result, with its report.
func Smallest(sc experiments.Scenario, p faults.Plan, opt shrink.Options) (*Bundle, *experiments.Measured, error) {
	r, err := shrink.Shrink(sc, p, opt)
	if err != nil {
		return nil, nil, err
	}
	b, traced, err := bundle.OfShrunk(runner.Core(sc), p, r.Plan, Found(r))
	return (*Bundle)(b), runner.MeasuredOf(traced), err
}

// Found returns what shrinking adds to a failure report.
func Found(r *shrink.Result) story.More {
	return story.More{First: story.Size(r.First), Last: story.Size(r.Last), Without: r.Without, Neighbour: r.Neighbour, Chance: r.Chance}
}
