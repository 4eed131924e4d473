package shrink

import (
	"slices"

	"tornpage/experiments/harness/run"
	"tornpage/experiments/harness/setting"
	"tornpage/faults"
)

// Size is how much there is to understand in a plan.
type Size struct {
	Clients    int    // that do anything
	Operations int    // that they do, those after the faults included
	Faults     int    // steps, without the one that ends all faults
	Settings   int    // beyond those that say which operations there are
	Events     uint64 // of the run
}

// weight orders plans by how much there is to understand.
func (z Size) weight() int { return 4*z.Faults + 2*z.Operations + z.Clients + z.Settings }

// exceeds reports whether a plan is larger than another. A further fault is worth it only in place of several operations.
func (z Size) exceeds(o Size) bool {
	return z.Operations > o.Operations || z.Faults > o.Faults && z.weight() >= o.weight()
}

func (s *search) size() Size { return s.sizeOf(s.plan) }

// sizeOf returns the size of a plan. Where that leaves its load open, it takes that of the smallest plan's run.
func (s *search) sizeOf(p faults.Plan) Size {
	z, explicit := Size{Events: s.best.Events}, p
	explicit.Params = faults.WithValues(s.best.ExplicitLoad, p.Params...)
	l := loadOf(explicit)
	busy := map[int]bool{}
	for _, o := range l.ops {
		busy[o.client] = true
	}
	z.Clients, z.Operations = len(busy), len(l.ops)+l.clients*l.after
	if l.after > 0 {
		z.Clients = l.clients
	}
	for _, kv := range slices.Concat(p.Params, p.Config) {
		if !slices.Contains(run.Sizing, kv.Key) {
			z.Settings++
		}
	}
	for _, step := range p.Steps {
		if _, quiet := step.Action.(faults.Quiet); !quiet {
			z.Faults++
		}
	}
	return z
}

// op is an operation of a client, which counts them from 0.
type op struct{ client, index int }

// load is what clients do in a plan.
type load struct {
	clients, each int // each: operations of a client, those left out included
	after         int
	keys          int64
	ops           []op // that are done, in about the order of time
}

// loadOf reads it from the scenario line of a valid plan.
func loadOf(p faults.Plan) (l load) {
	set := setting.ReadClients(setting.NewValues(p, nil))
	l.clients, l.after, l.keys = set.Clients, set.After, set.Keys
	l.each = (set.Ops + set.Clients - 1) / set.Clients
	for i := range l.each {
		for c := 1; c <= l.clients; c++ {
			if set.Only.Has(c, i) {
				l.ops = append(l.ops, op{c, i})
			}
		}
	}
	return l
}
