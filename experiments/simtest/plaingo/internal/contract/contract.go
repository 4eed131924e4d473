// Package contract has the workload and the checks of each contract of package plaingo.
//
// A Contract draws operations and calls the user's functions through a Client, which records
// them in a Run. When the run has ended, the contract checks what was recorded. Every value
// that is written is unique, so each value that is read identifies its write.
package contract

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"tornpage/checkers"
	"tornpage/engine/host"
	"tornpage/experiments/harness/userrun"
	"tornpage/experiments/simtest/plaingo/internal/call"
)

// Contract is a workload with its checks. It keeps no state, because several runs share it.
type Contract interface {
	// Methods returns the methods of package call that the contract tests.
	Methods() []string
	// Step runs one operation of the plan, and returns nil if a server has answered it.
	Step(c *Client, r *host.Rand) error
	// Audit reads everything after the final crash.
	Audit(c *Client)
	// Probe verifies that every kind of operation works again after the faults. It takes a bounded time.
	Probe(c *Client, r *host.Rand)
	// Check judges a run that has ended.
	Check(run *Run) []checkers.Verdict
}

// Settler is a Contract that also checks the servers before the final crash, because a restart
// can repair a replica that had stopped following the others. Settle takes a bounded time.
type Settler interface {
	Settle(c *Client)
}

// Limiter is a Contract that cannot check histories of every size.
type Limiter interface {
	// Limit reduces the numbers of clients and operations of a plan to what the contract can check.
	Limit(clients, ops int) (int, int)
}

// Durability is a plaingo.Durability.
type Durability int

// The choices of Durability.
const (
	Full Durability = iota
	Prefix
	None
)

// Run is the history of one simulated run.
type Run struct {
	Env          *userrun.Env
	RecoveryTime time.Duration
	Durability   Durability
	MaxValueSize int // in bytes; 0: no limit
	ValueSize    int // all values have up to so many bytes, and at least three quarters; 0: most are short
	// Evicts and ShowsUnsyncedWrites are those of plaingo.Scenario.
	Evicts, ShowsUnsyncedWrites bool
	// IsLibrary says that the user's functions run in the server's process.
	IsLibrary bool
	// SkipsProbes turns Contract.Probe off.
	SkipsProbes bool
	// SkipsUnwritten leaves the keys that no operation has tried to write out of the final reads of a KeyValue.
	SkipsUnwritten bool
	// SkewedClocks says that a later write may have an earlier timestamp.
	SkewedClocks bool
	// Deletes is the percentage of a KeyValue's writes that are turned into deletes.
	Deletes int
	// Verifies makes a KeyValue read a key after a write with an unknown outcome, before it writes that key again.
	Verifies bool
	// Servers returns the servers that the operator has not stopped.
	Servers func() []string
	// Damaged reports whether a server has a corrupt file. It need not answer, but its answers must be right.
	Damaged func(server string) bool
	// RecentExits describes how servers have ended by themselves within the last RecoveryTime without faults.
	RecentExits func() []string
	// Restarts are the events at which a server's process ended or started again, in order.
	Restarts []int64
	// Audited says that the final reads of all contracts have ended.
	Audited bool
	// Failures are the violations that were found while the run went on.
	Failures []checkers.Verdict

	ops      []*Op // in the order of calls; the key-value operations are in Env.Recorder instead
	drains   []*Op // the last call of each audit of a Queue
	pictures map[string]func() string

	largestValues []uint64 // numbers of the values with which probes test MaxValueSize
	probedGroups  int64    // of keys that unusedKey has returned
	auditedKeys   int      // that the audits of a Convergence have added
}

// Op is a call of one of the user's functions.
type Op struct {
	ID           int64
	Client       int
	Method       string
	In, Out      call.Message
	Outcome      checkers.Outcome
	Err          error
	Call, Return int64
	Final        bool // called by Settle or Audit, and not by a probe
}

func (o *Op) committed() bool { return o.Outcome == checkers.Committed }

func (o *Op) unknown() bool { return o.Outcome == checkers.Unknown || o.Outcome == checkers.Pending }

// before reports whether o had certainly taken effect when other was called.
func (o *Op) before(other *Op) bool { return o.committed() && o.Return < other.Call }

// opsOf returns the calls of the given methods.
func (run *Run) opsOf(methods ...string) []*Op { return filter(run.ops, methods...) }

func filter(ops []*Op, methods ...string) []*Op {
	return slices.DeleteFunc(slices.Clone(ops), func(o *Op) bool { return !slices.Contains(methods, o.Method) })
}

