package crash

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode"
)

// Explanation says what a crash did to the operations before it.
type Explanation struct {
	Model      Model    `json:"model"`
	SectorSize int64    `json:"sector_size"`
	Point      int      `json:"crash_after_operation"`
	Acked      int      `json:"acknowledgements"`
	Cause      string   `json:"cause"`            // one sentence
	Context    string   `json:"context,omitzero"` // see Recording.Context
	Steps      []Step   `json:"operations"`       // the first lost operations and what overtook them
	MoreLost   int      `json:"more_lost,omitzero"`
	Lost       []string `json:"-"` // all lost or torn operations
}

// Step is an operation and its fate in a crash.
type Step struct {
	Number    int     `json:"number"` // counts the workload's operations from 1
	Fate      string  `json:"fate"`   // lost, torn, persisted or done
	Operation string  `json:"operation"`
	Detail    string  `json:"detail,omitzero"` // how a write was torn
	File      string  `json:"file,omitzero"`
	Offset    int64   `json:"offset"`
	Length    int     `json:"length,omitzero"`
	Call      string  `json:"system_call,omitzero"`
	Site      string  `json:"site,omitzero"`
	LostBytes []Range `json:"lost_ranges,omitempty"` // of a write, in ascending order
}

// Range is a part of a file.
type Range struct {
	Start int64 `json:"start"`
	End   int64 `json:"end"`
}

// Explain replays the recording to describe the image.
func (img Image) Explain() Explanation {
	return img.at(newDevice(img.Recording, img.Model, 0)).explain()
}

func (img candidate) explain() Explanation {
	const maxShown = 6
	lost := img.lostOps(img.lost)
	cause, witness := img.cause(lost)
	x := Explanation{Model: img.model, SectorSize: img.sectorSize(), Point: img.point - img.SetupOps, Acked: len(img.acked),
		Cause: cause, Context: img.Context, MoreLost: max(0, len(lost)-maxShown)}
	shown := slices.Concat(lost[:min(len(lost), maxShown)], []int{witness, img.point - 1})
	slices.Sort(shown)
	for _, i := range slices.Compact(shown) {
		if i >= img.SetupOps {
			x.Steps = append(x.Steps, img.step(i))
		}
	}
	for _, i := range lost {
		x.Lost = append(x.Lost, img.Ops[i].String())
	}
	return x
}

// String returns the cause, the operations involved and the crash, in several lines.
func (x Explanation) String() string {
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
	}
	if x.MoreLost > 0 {
		fmt.Fprintf(&b, "      and %d more lost operations\n", x.MoreLost)
	}
	return b.String() + x.Summary()
}

// Summary says when the crash happened and which models allow it.
func (x Explanation) Summary() string {
	return strings.TrimSpace(fmt.Sprintf("Crash after operation %d, with %d acknowledged. %s %s", x.Point, x.Acked, map[Model]string{
		Kill:  "Killing the process is enough (models kill, ext4, posix).",
		Ext4:  "Needs a power failure (models ext4, posix).",
		POSIX: "Needs model posix; not found under ext4 or kill.",
	}[x.Model], x.Context))
}

// cause explains the image in a sentence. witness is the last operation that
// overtook the first lost one, or -1.
func (img candidate) cause(lost []int) (sentence string, witness int) {
	switch {
	case img.point == img.SetupOps:
		return "The check fails before the workload's first operation.", -1
	case len(lost) == 0:
		return fmt.Sprintf("Nothing was lost: the process stopped after the %v.", &img.Ops[img.point-1]), -1
	}
	first := &img.Ops[lost[0]]
	step, outcome := img.step(lost[0]), "did not persist"
	lostAllData := len(step.LostBytes) > 0 && step.LostBytes[0] == Range{first.Offset, first.end()}
	if step.Fate == "torn" && !lostAllData {
		if outcome = "persisted only in part"; len(lost) == 1 && len(step.LostBytes) > 0 {
			return fmt.Sprintf("The %v was torn.", first), -1
		}
	}
	for i := img.point - 1; i > lost[0]; i-- {
		_, isLost := slices.BinarySearch(lost, i)
		switch o := &img.Ops[i]; {
		case o.Kind == OpAck:
			return fmt.Sprintf("%.40q was acknowledged, but the %v before it %s.", o.Data, first, outcome), i
		case o.Kind != OpSync && !isLost:
			return fmt.Sprintf("The %v persisted, but the %v before it %s.", o, first, strings.TrimSuffix(outcome, " persist")), i
		}
	}
	if step.Fate == "torn" && lostAllData {
		outcome = "extended the file, but its data did not persist"
	}
	return fmt.Sprintf("The %v %s.", first, outcome), -1
}

// step says what the crash did to an operation.
func (img candidate) step(index int) Step {
	o := &img.Ops[index]
	s := Step{Number: index + 1 - img.SetupOps, Fate: "torn", Operation: o.String(), File: o.Path.String(),
		Offset: o.Offset, Call: o.Call, Site: o.Site}
	if o.Kind == OpWrite {
		s.Length = len(o.Data)
	}
	var lostBytes int64
	var anyLost, anyKept bool
	for i, e := range img.pending {
		if e.Op != index {
			continue
		}
		anyLost, anyKept = anyLost || img.lost[i], anyKept || !img.lost[i]
		if !img.lost[i] || !e.storesData() {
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
	case o.Kind == OpAck || o.Kind == OpSync:
		s.Fate = "done"
	case !anyLost:
		s.Fate = "persisted"
	case !anyKept && !grew && lostBytes == int64(s.Length):
		s.Fate = "lost"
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

var terminalColour = regexp.MustCompile("\x1b\\[[0-9;]*m")

// Printable removes colour codes from a program's output, and replaces other control
// characters except tabs and newlines.
func Printable(text string) string {
	return strings.Map(func(r rune) rune {
		if r == '\r' {
			return -1
		} else if unicode.IsControl(r) && r != '\n' && r != '\t' {
			return unicode.ReplacementChar
		}
		return r
	}, terminalColour.ReplaceAllString(text, ""))
}
