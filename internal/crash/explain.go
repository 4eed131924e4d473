package crash

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"tornpage/internal/format"
)

// Explanation says what a crash did to the operations before it.
type Explanation struct {
	Model        Model         `json:"model"`
	SectorSize   int64         `json:"sector_size"`
	Point        int           `json:"crash_after_operation"`
	Acked        int           `json:"acknowledgements"`
	Mechanism    Mechanism     `json:"mechanism"`
	Cause        string        `json:"cause"`                 // one sentence
	Fix          string        `json:"fix,omitzero"`          // the call that is missing or misplaced, or other advice
	Confirmation *Confirmation `json:"confirmation,omitzero"` // nil if the fix was not tried
	Context      string        `json:"context,omitzero"`      // see Recording.Context
	Steps        []Step        `json:"operations"`            // the first lost operations, what overtook them, and a misplaced call
	MoreLost     int           `json:"more_lost,omitzero"`
	// MilderUntested is Crash.MilderUntested.
	MilderUntested bool `json:"milder_untested,omitzero"`
	// WithoutCrash is Crash.WithoutCrash.
	WithoutCrash string `json:"without_crash,omitzero"`
	// Culprit and Decisive are the numbers of the operation whose loss or failure matters, and
	// of the one that made it matter. Either can be 0.
	Culprit  int      `json:"culprit,omitzero"`
	Decisive int      `json:"decisive,omitzero"`
	Lost     []string `json:"-"` // all lost or torn operations
}

// Step is an operation and its fate in a crash.
type Step struct {
	Number    int      `json:"number"` // counts the workload's operations from 1
	Fate      string   `json:"fate"`   // lost, torn, persisted, done, or later if it comes after the crash
	Operation string   `json:"operation"`
	Detail    string   `json:"detail,omitzero"` // how a write was torn
	File      string   `json:"file,omitzero"`
	Offset    int64    `json:"offset"`
	Length    int      `json:"length,omitzero"`
	Call      string   `json:"system_call,omitzero"`
	Site      string   `json:"site,omitzero"`
	Process   string   `json:"process,omitzero"`
	Stack     []string `json:"stack,omitempty"`       // innermost frame first
	LostBytes []Range  `json:"lost_ranges,omitempty"` // of a write, in ascending order
}

// Range is a part of a file.
type Range struct {
	Start int64 `json:"start"`
	End   int64 `json:"end"`
}

// Explain replays the recording to describe the image.
func (img Image) Explain() Explanation {
	x := img.at(newDevice(img.Recording, img.Model, 0)).explain()
	x.MilderUntested, x.WithoutCrash = img.MilderUntested, img.WithoutCrash
	return x
}

func (img candidate) explain() Explanation {
	const maxShown = 6
	// What is lost only because something earlier is lost has no part in the cause.
	lost, roots := img.lostOps(img.lost), img.lostOps(img.roots())
	roots = roots[:min(len(roots), maxShown)]
	d := img.diagnose()
	x := Explanation{Model: img.model, SectorSize: img.sectorSize(), Point: img.point - img.SetupOps, Acked: len(img.acked),
		Mechanism: d.mechanism, Cause: img.cause(d), Fix: img.advice(d), Context: img.Context, MoreLost: len(lost) - len(roots),
		Culprit: max(0, d.culprit+1-img.SetupOps), Decisive: max(0, d.decisive+1-img.SetupOps)}
	shown := append(roots, d.culprit, img.syncPlace(d), d.decisive)
	slices.Sort(shown)
	for _, i := range slices.Compact(shown) {
		if i >= img.SetupOps {
			x.Steps = append(x.Steps, img.step(i))
		}
	}
	if c := img.findCorrection(d); c != nil {
		x.Fix = c.Fix
		if i, isShown := slices.BinarySearchFunc(x.Steps, c.Call.Number, func(s Step, number int) int { return s.Number - number }); !isShown {
			x.Steps = slices.Insert(x.Steps, i, c.Call)
		}
	}
	for _, i := range lost {
		x.Lost = append(x.Lost, img.Ops[i].String())
	}
	return x
}

// String returns the cause, the operations involved, the crash and the fix, in several lines.
func (x Explanation) String() string {
	const maxFrames = 6
	var b strings.Builder
	fmt.Fprintln(&b, x.Cause)
	for _, s := range x.Steps {
		fmt.Fprintf(&b, "%5d %-9s %s", s.Number, s.Fate, s.Operation)
		if s.Call != "" {
			fmt.Fprintf(&b, " (%s)", s.Call)
		}
		if s.Detail != "" {
			fmt.Fprintf(&b, ": %s", s.Detail)
		}
		if b.WriteString("\n"); s.Site != "" {
			fmt.Fprintf(&b, "%15s at %s\n", "", s.Site)
		}
		for _, frame := range s.Stack[:min(len(s.Stack), maxFrames)] {
			fmt.Fprintf(&b, "%15s in %s\n", "", frame)
		}
	}
	if x.MoreLost > 0 {
		fmt.Fprintf(&b, "      and %s\n", format.Plural(x.MoreLost, "more lost operation"))
	}
	b.WriteString(x.Summary())
	if x.Fix != "" {
		fmt.Fprintf(&b, "\nFix: %s.", x.Fix)
	}
	if x.Confirmation != nil {
		fmt.Fprintf(&b, "\n%v", x.Confirmation)
	}
	return b.String()
}

