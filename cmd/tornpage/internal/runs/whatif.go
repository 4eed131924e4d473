package runs

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"tornpage/cmd/tornpage/internal/app"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/harness/setting"
	"tornpage/experiments/replay/moment"
	"tornpage/faults"
	"tornpage/internal/outfile"
)

// inject adds a step to the plan. Unless the step has a trigger of its own, it acts just after the present instant.
func (v *view) inject(ctx context.Context, here uint64, step string) (uint64, error) {
	if step == "" {
		return here, errors.New("inject: expected a step, such as: inject for 50ms power-off db-m")
	} else if !strings.HasPrefix(step, "at ") && !strings.HasPrefix(step, "after ") {
		step = fmt.Sprintf("at %dns %s", v.Events[here-1].At+1, step)
	}

	p, err := run.AddSteps(v.Run.Without(v.Run.Plan), step)
	if err != nil {
		return here, fmt.Errorf("inject: %w", err)
	}
	return v.rerun(ctx, here, p)
}

// drop removes the step with a number, or the only one that contains a text.
func (v *view) drop(ctx context.Context, here uint64, which string) (uint64, error) {
	_, err := strconv.Atoi(which)
	isNumber := err == nil

	var matches []int
	for i, step := range v.Run.Plan.Steps {
		if strconv.Itoa(i+1) == which || !isNumber && which != "" && strings.Contains(stepLine(step), which) {
			matches = append(matches, i+1)
		}
	}
	if len(matches) != 1 {
		return here, fmt.Errorf(`drop %q: %d steps match; "plan" lists them with their numbers`, which, len(matches))
	}
	return v.rerun(ctx, here, v.Run.Without(v.Run.Plan, matches[0]))
}

// rerun replaces the run with that of a changed plan, and prints its verdict. It returns
// the event to go on from, which is an earlier one if the change has affected the past.
func (v *view) rerun(ctx context.Context, here uint64, p faults.Plan) (uint64, error) {
	if err := v.sc.CheckPlan(p); err != nil {
		return here, err
	}
	changed, err := moment.Record(ctx, v.sc, p)
	if err == nil && isRelaxed(changed.Run) && !isRelaxed(v.Run) { // a longer plan must keep its servers
		p.Params = faults.WithValues(p.Params, faults.KV{Key: setting.StressKey, Value: "on"})
		changed, err = moment.Record(ctx, v.sc, p)
	}
	if err != nil {
		return here, err
	}

	// Sentences may differ where events do not: they have the numbers of steps, and say which messages never arrive.
	shared := uint64(0)
	for _, e := range changed.Events[:min(here, changed.Run.Events)] {
		if old := v.Events[shared]; e.At != old.At || e.Kind != old.Kind || e.Process != old.Process || e.Peer != old.Peer {
			break
		}
		shared++
	}

	v.Replay = changed
	fmt.Fprintln(v.a.Out, headline(v.a, v.Run))
	if err := printRun(v.a, simulation{m: v.Run, story: tell(ctx, v.a, v.sc, v.Run, nil)}, "", &watchFlags{}); err != nil {
		return here, err
	}

	if shared < here {
		v.a.Warn("the changed plan's run differs from event %d on, so the shell goes back there", shared+1)
	}
	return max(shared, 1), nil
}

// isRelaxed reports whether a run has the setting stress=off, because its plan says or implies so.
func isRelaxed(m *run.Traced) bool {
	return slices.Contains(m.ExplicitLoad, faults.KV{Key: setting.StressKey, Value: "off"})
}

// save writes the plan, with the result that replay then expects.
func (v *view) save(file string) error {
	if file == "" {
		return errors.New("save: expected the name of a file")
	}
	if err := outfile.WriteBytes(file, []byte(faults.Print(v.Run.Expecting()))); err != nil {
		return err
	}
	v.g = &given{file: file}
	fmt.Fprintln(v.a.Out, "saved", app.QuoteFile(file))
	return nil
}
