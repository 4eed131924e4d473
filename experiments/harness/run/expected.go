package run

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"tornpage/checkers"
	"tornpage/faults"
	"tornpage/internal/program"
)

// The comment lines by which a plan says what its run gave.
const (
	expectLine = "expect: "
	hashLine   = "hash: "
)

// Expected is what a plan's comment says of its run.
type Expected struct {
	Check  string // "" for a run in which every check holds
	Result string
	Hash   string // 16 hexadecimal digits; "" if not said
}

// String is the expectation in words: "durable broken", or "holds".
func (e Expected) String() string { return strings.TrimSpace(e.Check + " " + e.Result) }

// NeedsGoTest reports whether the check exists only in the test that saved the plan.
func (e Expected) NeedsGoTest() bool { return e.Check == ConditionCheck || e.Check == InvariantCheck }

// ExpectedOf reads a plan's expectation; false if it has none.
func ExpectedOf(p faults.Plan) (e Expected, ok bool, err error) {
	for _, c := range p.Comment {
		if h, is := strings.CutPrefix(c, hashLine); is {
			e.Hash = h
		}
		text, is := strings.CutPrefix(c, expectLine)
		if !is {
			continue
		}
		ok = true
		words := strings.Fields(text)
		last := len(words) - 1
		switch {
		case len(words) == 1 && words[0] == checkers.Holds.String():
			e.Result = words[0]
		case last > 0 && (words[last] == checkers.Broken.String() || words[last] == checkers.Undecided.String()):
			e.Check, e.Result = strings.Join(words[:last], " "), words[last] // a check's name can have several words
		default:
			return e, false, fmt.Errorf("comment %q: want \"expect: CHECK broken\", \"expect: CHECK undecided\" or \"expect: holds\"", c)
		}
	}
	return e, ok, nil
}

// Expecting is the run's plan, with comments that say what it gave.
func (m *Traced) Expecting() faults.Plan {
	p := WithoutResult(m.withExplicitStress(m.Plan))
	v := m.Worst()
	text := v.Result.String()
	if !v.Green() {
		text = v.Check + " " + text
	}
	p.Comment = append(program.Stamp(p.Comment), expectLine+text, fmt.Sprintf("%s%016x", hashLine, m.Hash))
	return p
}

// WithoutResult removes the comments that say what a plan gave, which do not apply to an edited one.
func WithoutResult(p faults.Plan) faults.Plan {
	p.Comment = slices.DeleteFunc(slices.Clone(p.Comment), func(c string) bool {
		return strings.HasPrefix(c, expectLine) || strings.HasPrefix(c, hashLine)
	})
	return p
}

// Answer is what a replay says of an expectation.
type Answer string

// The answers.
const (
	Reproduced Answer = "REPRODUCED" // what the plan says happened again
	Fixed      Answer = "FIXED"      // it says that something breaks, and every check holds
	Different  Answer = "DIFFERENT"  // something else breaks
)

// Judge compares a run with what its plan says.
func (e Expected) Judge(m *Traced) Answer {
	vs := m.Checks()
	green := vs[0].Green()
	for _, v := range vs {
		if e.Check == v.Check && e.Result == v.Result.String() {
			return Reproduced
		}
	}
	switch {
	case e.Check == "" && green:
		return Reproduced
	case green:
		return Fixed
	}
	return Different
}

const shrunkLine = "shrunk from seed "

// ShrunkFrom returns a shrunk plan with a comment that records the seed which found the failure.
func ShrunkFrom(shrunk, original faults.Plan) faults.Plan {
	shrunk.Comment = slices.DeleteFunc(slices.Clone(shrunk.Comment), func(c string) bool { return strings.HasPrefix(c, shrunkLine) })
	shrunk.Comment = append(shrunk.Comment, fmt.Sprint(shrunkLine, OriginalSeed(original)))
	return shrunk
}

// OriginalSeed returns the seed that found a failure, which reports and file names show.
// Shrinking may give the plan another seed, from which --seed would draw an unrelated plan.
func OriginalSeed(p faults.Plan) uint64 {
	for _, comment := range p.Comment {
		text, found := strings.CutPrefix(comment, shrunkLine)
		seed, err := strconv.ParseUint(text, 10, 64)
		if found && err == nil {
			return seed
		}
	}
	return p.Seed
}