// Summary says when the crash happened and which models allow it.
func (x Explanation) Summary() string {
	if x.WithoutCrash != "" && x.WithoutCrash == x.Context {
		return "No crash is needed: the injected error alone does this damage. " + x.Context
	}

	models := map[Model]string{
		Kill:  "Killing the process is enough (models kill, ext4, posix).",
		Ext4:  "Needs a power failure (models ext4, posix).",
		POSIX: "Needs model posix; not found under ext4 or kill.",
	}[x.Model]
	if x.MilderUntested {
		models = fmt.Sprintf("Found under model %s; the budget ended before milder models were ruled out.", x.Model)
	}
	summary := strings.TrimSpace(fmt.Sprintf("Crash after operation %d, with %d acknowledged. %s %s", x.Point, x.Acked, models, x.Context))
	if x.WithoutCrash != "" {
		summary += " In another run, an injected error alone did this damage, without a crash. " + x.WithoutCrash
	}
	return summary
}

// step says what the crash did to an operation.
func (img candidate) step(index int) Step {
	o := &img.Ops[index]
	s := Step{Number: index + 1 - img.SetupOps, Fate: "torn", Operation: o.String(), File: o.Path.String(),
		Offset: o.Offset, Call: o.Call, Site: o.Site, Process: o.Process}
	if o.Stack != "" {
		s.Stack = strings.Split(o.Stack, "\n")
	}
	if o.Kind == OpWrite {
		s.Length = len(o.Data)
	}
	var lostBytes int64
	var anyLost, anyKept bool
	for i, e := range img.pending {
		if e.Op != index || e.barrier {
			continue
		}
		anyLost, anyKept = anyLost || img.lost[i], anyKept || !img.lost[i]
		if !img.lost[i] || !e.storesData() || o.Kind != OpWrite {
			continue
		}
		if lostBytes += e.end - e.start; len(s.LostBytes) > 0 && s.LostBytes[len(s.LostBytes)-1].End == e.start {
			s.LostBytes[len(s.LostBytes)-1].End = e.end
		} else {
			s.LostBytes = append(s.LostBytes, Range{e.start, e.end})
		}
	}
	grew := o.end() <= img.state.Inode(o.Inode).Size && img.grewBy(index)
	switch {
	case index >= img.point:
		s.Fate = "later"
	case o.Kind == OpAck || o.onlyPersists():
		s.Fate = "done"
	case !anyLost:
		s.Fate = "persisted"
	case img.lostOnlyTime(index):
		s.Detail = "the file has its new content, but an old modification time"
	case !anyKept && !grew && lostBytes == int64(s.Length):
		s.Fate = "lost"
	case img.keptOnlyTime(index):
		s.Detail = "the file has a new modification time, but its old content"
	case img.model == Kill:
		s.Detail = fmt.Sprintf("the kill stopped it after %s", countBytes(int64(s.Length)-lostBytes))
	case o.Kind == OpRename && img.state.Lookup(o.To) == o.Inode:
		s.Detail = "the file has both names"
	case o.Kind == OpRename:
		s.Detail = "only the file that it replaces is gone"
	case o.Kind == OpTruncate:
		s.Detail = "the file kept its size, but has zeros after the new end"
	case lostBytes == 0:
		s.Detail = "the file did not grow"
	case lostBytes == int64(s.Length):
		s.Detail = "the file grew, but the data was lost"
	default:
		s.Detail = fmt.Sprintf("%d bytes were lost, the first at offset %d", lostBytes, s.LostBytes[0].Start)
	}
	return s
}

// grewBy reports whether a write extended its file, as the running workload saw it.
func (img candidate) grewBy(index int) bool {
	write := &img.Ops[index]
	var size int64
	for i := range img.Ops[:index] {
		if o := &img.Ops[i]; o.Inode == write.Inode && o.Kind == OpTruncate {
			size = o.Offset
		} else if o.Inode == write.Inode && o.Kind == OpWrite {
			size = max(size, o.end())
		}
	}
	return write.Kind == OpWrite && write.end() > size
}

var (
	terminalColour = regexp.MustCompile("\x1b\\[[0-9;]*m")
	manyZeros      = regexp.MustCompile("\x00{4,}")
)

// Printable removes colour codes from a program's output. It escapes other control characters except
// tabs and newlines, and bytes that are not UTF-8. It counts runs of zeros, which are the usual sign of lost data.
func Printable(text string) string {
	text = terminalColour.ReplaceAllString(text, "")
	text = manyZeros.ReplaceAllStringFunc(text, func(zeros string) string { return fmt.Sprintf("[%d NUL bytes]", len(zeros)) })

	var b strings.Builder
	for len(text) > 0 {
		r, size := utf8.DecodeRuneInString(text)
		isInvalid := r == utf8.RuneError && size == 1
		switch {
		case r == '\r':
		case r == 0:
			b.WriteString(`\0`)
		case isInvalid || unicode.IsControl(r) && r != '\n' && r != '\t':
			b.WriteString(strings.Trim(strconv.Quote(text[:size]), `"`))
		default:
			b.WriteRune(r)
		}
		text = text[size:]
	}
	return b.String()
}
