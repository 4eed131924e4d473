package history

import (
	"cmp"
	"fmt"
	"slices"

	"tornpage/checkers"
)

// nemesis is the process that injects Jepsen's faults. Its events are ignored.
const nemesis = "nemesis"

var outcomes = map[string]checkers.Outcome{"ok": checkers.Committed, "fail": checkers.Aborted, "info": checkers.Unknown}

// operation is an invocation with its completion.
type operation struct {
	line          int
	process, f    string
	key           value
	argument      value // the value of the invocation
	value         value // what was read or written
	id, call, end int64
	outcome       checkers.Outcome
	client        int
}

// newOperation starts an operation whose outcome is not known yet.
func newOperation(e *event, id, call int64) *operation {
	return &operation{
		line: e.line, process: e.process, f: e.f, key: e.key, argument: e.value, value: e.value,
		id: id, call: call, end: checkers.Open, outcome: checkers.Unknown,
	}
}

func (o *operation) String() string {
	text := "process " + cmp.Or(o.process, "unknown") + ":"
	if o.f != "" {
		text += " " + o.f
	}
	for _, part := range []value{o.key, o.value} {
		if part != "" {
			text += " " + part.String()
		}
	}
	return text + map[checkers.Outcome]string{checkers.Aborted: " (failed)", checkers.Unknown: " (unknown outcome)"}[o.outcome]
}

// readOperations builds the operations of a file, in the order of their calls.
func (f *file) readOperations(events []*event) ([]*operation, error) {
	events = slices.DeleteFunc(events, isFaultEvent)
	if len(events) == 0 {
		return nil, lineError(1, "the file has no operations")
	}
	if err := rejectOtherWorkloads(events); err != nil {
		return nil, err
	}
	if err := f.rejectUntypedFailures(events); err != nil {
		return nil, err
	}
	f.warnAboutUnknownFields(events)
	for _, e := range events {
		if (e.process == "") != (events[0].process == "") {
			return nil, lineError(e.line, "either all events have a process or none; compare line %d", events[0].line)
		}
	}
	f.anonymous = events[0].process == ""
	switch {
	case events[0].callTime != "":
		return timedOperations(events)
	case !slices.ContainsFunc(events, func(e *event) bool { return e.kind == "invoke" }) && slices.ContainsFunc(events, isTransactionEvent):
		f.untimed = true
		return completedOperations(events)
	}
	stamps := inLineOrder(events)
	if byTime, early := inTimeOrder(stamps); early != nil {
		if ops, err := f.pair(byTime); byTime != nil && err == nil {
			f.warn("line %d has an earlier time or index than the event before it; the events were checked in that order, not in the order of the lines", early.line)
			return ops, nil
		}
		f.warn("line %d has an earlier time or index than the event before it, but the file cannot be sorted by that field; the order of the lines was used", early.line)
	}
	return f.pair(stamps)
}

// isFaultEvent reports whether an event is the nemesis's, under that name or another.
func isFaultEvent(e *event) bool {
	return e.process == nemesis ||
		e.kind == "info" && e.callTime == "" && e.f != "" && registerKinds[e.f] == 0 && !isTransactionEvent(e)
}

func isTransactionEvent(e *event) bool { return isTransaction(e.f, e.value) }

// pair matches completions with invocations.
func (f *file) pair(stamps []stamp) (ops []*operation, err error) {
	running := map[string][]*operation{} // several only if the file names no processes
	for _, e := range stamps {
		candidates := running[e.process]
		switch {
		case e.kind == "invoke" && len(candidates) > 0 && !f.anonymous:
			return nil, lineError(e.line, "process %s has not completed its operation of line %d; record a timeout with the type info", e.process, candidates[0].line)
		case e.kind == "invoke":
			ops = append(ops, newOperation(e.event, e.id, e.rank))
			running[e.process] = append(candidates, ops[len(ops)-1])
			continue
		case outcomes[e.kind] == 0:
			return nil, lineError(e.line, "type %.40q, want invoke, ok, fail or info", e.kind)
		case len(candidates) == 0:
			return nil, lineError(e.line, "process %s completes an operation that it did not invoke", cmp.Or(e.process, "unknown"))
		}
		i, err := findInvocation(candidates, e.event)
		if err == nil {
			err = candidates[i].complete(e.event, e.rank)
		}
		if err != nil {
			return nil, lineError(e.line, "%v", err)
		}
		running[e.process] = slices.Delete(candidates, i, i+1)
	}
	return ops, nil
}

