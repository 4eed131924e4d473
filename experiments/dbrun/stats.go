package dbrun

import (
	"reflect"

	"tornpage/checkers"
	"tornpage/engine/compute"
	"tornpage/engine/local"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/scenario"
)

// Stats are the database's own figures of a run.
type Stats struct {
	Compute   compute.Stats // of the writer, over all its boots
	Loading   compute.Stats `json:"-"` // the part of Compute before the clients' first operation
	Local     local.Stats
	Load      *Load              // with Options.Load
	Rollbacks checkers.Rollbacks // what restarts lost within the design's promise
}

// Counters implements run.Stats.
func (s *Stats) Counters() [5]uint64 {
	return [5]uint64{s.Compute.Committed, s.Compute.Records, s.Compute.LogBytes, s.Compute.Images, s.Local.Checkpoints}
}

func (x *Run) addStats(r *run.Result) {
	x.collect()
	s := x.total
	s.Rollbacks = x.Recorder.Rollbacks
	if x.Env.Mode == scenario.Checked { // the other losses are violations there, and a measured run only counts them
		s.Rollbacks = x.allowedRollbacks()
	}
	if x.sampler != nil {
		s.Load = x.sampler.End()
	}
	if l, ok := x.Driver.(interface{ Ledger() *checkers.Ledger }); ok {
		r.Ledger = l.Ledger()
	}
	r.Stats = &s
}

// noteLoading keeps the writer's counters so far.
func (x *Run) noteLoading() {
	x.total.Loading = x.total.Compute
	if x.Engine != nil {
		addFields(reflect.ValueOf(&x.total.Loading).Elem(), reflect.ValueOf(x.Engine.Stats()))
	}
}

// collect adds the counters of the writer's last boot: when the next one begins,
// however that one ended, and at the end of the run.
func (x *Run) collect() {
	if x.Engine == nil {
		return
	}
	addFields(reflect.ValueOf(&x.total.Compute).Elem(), reflect.ValueOf(x.Engine.Stats()))
	if x.Storage != nil {
		addFields(reflect.ValueOf(&x.total.Local).Elem(), reflect.ValueOf(x.Storage.Stats()))
	}
	x.Engine, x.Storage = nil, nil
}

// addFields adds counters field by field.
func addFields(to, s reflect.Value) {
	for i := range to.NumField() {
		switch f := to.Field(i); f.Kind() {
		case reflect.Uint64:
			f.SetUint(f.Uint() + s.Field(i).Uint())
		case reflect.Struct:
			addFields(f, s.Field(i))
		}
	}
}
