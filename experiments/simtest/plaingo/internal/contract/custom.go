package contract

import (
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"path"
	"runtime"
	"slices"
	"strings"

	"github.com/anishathalye/porcupine"

	"tornpage/checkers"
	"tornpage/engine/host"
	"tornpage/experiments/harness/userrun"
	"tornpage/experiments/simtest/plaingo/internal/call"
)

const customCheck = "custom"

// Custom is a plaingo.Custom.
type Custom[In, Out any] struct {
	Name     string
	Generate func(*rand.Rand) In
	Final    []In
	Model    porcupine.Model
	Judge    func([]Operation[In, Out]) error
}

// Operation is a plaingo.Operation.
type Operation[In, Out any] struct {
	Client       int
	Input        In
	Output       Out
	Err          error
	Call, Return int64
	Final        bool
}

// Methods implements Contract.
func (x Custom[In, Out]) Methods() []string { return []string{call.Custom(x.Name)} }

// Limit implements Limiter. The search for an order that a Model allows takes time
// exponential in the number of clients, and would end undecided.
func (x Custom[In, Out]) Limit(clients, ops int) (int, int) {
	if x.Model.Init == nil {
		return clients, ops
	}
	return min(clients, 6), min(ops, 150)
}

// Step implements Contract.
func (x Custom[In, Out]) Step(c *Client, r *host.Rand) error {
	o := x.do(c, x.Generate(rand.New(r)))
	if o.unknown() && x.Model.Init != nil { // each unknown outcome can double porcupine's work
		c.Machine.Sleep(c.RecoveryTime / 10)
	}
	return o.Err
}

func (x Custom[In, Out]) do(c *Client, input In) *Op {
	data, err := json.Marshal(input)
	if err != nil {
		panic(fmt.Sprintf("cannot send an operation of %s to a client: %v", call.Custom(x.Name), err))
	}
	return c.call(call.Custom(x.Name), call.Message{Data: data})
}

// Audit implements Contract.
func (x Custom[In, Out]) Audit(c *Client) {
	for _, input := range x.Final {
		c.persist(func() error { return x.do(c, input).Err })
	}
}

// customProbes is how many operations a probe draws, because it cannot tell their kinds apart.
const customProbes = 6

// The user's Check may expect that the final operations are the last.
func (Custom[In, Out]) probesBeforeReading() {}

// Probe implements Contract.
func (x Custom[In, Out]) Probe(c *Client, r *host.Rand) {
	if c.skipsUserProbe(r) {
		return
	}
	for range customProbes {
		input := x.Generate(rand.New(r))
		c.require(call.Custom(x.Name), func() error {
			o := x.do(c, input)
			if o.unknown() { // each unknown outcome can double porcupine's work
				c.Machine.Sleep(c.RecoveryTime / 20)
			}
			return unlessAborted(o.Err)
		})
	}
}

// skipsUserProbe leaves out half of the probes after the final crash, whose writes could hide a loss from the final reads.
func (c *Client) skipsUserProbe(r *host.Rand) bool { return c.auditing && r.Chance(1, 2) }

// unlessAborted counts an abort as an answer. An operation of the user may be right to fail in some states.
func unlessAborted(err error) error {
	if err == nil || errors.Is(err, userrun.ErrAborted) {
		return nil
	}
	return fmt.Errorf("%w (if the server is right to reject this operation, wrap plaingo.ErrAborted)", err)
}

