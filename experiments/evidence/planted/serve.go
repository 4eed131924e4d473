package planted

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"runtime"
	"runtime/metrics"
	"sync/atomic"
	"time"

	"tornpage/checkers"
	"tornpage/engine/invariant"
	"tornpage/experiments"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/harness/shrink"
	"tornpage/faults"
	"tornpage/faults/zoo"
	"tornpage/sim"
)

// Bounds of a run with a planted bug, which may go on for ever or eat memory.
const (
	maxEvents = 3_000_000 // most correct runs have 20,000 to 500,000
	maxMemory = 1 << 30   // bytes of heap
)

// The exit codes of a program that used too much memory, or exceeded order.MaxCPU.
const exitMemory, exitCPU = 3, 4

// order is what a program is asked for: a run, or a search for the smallest plan
// that fails like this one.
type order struct {
	Plan      string        // its text
	Shrink    bool          `json:",omitempty"`
	MaxEvents uint64        `json:",omitempty"` // 0: maxEvents
	MaxCPU    time.Duration `json:",omitempty"` // 0: no limit
	Protocol  bool          `json:",omitempty"` // record the run's messages and syncs
}

// answer is what became of a run.
type answer struct {
	Verdicts []checkers.Verdict `json:",omitempty"` // those that are not green
	Failure  string             `json:",omitempty"` // a panic
	Rule     bool               `json:",omitempty"` // it was the engine, which found a rule of its own broken
	Endless  bool               `json:",omitempty"` // it had maxEvents events
	Events   uint64             `json:",omitempty"`
	Hash     uint64             `json:",omitempty"`
	Small    *zoo.Small         `json:",omitempty"` // the smallest plan, if that was asked for
	Probes   []string           `json:",omitempty"` // that the run reached; see zoo.AddProbes
	CPU      time.Duration      `json:",omitempty"`

	Protocol []sim.ProtocolEvent `json:",omitempty"`
}

// takeProbes returns the probes reached since its last call. An overlay with
// probes replaces it.
var takeProbes = func() []string { return nil }

// Serve is what a program with planted bugs does when it is asked by a hunter:
// it reads plans, runs them, and says what became of each, a line of JSON for
// a line of JSON, until in ends. The bug that is on was decided when the
// program started (zoo.Env).
func Serve(in io.Reader, out io.Writer) error {
	var deadline atomic.Int64 // in CPU time
	go guard(&deadline)
	var checker checkers.Checker
	var reuse sim.Reuse
	defer reuse.Close()
	orders, answers := json.NewDecoder(in), json.NewEncoder(out)
	for {
		var o order
		if err := orders.Decode(&o); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return fmt.Errorf("standard input: %w; it is for tornpage zoo, which starts this command", err)
		}
		p, err := faults.Parse("order", o.Plan)
		if err != nil {
			return err
		}
		begin := cpuTime()
		deadline.Store(int64(begin + cmp.Or(o.MaxCPU, math.MaxInt64/2)))
		if heapBytes() > maxMemory/2 { // garbage of earlier runs must not count against this one
			runtime.GC()
		}
		a, err := carryOut(p, o.Shrink, run.Options{MaxEvents: cmp.Or(o.MaxEvents, maxEvents), Checker: &checker, Reuse: &reuse, RecordProtocol: o.Protocol})
		if err != nil {
			return err
		}
		deadline.Store(0)
		a.Probes, a.CPU = takeProbes(), cpuTime()-begin
		if err := answers.Encode(a); err != nil {
			return err
		}
	}
}

func carryOut(p faults.Plan, small bool, opt run.Options) (answer, error) {
	if !small {
		r, err := experiments.Run(p, opt)
		if err != nil {
			return answer{}, err
		}
		return answerOf(r), nil
	}
	sc, err := experiments.Find(p.Scenario)
	if err != nil {
		return answer{}, err
	}
	r, err := shrink.Shrink(sc.Harness(), p, shrink.Options{})
	if err != nil {
		return answer{}, err
	}
	a := answerOf(r.Traced.Result)
	a.Small = &zoo.Small{Plan: faults.Print(r.Plan), Tries: r.Tries, Clients: r.Last.Clients,
		Operations: r.Last.Operations, Faults: r.Last.Faults, Settings: r.Last.Settings, Events: r.Last.Events}
	for _, w := range r.Without {
		a.Small.Without = append(a.Small.Without, fmt.Sprintf("%s: %v", w.Change, w.Breach))
	}
	return a, nil
}

func answerOf(r *run.Result) answer {
	a := answer{Hash: r.Hash, Events: r.Events, Endless: r.Why == sim.TooMany, Protocol: r.Protocol}
	if r.Failure != nil {
		a.Failure = r.Failure.Error()
		_, a.Rule = r.Failure.Value.(*invariant.Violation)
	}
	for _, v := range r.Verdicts {
		if !v.Green() {
			a.Verdicts = append(a.Verdicts, v)
		}
	}
	return a
}

func heapBytes() uint64 {
	heap := []metrics.Sample{{Name: "/memory/classes/heap/objects:bytes"}}
	metrics.Read(heap)
	return heap[0].Value.Uint64()
}

// guard ends the process when its heap passes a bound, or its CPU time a deadline that is not 0.
func guard(deadline *atomic.Int64) {
	for {
		time.Sleep(200 * time.Millisecond)
		if heap := heapBytes(); heap > maxMemory {
			fmt.Fprintf(os.Stderr, "heap of %d bytes\n", heap)
			os.Exit(exitMemory)
		} else if limit := deadline.Load(); limit > 0 && int64(cpuTime()) > limit {
			os.Exit(exitCPU)
		}
	}
}
