package history

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"tornpage/checkers"
	"tornpage/checkers/isolation"
	"tornpage/experiments/harness/run"
	"tornpage/internal/pass"
	"tornpage/internal/textin"
	"tornpage/internal/textin/linelimit"
)

// Options say what to check.
type Options struct {
	// Level applies to all transactions. If it is 0, they keep the level that the
	// file gives them, or else are serializable.
	Level isolation.Level
	Order isolation.Order
	// Initial is the EDN value of a register that has not been written; "" means nil.
	Initial string
	// SingleRegister says that a value of two elements is not [key value].
	SingleRegister bool

	levelName     string // set by ParseOptions
	explicitOrder bool
}

// Report is the result of Check.
type Report struct {
	Format       string
	Transactions bool // or else registers
	Operations   int
	Property     string // what was checked
	Verdict      checkers.Verdict
	Gaps         pass.Gaps // why a history without an anomaly is undecided
	Warnings     []string

	Counterexample []Operation // in the order of their calls
	Dependencies   []isolation.Dependency
}

// Operation is a register operation or a transaction, as the file has it.
type Operation struct {
	ID   int64  `json:"id"`
	Line int    `json:"line"`
	Text string `json:"text"`

	call, end int64 // end is checkers.Open if the outcome is unknown
}

// file is a parsed history. One of registers and transactions is set.
type file struct {
	Report
	registers    *checkers.History
	transactions *isolation.History
	source       map[int64]Operation // in tornpage's own formats
	foreign      []*operation        // in all other formats
	names        *symbols            // nil in tornpage's own formats
	anonymous    bool                // the events name no process
	untimed      bool                // the file has completions only
}

func (f *file) warn(format string, args ...any) {
	f.Warnings = append(f.Warnings, fmt.Sprintf(format, args...))
}

// Check detects the format of a history and checks it. An error means that the text
// is malformed, and names the line.
func Check(text string, opt Options) (*Report, error) {
	text, err := textin.ToUTF8(text) // not Decode, because a string can hold a carriage return
	if err != nil {
		return nil, err
	}
	f := &file{source: map[int64]Operation{}}
	if nativeHeader.MatchString(beginning(text)) {
		err = f.readNative(textin.UnixLines(text))
	} else {
		err = f.readForeign(text, opt)
	}
	if err != nil {
		return nil, err
	}
	if opt.Initial != "" && f.names == nil {
		f.Warnings = append(f.Warnings, "the initial value is ignored for tornpage's own formats")
	}
	if f.Operations, f.Transactions = len(f.source)+len(f.foreign), f.transactions != nil; f.Transactions {
		f.checkTransactions(opt)
	} else {
		f.checkRegisters()
	}
	if !f.suggestInitial(opt) && !f.Transactions {
		f.explainSurprisingRead()
	}
	if f.Verdict.Green() {
		f.requireUse()
	}
	v := &f.Verdict
	if v.Evidence.Malformed {
		return nil, f.locate(v.What)
	}
	v.What = f.names.expand(v.What)
	for i := range v.Details {
		v.Details[i] = f.names.expand(v.Details[i])
	}
	for _, id := range slices.Compact(slices.Sorted(slices.Values(v.Ops))) {
		f.Counterexample = append(f.Counterexample, f.findOperation(id))
	}
	slices.SortStableFunc(f.Counterexample, func(a, b Operation) int { return cmp.Compare(a.call, b.call) })
	report := f.Report // a pointer into f would keep the whole history alive
	return &report, nil
}

var (
	nativeHeader    = regexp.MustCompile(`^(?:\s*#.*\n)*\s*tornpage\s+(\w+)`)
	nativeOperation = regexp.MustCompile(`^(op\s|T)`)
	transactionText = regexp.MustCompile(`^T-?\d+ s-?\d+ `)
	operationID     = regexp.MustCompile(`\b(?:op |transaction |T|ID )(-?\d+)`)
)

// maxEventBytes is the limit on one record or line. All records of a file may share a longer line.
const maxEventBytes = 8 << 20

// beginning returns the part of a text that shows its format. Matching all of it can take a minute.
func beginning(text string) string {
	text = strings.TrimLeft(text, " \t\r\n")
	return textin.UnixLines(text[:min(len(text), 1<<20)])
}

func (f *file) readNative(text string) (err error) {
	if err := linelimit.Check(text, maxEventBytes); err != nil {
		return err
	}

	kind := nativeHeader.FindStringSubmatch(beginning(text))[1]
	if f.Format = "tornpage " + kind; kind == "transactions" {
		f.transactions, err = isolation.Parse(text)
	} else {
		f.registers, err = checkers.Parse(text)
	}
	if err != nil {
		return err
	}
	next := 0
	var commitLines []int
	number := 0
	for line := range strings.Lines(text) {
		number++
		o := Operation{Line: number, Text: strings.Join(strings.Fields(line), " ")}
		if strings.HasPrefix(o.Text, "commit ") {
			commitLines = append(commitLines, o.Line)
		}
		if !nativeOperation.MatchString(o.Text) {
			continue
		}
		if f.transactions != nil {
			t := f.transactions.Txns[next]
			o.ID, o.call, o.end = t.ID, t.Call, t.Return
		} else {
			op := f.registers.Ops[next]
			o.ID, o.call, o.end = op.ID, op.Call, op.Return
		}
		f.source[o.ID], next = o, next+1
	}
	for i, line := range commitLines {
		if id := f.registers.Commits[i].Op; id != 0 && f.source[id].Line == 0 {
			return lineError(line, "no operation has ID %d", id)
		}
	}
	return nil
}

// locate adds the line to a checker's complaint about an operation.
func (f *file) locate(complaint string) error {
	_, complaint, _ = strings.Cut(complaint, ": ")
	line := 1
	if m := operationID.FindStringSubmatch(complaint); m != nil {
		id, _ := strconv.ParseInt(m[1], 10, 64)
		line = f.findOperation(id).Line
	}
	return lineError(line, "%s", f.names.expand(complaint))
}

func lineError(line int, format string, args ...any) error {
	return fmt.Errorf("line %d: %s", line, fmt.Sprintf(format, args...))
}

func (f *file) checkRegisters() {
	h := f.registers.Keyed()
	f.Property, f.Verdict = "linearizable", checkers.Worst(new(checkers.Checker).Check(h))
	if f.Verdict.Green() {
		f.Verdict.Check = "linear"
	}
}

// requireUse makes a verdict that holds undecided, if any database could have produced the history.
func (f *file) requireUse() {
	var u *run.Use
	if f.Transactions {
		u = transactionUse(f.transactions)
	} else {
		u = run.RegisterUse(f.registers)
	}

	f.Gaps = u.Evidence("record a test in which writes, and reads of the same keys, succeed").Gaps()
	if len(f.Gaps) > 0 {
		f.Verdict.Result, f.Verdict.What = checkers.Undecided, f.Gaps.Summary()
	}
}

// transactionUse returns what the committed transactions have read and written.
func transactionUse(h *isolation.History) *run.Use {
	u := &run.Use{}
	for _, t := range h.Txns {
		if t.Outcome != checkers.Committed {
			continue
		}

		written := map[int64]bool{} // a transaction that reads its own write shows nothing about the others
		for _, o := range t.Ops {
			if o.Kind == isolation.Write || o.Kind == isolation.Append {
				u.Write(o.Key, t.ID)
				written[o.Key] = true
			} else {
				u.Read(o.Key, t.ID, (o.Value != 0 || len(o.List) > 0) && !written[o.Key])
			}
		}
	}
	return u
}