// countCommitted returns how many of the operations succeeded.
func countCommitted(ops []*Op) (n int) {
	for _, o := range ops {
		if o.committed() {
			n++
		}
	}
	return n
}

// Fail records a violation, unless the same check has already failed.
func (run *Run) Fail(v checkers.Verdict) {
	if !run.Failed(v.Check) {
		v.Result, v.Evidence.Event = checkers.Broken, run.Env.Recorder.Stamp()
		run.Failures = append(run.Failures, v)
	}
}

// FailUnanswered is Fail for calls that keep failing. It adds the servers' exit
// messages, which name the cause and are what a pattern of KnownFailures matches.
func (run *Run) FailUnanswered(v checkers.Verdict) {
	v.Details = append(v.Details, run.RecentExits()...)
	run.Fail(v)
}

// Failed reports whether Fail has recorded a violation of a check.
func (run *Run) Failed(check string) bool {
	return slices.ContainsFunc(run.Failures, func(v checkers.Verdict) bool { return v.Check == check })
}

// Picture returns porcupine's HTML view of a failed check, or "".
func (run *Run) Picture(check string) string {
	if draw := run.pictures[check]; draw != nil {
		return draw()
	}
	return ""
}

func holds(check string) checkers.Verdict {
	return checkers.Verdict{Check: check, Result: checkers.Holds}
}

// broken returns a failed verdict about some operations, of which the first shows the violation.
func broken(check string, ops []*Op, format string, args ...any) checkers.Verdict {
	v := checkers.Verdict{Check: check, Result: checkers.Broken, What: fmt.Sprintf(format, args...)}
	for _, o := range ops {
		v.Ops = append(v.Ops, o.ID)
	}
	return v
}

// lostWrite is broken for an acknowledged write that has vanished.
func lostWrite(check string, ops []*Op, format string, args ...any) checkers.Verdict {
	v := broken(check, ops, format, args...)
	v.Evidence.LostWrite = true
	return v
}

// isWorse reports whether a verdict outranks an earlier one. A check that judges a history in parts
// must go on after an undecided part, because a later one may be broken.
func isWorse(v, earlier checkers.Verdict) bool {
	return checkers.Worst([]checkers.Verdict{earlier, v}).Result != earlier.Result
}

// NewestWrite returns the last write to begin that is one of some operations or was read by one, or else nil.
// A delete has no value, and an entry or a message no key.
func (run *Run) NewestWrite(ids []int64) (newest *Op, key, value string) {
	ops := slices.Clone(run.ops)
	for _, o := range run.Env.Recorder.History.Keyed().Ops {
		in := call.Message{Keys: []string{fmt.Sprint("k", o.Keys[0])}, Values: run.encodeAll(o.Values[:min(1, len(o.Values))])}
		ops = append(ops, &Op{ID: o.ID, Call: o.Call, Return: o.Return, In: in, Out: call.Message{Values: run.encodeAll(o.Results)}})
	}

	wasRead := func(value string) bool { // by key, because the read of a log returns all that is not lost
		return isValue(value) && slices.ContainsFunc(ops, func(o *Op) bool {
			return o.In.Keys != nil && slices.Contains(ids, o.ID) && slices.Contains(o.Out.Values, value)
		})
	}
	for _, o := range ops {
		for i, written := range o.In.Values {
			isWrite := isValue(written) || o.Method != call.Execute // where an empty value is a read, and not a delete
			if isWrite && (newest == nil || o.Call > newest.Call) && (slices.Contains(ids, o.ID) || wasRead(written)) {
				newest, key, value = o, append(slices.Clip(o.In.Keys), "")[i], written
			}
		}
	}
	return newest, key, value
}

func isValue(text string) bool { return text != "" }

// Describe returns the call and the result of an operation, with values shortened to their numbers.
func (run *Run) Describe(id int64) (called, result string) {
	i := slices.IndexFunc(run.ops, func(o *Op) bool { return o.ID == id })
	if i < 0 {
		return "a function of the scenario", ""
	}
	o := run.ops[i]
	arguments := run.describe(o.In)
	if o.Method == call.Watch {
		arguments = fmt.Sprint("after revision ", o.In.Revision)
	}

	result = run.describe(o.Out)
	if result == "" && o.committed() && (o.Method == call.LogRead || o.Method == call.Watch) {
		result = "nothing"
	}
	return fmt.Sprintf("%s(%s)", o.Method, arguments), result
}

