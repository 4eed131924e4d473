package driver

import (
	"cmp"
	"errors"
	"slices"
	"strconv"
	"time"

	"tornpage/experiments/harness/run"
	"tornpage/experiments/harness/search"
	"tornpage/faults"
)

// Script is a fault schedule written by hand. kvtest.Script has its fields, and the methods that users call.
type Script scriptFields

// AnyScript is satisfied by kvtest.Script. Package plaingo cannot name that type without linking the database.
type AnyScript interface{ ~scriptFields }

type scriptFields = struct {
	trigger  faults.Trigger
	steps    []faults.Step
	settings []faults.KV
	err      error
}

// When sets the trigger of the next actions.
func (s Script) When(t faults.Trigger) Script {
	s.trigger = t
	return s
}

// Occurrence changes the preceding AtMark to the n-th time, counted over all boots.
func (s Script) Occurrence(n int) Script {
	if s.trigger.Kind != faults.AfterMark || n < 1 {
		s.err = cmp.Or(s.err, errors.New("Script.Occurrence must follow AtMark, and counts from 1"))
	}
	s.trigger.Count = uint64(n)
	return s
}

// Wait makes the next actions happen d later than the preceding ones.
func (s Script) Wait(d time.Duration) Script {
	if s.trigger.Kind == faults.AtTime {
		s.trigger.Time += d
	} else {
		s.trigger.Delay += d
	}
	return s
}

// Do adds any action of package faults.
func (s Script) Do(a faults.Action) Script {
	s.steps = append(slices.Clip(s.steps), faults.Step{Trigger: s.trigger, Action: a})
	return s
}

// For undoes the preceding action after d. Otherwise it lasts until Heal.
func (s Script) For(d time.Duration) Script {
	if len(s.steps) == 0 {
		s.err = cmp.Or(s.err, errors.New("Script.For must follow an action"))
		return s
	}
	s.steps = slices.Clone(s.steps)
	s.steps[len(s.steps)-1].For = d
	return s
}

// Set fixes a setting that seeds would vary, such as clients or one of Scenario.Settings.
func (s Script) Set(key, value string) Script {
	s.settings = faults.WithValues(s.settings, faults.KV{Key: key, Value: value})
	return s
}

// ScriptPlan returns the plan that RunScript runs for a seed.
func (d *Driver) ScriptPlan(s Script, seed uint64) faults.Plan {
	d.t.Helper()
	p, err := s.plan(d.sc, d.adapt(search.Swarm{}).Plan(d.sc, seed))
	if err != nil {
		d.t.Fatalf("simtest: the script cannot run: %v", err)
	}
	return p
}

// scriptOps is how many operations each client spreads over a script.
const scriptOps = 100

// plan has the sizes of a generated plan, the script's steps, and a workload that lasts as long as they do.
func (s Script) plan(sc run.Scenario, generated faults.Plan) (p faults.Plan, err error) {
	p = generated
	p.Steps = slices.Clone(s.steps)
	var latest, longestDelay time.Duration
	for i, step := range p.Steps {
		if off, ok := step.Action.(faults.PowerOff); ok {
			p.Steps[i].Action = faults.PowerOff{Machine: cmp.Or(sc.Space.MachineOf[off.Machine], off.Machine)}
		}
		latest, longestDelay = max(latest, step.Trigger.Time), max(longestDelay, step.Trigger.Delay+step.For)
	}
	end, ok := p.QuietAt()
	if !ok {
		end = latest + longestDelay + time.Second
		p.Steps = append(p.Steps, faults.Step{Trigger: faults.At(end), Action: faults.Quiet{}})
	}
	clients := faults.NewValues("", faults.WithValues(p.Params, s.settings...)).Int("clients", 4, 1, 1<<20)
	p.Params = faults.WithValues(p.Params, faults.KV{Key: "ops", Value: strconv.FormatInt(scriptOps*clients, 10)},
		faults.KV{Key: "think", Value: faults.FormatDuration(5 * end / scriptOps)}) // the mean pause is a quarter of it
	err = s.err
	for _, kv := range s.settings {
		if err == nil {
			p, err = sc.Set(p, kv.Key, kv.Value)
		}
	}
	return p, err
}

// RunScript is Run with the faults of a script. Seeds still vary the operations, the
// schedule and the sectors that survive. It also fails if a step never takes effect.
func (d *Driver) RunScript(script Script) {
	d.t.Helper()
	if err := d.sc.CheckPlan(d.ScriptPlan(script, 1)); err != nil {
		d.t.Fatalf("simtest: the script cannot run: %v", err)
	}
	d.prepare()
	d.useSteps(d.adapt(search.Swarm{}), func(generated faults.Plan) faults.Plan {
		p, _ := script.plan(d.sc, generated) // errors do not depend on the seed
		return p
	})
	if d.replayPlans() {
		d.seeds()
	}
}
