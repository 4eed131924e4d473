package inspect

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"tornpage/experiments/harness/run"
	"tornpage/experiments/harness/setting"
	"tornpage/experiments/replay/moment"
	"tornpage/faults"
	"tornpage/internal/outfile"
	"tornpage/internal/shell"
)

// inject adds a step to the plan. Unless the step has a trigger of its own, it acts just after the present instant.
func (v *View) inject(ctx context.Context, here uint64, step string) (uint64, error) {
	if step == "" {
		return here, errors.New("inject: expected a step, such as: inject for 50ms power-off db-m")
	}

	base, hasTrigger := v.Run.Without(v.Run.Plan), strings.HasPrefix(step, "at ") || strings.HasPrefix(step, "after ")
	line := step
	if !hasTrigger {
		line = fmt.Sprintf("at %dns %s", v.Events[here-1].At+1, step)
	}
	p, err := run.AddSteps(base, line)
	if err != nil {
		return here, fmt.Errorf("inject: %w", err)
	}

	// Clients begin their last operations when the faults end, so a step that postpones that end can change
	// the past. A step at an event fixes no end, and leaves it to the horizon.
	plans := []faults.Plan{p}
	if end, isFixed := base.QuietAt(); isFixed && !hasTrigger {
		base.Params = faults.WithValues(base.Params, faults.KV{Key: "horizon", Value: faults.FormatDuration(end)})
		if p, err := run.AddSteps(base, fmt.Sprintf("after event %d %s", here, step)); err == nil {
			plans = append(plans, p)
		}
	}
	return v.rerun(ctx, here, plans...)
}

// drop removes the step with a number, or the only one that contains a text.
func (v *View) drop(ctx context.Context, here uint64, which string) (uint64, error) {
	_, err := strconv.Atoi(which)
	isNumber := err == nil

	var matches []int
	for i, step := range v.Run.Plan.Steps {
		if strconv.Itoa(i+1) == which || !isNumber && which != "" && strings.Contains(StepLine(step), which) {
			matches = append(matches, i+1)
		}
	}
	if len(matches) != 1 {
		return here, fmt.Errorf(`drop %q: %d steps match; "plan" lists them with their numbers`, which, len(matches))
	}
	return v.rerun(ctx, here, v.Run.Without(v.Run.Plan, matches[0]))
}

// set changes settings, each given as KEY=VALUE.
func (v *View) set(ctx context.Context, here uint64, settings []string) (uint64, error) {
	if len(settings) == 0 {
		return here, errors.New("set: expected KEY=VALUE, such as: set checksums=on")
	}

	p := v.Run.Without(v.Run.Plan)
	for _, text := range settings {
		key, value, ok := strings.Cut(text, "=")
		if !ok {
			return here, fmt.Errorf("set %s: expected KEY=VALUE, without spaces", text)
		}

		var err error
		if p, err = v.Scenario.Set(p, key, value); err != nil {
			return here, fmt.Errorf("set %s: %w", text, err)
		}
	}
	return v.rerun(ctx, here, run.DropAbsentClient(p))
}

// rerun replaces the run with that of the changed plan which keeps most of the past, and prints its verdict.
// It returns the event to go on from, which is an earlier one if the change has affected the past.
func (v *View) rerun(ctx context.Context, here uint64, plans ...faults.Plan) (uint64, error) {
	var changed *moment.Replay
	shared := uint64(0)
	for _, p := range plans {
		next, err := v.record(ctx, p)
		if err != nil {
			return here, err
		}
		if same := v.sharedEvents(next, here); changed == nil || same > shared {
			changed, shared = next, same
		}
		if shared == here {
			break
		}
	}

	v.Replay = changed
	v.PrintVerdict(v.Run)

	if shared < here {
		fmt.Fprintf(v.Err, "%s the changed plan's run differs from event %d on, so the shell goes back there\n", v.Paint(yellow, "warning:"), shared+1)
	}
	return max(shared, 1), nil
}

// record runs a changed plan.
func (v *View) record(ctx context.Context, p faults.Plan) (*moment.Replay, error) {
	if err := v.Scenario.CheckPlan(p); err != nil {
		return nil, err
	}
	changed, err := moment.Record(ctx, v.Scenario, p)
	if err == nil && isRelaxed(changed.Run) && !isRelaxed(v.Run) { // a longer plan must keep its servers
		p.Params = faults.WithValues(p.Params, faults.KV{Key: setting.StressKey, Value: "on"})
		return moment.Record(ctx, v.Scenario, p)
	}
	return changed, err
}

// sharedEvents counts the events up to here that another run has too.
func (v *View) sharedEvents(other *moment.Replay, here uint64) (shared uint64) {
	// Sentences may differ where events do not: they have the numbers of steps, and say which messages never arrive.
	for _, e := range other.Events[:min(here, other.Run.Events)] {
		if old := v.Events[shared]; e.At != old.At || e.Kind != old.Kind || e.Process != old.Process || e.Peer != old.Peer {
			break
		}
		shared++
	}
	return shared
}

// isRelaxed reports whether a run has the setting stress=off, because its plan says or implies so.
func isRelaxed(m *run.Traced) bool {
	return slices.Contains(m.ExplicitLoad, faults.KV{Key: setting.StressKey, Value: "off"})
}

// save writes the plan, with the result that replay then expects.
func (v *View) save(file string) error {
	if file == "" {
		return errors.New("save: expected the name of a file")
	}
	if err := outfile.WriteBytes(file, []byte(faults.Print(v.Run.Expecting()))); err != nil {
		return err
	}
	v.SavedAs = file
	fmt.Fprintln(v.Out, "saved", shell.QuoteFile(file))
	return nil
}

// StepLine returns a step without its comment.
func StepLine(s faults.Step) string {
	s.Comment = nil
	return strings.Join(strings.Fields(s.String()), " ")
}