func (run *Run) describe(m call.Message) string {
	name := func(value string) string {
		if run.damaged(value) {
			return "a damaged value"
		}
		return short(value)
	}

	var parts []string
	if m.Server != "" {
		parts = append(parts, m.Server)
	}
	for i, key := range m.Keys {
		if i < len(m.Values) && m.Values[i] != "" {
			key += "=" + name(m.Values[i])
		}
		parts = append(parts, key)
	}
	for _, value := range m.Values[min(len(m.Keys), len(m.Values)):] {
		parts = append(parts, name(value))
	}
	if m.Old != "" {
		parts = append(parts, short(m.Old))
	}
	for _, c := range m.Changes {
		if run.damaged(c.Value) {
			parts = append(parts, fmt.Sprint("a damaged value at revision ", c.Revision))
		} else {
			parts = append(parts, describeChange(c))
		}
	}
	if m.Revision != 0 {
		parts = append(parts, fmt.Sprint("revision ", m.Revision))
	}
	if m.Data != nil {
		parts = append(parts, fmt.Sprintf("%.200s", m.Data))
	}
	const shown = 6 // at each end
	if len(parts) > 2*shown+1 {
		parts = slices.Concat(parts[:shown], []string{"..."}, parts[len(parts)-shown:])
	}
	return strings.Join(parts, ", ")
}

// LongValueSize is about the size of the longest values in bytes.
const LongValueSize = 5000

func paddingOf(n uint64) int { return []int{0, 0, 0, 0, 40, 40, 700, LongValueSize}[host.Mix(n)%8] }

// encode returns the value with a number. Some are long, so that records span disk sectors.
func (run *Run) encode(n uint64) string {
	if n == 0 {
		return ""
	}
	text := strconv.FormatUint(n, 10)
	padding := paddingOf(n)
	if run.ValueSize > 0 { // values of one size would replace each other whole in a reused buffer
		padding = run.ValueSize - int(host.Mix(n)%uint64(run.ValueSize/4+1))
	}
	if slices.Contains(run.largestValues, n) {
		padding = min(run.MaxValueSize, LargestValueSize)
	}
	text += strings.Repeat("x"+text, padding/(1+len(text)))
	if run.MaxValueSize > 0 && len(text) > run.MaxValueSize {
		return text[:run.MaxValueSize]
	}
	return text
}

func (run *Run) encodeAll(numbers []uint64) (values []string) {
	for _, n := range numbers {
		values = append(values, run.encode(n))
	}
	return values
}

// number returns the number of a value, and 0 for no value.
func number(value string) uint64 {
	digits, _, _ := strings.Cut(value, "x")
	n, _ := strconv.ParseUint(digits, 10, 64)
	return n
}

// damagedNumber stands for a damaged value in a history. Reports call it "a corrupt value".
const damagedNumber = ^uint64(0)

// damaged reports whether encode cannot have returned a value.
func (run *Run) damaged(value string) bool { return run.encode(number(value)) != value }

// short names a value in messages.
func short(value string) string {
	if value == "" {
		return "nothing"
	}
	return strconv.FormatUint(number(value), 10)
}

// keyNumber returns the number in a key, which is a letter followed by digits.
func keyNumber(key string) int64 {
	n, _ := strconv.ParseInt(key[1:], 10, 64)
	return n
}

// keysOf returns the keys that the operations name, each once.
func keysOf(ops []*Op) (keys []string) {
	for _, o := range ops {
		keys = append(keys, o.In.Keys...)
	}
	slices.Sort(keys)
	return slices.Compact(keys)
}

// writers returns the operations by the values that they write.
func writers(ops []*Op) map[string]*Op {
	all := map[string]*Op{}
	for _, o := range ops {
		for _, value := range o.In.Values {
			if value != "" {
				all[value] = o
			}
		}
	}
	return all
}

// checkSources verifies that each value that was read had been written, to the same key, by an
// operation that did not abort. Each operation must have at most one key.
func checkSources(ops []*Op) checkers.Verdict {
	written, reads := writers(ops), 0
	for _, o := range ops {
		for _, value := range o.Out.Values {
			if value != "" {
				reads++
			}
			v := checkSource(o, o.In.Keys, value, written[value])
			if !v.Green() {
				return v.WithCount(reads, "read")
			}
		}
	}
	return holds("dirty").WithCount(reads, "read")
}

func checkSource(reader *Op, keys []string, value string, writer *Op) checkers.Verdict {
	switch {
	case value == "":
	case writer == nil || writer.Call > reader.Return || !slices.Equal(writer.In.Keys, keys):
		return broken("dirty", []*Op{reader}, "%s returned %s, which no operation had written there", reader.Method, short(value))
	case writer.Outcome == checkers.Aborted:
		return broken("dirty", []*Op{reader, writer}, "%s returned %s, whose write had aborted", reader.Method, short(value))
	}
	return holds("dirty")
}