// Check implements Contract.
func (x Custom[In, Out]) Check(run *Run) (verdicts []checkers.Verdict) {
	defer func() {
		if value := recover(); value != nil {
			verdicts = append(verdicts, describePanic(customCheck, "Partition or Check of "+x.Name, value))
		}
	}()

	var history []Operation[In, Out]
	model := linearization{name: x.Name, model: x.Model}
	ops := run.opsOf(x.Methods()...)
	for _, o := range ops {
		typed := Operation[In, Out]{Client: o.Client, Err: o.Err, Call: o.Call, Return: o.Return, Final: o.Final}
		err := json.Unmarshal(o.In.Data, &typed.Input)
		if o.committed() {
			err = errors.Join(err, json.Unmarshal(o.Out.Data, &typed.Output))
		}
		if err != nil {
			return []checkers.Verdict{{Check: customCheck, What: fmt.Sprintf("an operation of %s does not survive JSON: %v", x.Name, err)}}
		}
		operation := porcupine.Operation{Input: typed.Input, Call: o.Call, Return: o.Return, Metadata: o}
		switch {
		case o.committed():
			operation.Output = typed.Output
			model.ops = append(model.ops, operation)
		case o.unknown():
			model.ops = append(model.ops, operation)
		default:
			typed.Err = fmt.Errorf("%w: %v", call.ErrAborted, o.Err)
		}
		history = append(history, typed)
	}
	if x.Model.Init != nil {
		verdicts = append(verdicts, model.check(run).WithCount(countCommitted(ops), "operation"))
	}
	if x.Judge != nil && run.Audited { // Judge may rely on the final operations
		v := holds(customCheck)
		if err := x.Judge(withFinalLast(history)); err != nil {
			v = broken(customCheck, nil, "%s: %v", x.Name, err)
		}
		verdicts = append(verdicts, v)
	}
	return verdicts
}

// describePanic returns the verdict of a check in which a function of the user has panicked. It is undecided,
// because the servers may be right. Only the deferred function that has recovered the value can call it.
func describePanic(check, function string, value any) checkers.Verdict {
	v := checkers.Verdict{Check: check, Result: checkers.Undecided, What: fmt.Sprintf("%s panicked: %v", function, value)}

	// Above the panicking function are the frames of runtime, of the deferred function and of this one.
	for skip := 2; ; skip++ {
		pc, file, line, ok := runtime.Caller(skip)
		if !ok {
			return v
		}
		if name := runtime.FuncForPC(pc).Name(); !strings.HasPrefix(name, "runtime.") {
			v.Details = []string{fmt.Sprintf("in %s at %s:%d", name, path.Base(file), line)}
			return v
		}
	}
}

var errOverlapsFinal = errors.New("the operation ended after the final operations had begun")

// withFinalLast returns a history whose final operations follow every acknowledged one, as a user's
// Check expects. Only a stalled run, which fails anyway, has clients that work during the audit. The final
// reads may or may not see their writes, so those get an unknown outcome instead of being reported as lost.
func withFinalLast[In, Out any](history []Operation[In, Out]) []Operation[In, Out] {
	first := slices.IndexFunc(history, func(o Operation[In, Out]) bool { return o.Final })
	if first < 0 {
		return history
	}
	auditBegan := history[first].Call

	var others, final []Operation[In, Out]
	for _, o := range history {
		if o.Final {
			final = append(final, o)
			continue
		}

		if o.Err == nil && o.Return > auditBegan {
			o.Err = errOverlapsFinal
		}
		o.Call = min(o.Call, auditBegan-1) // keeps the history in the order of calls
		others = append(others, o)
	}
	return append(others, final...)
}

// Freeform is a plaingo.Freeform.
type Freeform struct {
	// Clients are the methods of the client functions, in a fixed order.
	Clients []string
}

// Methods implements Contract.
func (f Freeform) Methods() []string { return f.Clients }

// Step implements Contract.
func (f Freeform) Step(c *Client, r *host.Rand) error {
	method := f.Clients[r.N(uint64(len(f.Clients)))]
	return c.call(method, call.Message{Seed: r.Uint64()}).Err
}

// Audit implements Contract.
func (Freeform) Audit(c *Client) {
	var o *Op
	passed := c.eventually(c.deadline(), func() bool {
		o = c.recordCall(call.FreeformCheck, call.Message{}, func() (call.Message, error) {
			return c.Invoke(call.FreeformCheck, call.Message{}, c.RecoveryTime/2)
		})
		return o.Err == nil
	})
	if !passed {
		c.FailUnanswered(broken(customCheck, []*Op{o}, "%s still fails %v after the final crash: %v", call.FreeformCheck, c.RecoveryTime, o.Err))
	}
}

func (Freeform) probesBeforeReading() {}

// Probe implements Contract.
func (f Freeform) Probe(c *Client, r *host.Rand) {
	if c.skipsUserProbe(r) {
		return
	}
	for _, method := range shuffled(r, f.Clients) {
		c.require(method, func() error { return unlessAborted(c.call(method, call.Message{Seed: r.Uint64()}).Err) })
	}
}

// Check implements Contract.
func (Freeform) Check(*Run) []checkers.Verdict { return nil }
