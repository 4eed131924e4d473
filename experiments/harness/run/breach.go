package run

import (
	"cmp"
	"regexp"
	"strings"

	"tornpage/checkers"
	"tornpage/faults"
)

// Breach names what failed in a run without what differs from seed to seed: two
// runs with equal breaches most likely met one defect.
type Breach struct {
	Check  string          // the check nearest to the cause; "" if every check holds
	Result checkers.Result // Broken, Undecided, or Holds
	Cause  string          // the check's sentence with "#" for each number
}

// Unconfirmed is the Breach of a Counterfactual that passed, but for which too few other seeds showed the failure.
var Unconfirmed = Breach{Result: checkers.Undecided}

// Breach is that of the run's worst verdict.
func (m *Traced) Breach() Breach { return breachOf(m.Worst()) }

func breachOf(v checkers.Verdict) Breach {
	if v.Green() {
		return Breach{Result: v.Result}
	}
	return Breach{Check: v.Check, Result: v.Result, Cause: causeOf(v.What)}
}

// GroupOf returns the breach under which a hunt lists a verdict. Crash loops are grouped by
// the server's error, because the check's sentence only says who was waiting for the server.
func GroupOf(v checkers.Verdict) Breach {
	v.What = cmp.Or(v.Evidence.CrashLoop, v.What)
	return breachOf(v)
}

// Same reports whether two runs failed the same check. Causes may differ: a plan
// that is cut down shows the same defect in other words.
func (b Breach) Same(o Breach) bool { return b.Check == o.Check && b.Result == o.Result }

// String is "durable broken".
func (b Breach) String() string { return strings.TrimSpace(b.Check + " " + b.Result.String()) }

// What differs from seed to seed: asides, bytes, checksums, LSNs, counts and times.
var (
	aside  = regexp.MustCompile(` ?\([^()]*\)`)
	unlike = regexp.MustCompile(`want [0-9a-f]+, got [0-9a-f]+`)
	// A hexadecimal number without digits differs from a word such as "dead" only by its length or its label.
	labelledHex = regexp.MustCompile(`(?i)\b(checksum|checksum is|crc\w*|want|got|flags|magic) [a-f]{4,}\b`)
	word        = regexp.MustCompile(`^[A-Fa-f]{4,7}$`)
	number      = longestMatch(`[0-9A-Fa-f]+/[0-9A-Fa-f]+|0x[0-9A-Fa-f]+|\b[0-9A-Fa-f]{4,}\b|[0-9]+(\.[0-9]+)?(ns|µs|us|ms|m|s)?`)
)

func longestMatch(pattern string) *regexp.Regexp {
	r := regexp.MustCompile(pattern)
	r.Longest()
	return r
}

// causeOf is the first line of a sentence without that.
func causeOf(sentence string) string {
	sentence, _, _ = strings.Cut(sentence, "\n")
	sentence = unlike.ReplaceAllString(aside.ReplaceAllString(sentence, ""), "want #, got #")
	sentence = labelledHex.ReplaceAllString(sentence, "$1 #")

	return number.ReplaceAllStringFunc(sentence, func(match string) string {
		if word.MatchString(match) {
			return match
		}
		return "#"
	})
}

// Counterfactual is a run of almost the same plan: it shows what the difference
// is for.
type Counterfactual struct {
	Change string // in words: "without step 2 (power-off db-m)", "with fpw=on"
	Plan   faults.Plan
	Breach Breach // what that run gave; one that holds shows that the change saves the run

	// Step is the number, from 1, of the step that was left out; 0 for any other change.
	Step int
	// Idle says that this step affected no disk call or message in the failing run.
	Idle bool
	// Averts says that the paired test has shown the failure to need what the change left out, although the run still fails:
	// only after the final power cut, which can replace almost any crash, with a stall in place of wrong data, or as in AvoidsTear.
	Averts bool
	// AvoidsTear says that the original run fails on a torn page, and this one for another reason.
	AvoidsTear bool
	// PreventsTears says that the change lets no page tear. It is a diagnosis, and no remedy.
	PreventsTears bool
	// Setting is the one that the change has undone, as KEY=VALUE.
	Setting string
}

// Decisive reports whether the change left out a fault that took effect and that
// the failure needs.
func (c Counterfactual) Decisive() bool {
	return c.Step > 0 && !c.Idle && c.Breach.Result == checkers.Holds
}
