package story

import (
	"maps"
	"slices"

	"tornpage/faults"
)

func sortedKeys[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }

// settings are those of the plan, and whether they change anything.
func (w *watch) settings() (all []Setting) {
	add := func(line string, kvs []faults.KV, without func(i int) faults.Plan) {
		for i, kv := range kvs {
			isDefault := w.sc.SameSettings != nil && w.sc.SameSettings(w.plan, without(i))
			all = append(all, Setting{Line: line, Key: kv.Key, Value: kv.Value, Changed: !isDefault})
		}
	}
	add("scenario", w.plan.Params, func(i int) faults.Plan {
		p := w.plan
		p.Params = slices.Delete(slices.Clone(p.Params), i, i+1)
		return p
	})
	add("config", w.plan.Config, func(i int) faults.Plan {
		p := w.plan
		p.Config = slices.Delete(slices.Clone(p.Config), i, i+1)
		return p
	})
	return all
}

func (w *watch) marks() (all []Mark) {
	for _, name := range sortedKeys(w.run.Marks) {
		all = append(all, Mark{name, w.run.Marks[name]})
	}
	return all
}

// size counts what the plan and its run have.
func (w *watch) size() Size {
	n := Size{Operations: 0, Faults: 0, Settings: len(w.plan.Params) + len(w.plan.Config), Events: w.run.Events}
	for _, s := range w.plan.Steps {
		if _, isDelay := s.Action.(faults.StatementDelay); isDelay || len(s.Action.Kinds()) > 0 {
			n.Faults++
		}
	}
	clients := map[int]bool{}
	for i := range w.run.History.Ops {
		if o := &w.run.History.Ops[i]; o.Worker > 0 {
			clients[o.Worker] = true
			n.Operations++
		}
	}
	n.Clients = len(clients)
	return n
}
