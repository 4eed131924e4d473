package suite

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"tornpage/checkers"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/labs/kit"
	"tornpage/faults"
)

// failurePlan is the run that students diagnose in the first lab. The expected
// answers are computed from it, so they are not in this package.
const failurePlan = `tornpage plan 1
scenario local/register clients=1 ops=40 keys=48 group=1 writes=100 think=30ms
seed 2
at 40ms for 5ms     kill db
at 60ms for 50ms    disk db-m/wal slow=10x
at 130ms for 35ms   disk db-m/wal lost-sync
at 140ms for 5ms    pause db
at 160ms for 10ms   power-off db-m
at 300ms            quiet
`

const shrunkFaults, shrunkOperations = 2, 5

func runPlan(text string) (*run.Traced, error) {
	plan, err := faults.Parse("plan", text)
	if err != nil {
		return nil, err
	}
	sc, err := scenarios().Find("local/register")
	if err != nil {
		return nil, err
	}
	return Measure(sc, plan, run.Options{})
}

func checkName(a kit.Answers, failure *run.Traced) error {
	if !strings.EqualFold(strings.TrimSpace(a.Check), failure.Worst().Check) {
		return fmt.Errorf("%q is not the first check that failure.plan fails", a.Check)
	}
	return nil
}

func checkKey(a kit.Answers, failure *run.Traced) error {
	for _, op := range failure.History.Ops {
		if op.Writes() && slices.Contains(failure.Worst().Ops, op.ID) && slices.Contains(op.Keys, int64(a.Key)) {
			return nil
		}
	}
	return fmt.Errorf("key %d is not written by the commit that the failure names", a.Key)
}

func checkSteps(a kit.Answers, failure *run.Traced) error {
	var needed []int
	for i := range len(failure.Plan.Steps) - 1 { // the last is "quiet"
		m, err := runPlan(faults.Print(failure.Plan.Removed(i)))
		if err != nil {
			return err
		}
		if m.Worst().Green() {
			needed = append(needed, i+1)
		}
	}
	if !slices.Equal(slices.Sorted(slices.Values(a.Steps)), needed) {
		return fmt.Errorf("%v is not the list of steps that the failure needs", a.Steps)
	}
	return nil
}

func checkShrunkPlan(a kit.Answers, failure *run.Traced) error {
	if strings.TrimSpace(a.ShrunkPlan) == "" {
		return errors.New("the shrunk plan is empty")
	}
	m, err := runPlan(a.ShrunkPlan)
	if err != nil {
		return err
	}
	if m.Worst().Result != checkers.Broken || m.Worst().Check != failure.Worst().Check {
		return errors.New("the shrunk plan does not fail the same check as failure.plan")
	}
	steps, operations := 0, 0
	for _, step := range m.Plan.Steps {
		if len(step.Action.Kinds()) > 0 {
			steps++
		}
	}
	for _, op := range m.History.Ops {
		if op.Worker > 0 { // not the final audit
			operations++
		}
	}
	if steps > shrunkFaults || operations > shrunkOperations {
		return fmt.Errorf("the shrunk plan has %d faults and %d operations; the limits are %d and %d",
			steps, operations, shrunkFaults, shrunkOperations)
	}
	return nil
}

func (p Part) checkAnswer(answers kit.Answers) (Outcome, error) {
	failure, err := runPlan(failurePlan)
	if err != nil {
		return Outcome{}, err
	}
	if err := p.answer(answers, failure); err != nil {
		return Outcome{Message: err.Error()}, nil
	}
	return Outcome{Passed: true, Message: "correct"}, nil
}