// findInvocation returns the position of the only running operation that an event can complete.
func findInvocation(running []*operation, e *event) (int, error) {
	const maxRunning = 1000
	if len(running) == 1 {
		return 0, nil
	}
	fits := func(o *operation) bool {
		return o.f == e.f && o.key.String() == e.key.String() && fillsIn(o.argument, e.value, 3)
	}
	i := slices.IndexFunc(running, fits)
	if i < 0 || len(running) > maxRunning || slices.ContainsFunc(running[i+1:], fits) {
		return 0, fmt.Errorf("it is not clear which of %d running operations this event completes; give every event a process", len(running))
	}
	return i, nil
}

// fillsIn reports whether result is argument with values in place of its nils, down to a depth.
func fillsIn(argument, result value, depth int) bool {
	if !argument.isVector() || depth == 0 {
		return argument.isNil() || argument.String() == result.String()
	}
	return slices.EqualFunc(slices.Collect(argument.items()), slices.Collect(result.items()), func(a, r value) bool { return fillsIn(a, r, depth-1) })
}

func count(v value) (n int) {
	for range v.items() {
		n++
	}
	return n
}

func (o *operation) complete(e *event, rank int64) error {
	if e.f != "" && e.f != o.f || e.key != "" && e.key.String() != o.key.String() {
		return fmt.Errorf("the function or key differs from that of the invocation at line %d", o.line)
	}
	if o.outcome = outcomes[e.kind]; o.outcome != checkers.Unknown {
		o.end = rank
	}
	switch transaction := isTransaction(o.f, o.argument); {
	case o.outcome != checkers.Committed:
		if chosenLater(o.argument) && !e.value.isNil() && e.value[0] != ':' { // a keyword such as :timed-out is an error
			o.value = e.value
		}
	case transaction && count(e.value) != count(o.argument) && !o.argument.isNil():
		return fmt.Errorf("%.60s does not match the transaction invoked at line %d", cmp.Or(string(e.value), "the missing value"), o.line)
	case transaction || registerKinds[o.f] == checkers.Get:
		o.value = e.value
	case o.f == "cas" && e.value == "false":
		o.outcome = checkers.Aborted
	case o.f == "delete" || e.value.isNil() || o.f == "cas" && !e.value.isVector():
	case chosenLater(o.argument) || e.value != "true" && e.value.word() != "ok":
		o.value = e.value // as in Knossos, the completion says what was written
	}
	return nil
}

// chosenLater reports whether an invocation leaves its value to the client: nil or [key nil].
func chosenLater(argument value) bool {
	_, second, isPair := argument.pair()
	return argument.isNil() || isPair && second.isNil()
}

// completedOperations reads transactions without invocations, as in Elle's examples.
func completedOperations(events []*event) (ops []*operation, err error) {
	for _, e := range inLineOrder(events) {
		o := newOperation(e.event, e.id, e.rank)
		if o.outcome = outcomes[e.kind]; o.outcome == 0 {
			return nil, lineError(e.line, "type %.40q, want invoke, ok, fail or info", e.kind)
		} else if o.outcome != checkers.Unknown {
			o.end = e.rank
		}
		ops = append(ops, o)
	}
	return ops, nil
}

// assignClients numbers the processes. The checkers need a new number after an
// unknown outcome, because that operation may still be running.
func (f *file) assignClients(ops []*operation) {
	previous := map[string]*operation{}
	for _, o := range ops {
		if p := previous[o.process]; p != nil && p.outcome != checkers.Unknown && !f.anonymous {
			o.client = p.client
		} else {
			o.client = int(f.names.add(cmp.Or(o.process, "unknown")))
		}
		previous[o.process] = o
	}
}
