package bundle

import (
	"cmp"
	"encoding/json"
	"fmt"
	"strings"

	"tornpage/checkers"
	"tornpage/experiments/harness/narrative"
	"tornpage/experiments/harness/run"
	"tornpage/faults"
	"tornpage/internal/program"
	"tornpage/internal/shell"
)

// Format is the version of the text that Text writes and Parse reads.
const Format = 1

// Bundle is one run with all that is needed to show, replay and explain it.
type Bundle struct {
	Plan      faults.Plan          // replays it; the comment says what to expect
	First     *faults.Plan         // as it was found; nil if it was never made smaller
	Verdicts  []checkers.Verdict   // of every check, the worst first; never empty
	Story     json.RawMessage      // of package story; nil: none
	Narrative narrative.Statements // what happened in the run; nil in a bundle of an earlier release
	History   *checkers.History
	Course    *Course // nil: a run on real machines
	Log       []string
	Env       Environment
	Edit      string // the file of the planted bug that was on; "": none
}

// Worst is the verdict that the bundle is about.
func (b *Bundle) Worst() checkers.Verdict { return b.Verdicts[0] }

// Real reports whether the run was on real machines, so that it cannot be
// repeated.
func (b *Bundle) Real() bool { return b.Course == nil }

// FileName is a name for the bundle's file: local-register-7.bundle, with the seed
// that was found to fail.
func (b *Bundle) FileName() string {
	real := ""
	if b.Real() {
		real = "-real"
	}
	return fmt.Sprintf("%s-%d%s.bundle", strings.ReplaceAll(b.Plan.Scenario, "/", "-"), b.originalSeed(), real)
}

// originalSeed is the seed that found the failure. A shrunk plan may have another.
func (b *Bundle) originalSeed() uint64 {
	if b.First != nil {
		return run.OriginalSeed(*b.First)
	}
	return run.OriginalSeed(b.Plan)
}

// Expected is what the plan's comment says of the run.
func (b *Bundle) Expected() run.Expected {
	e, _, _ := run.ExpectedOf(b.Plan) // Parse has refused what cannot be read
	return e
}

// Title says in one line what failed: in the story's words if there is one, else
// in the check's.
func (b *Bundle) Title() string {
	v := b.Worst()
	if v.Green() {
		return fmt.Sprintf("%s seed %d: all checks hold", b.Plan.Scenario, b.originalSeed())
	}

	what := v.What
	if s := b.Told(); s != nil && s.Verdict.Check == v.Check {
		what = s.Verdict.What
	}
	if what != "" {
		what = ": " + what
	}
	return fmt.Sprintf("%s seed %d: %s %v%s", b.Plan.Scenario, b.originalSeed(), checkName(v.Check), v.Result, what)
}

// Replay is the command that runs a file with this bundle or its plan again.
// It quotes the file name for the shell.
func (b *Bundle) Replay(file string) string {
	command := cmp.Or(b.Env.Replay, program.Command()+" replay FILE")
	i := strings.LastIndex(command, "FILE") // the name of a test may contain it too
	if i < 0 {
		return command
	}
	return command[:i] + shell.QuoteFile(file) + command[i+len("FILE"):]
}
