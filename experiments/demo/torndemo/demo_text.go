package torndemo

import (
	"fmt"
	"strings"

	"tornpage/checkers"
	"tornpage/experiments/harness/run"
	"tornpage/internal/format"
	"tornpage/internal/screen"
)

// outcomes are the classes in words.
var outcomes = map[Class]string{
	Repaired: "REPAIRED", Silent: "SILENT CORRUPTION", Refused: "DETECTED, refuses to start", Safe: "SAFE",
	NoTear: "no page was torn", Undamaged: "torn, without damage", Latent: "LATENT DAMAGE", Unfit: "UNEXPECTED",
}

// field is a paragraph with a label in front.
func field(b *screen.Screen, label, format string, args ...any) {
	b.Paragraph(fmt.Sprintf("   %-11s", label), strings.Repeat(" ", 14), format, args...)
}

// Text is the report for people.
func (r *DemoReport) Text(opt screen.Options) string {
	b := &screen.Screen{Options: opt}
	r.intro(b)
	r.table(b)
	b.Line("")
	for i := range r.Runs {
		d := &r.Runs[i]
		if opt.Verbose && i > 0 {
			b.Line("")
		}
		b.Paragraph(b.Paint(screen.Bold, fmt.Sprintf("%d  %s:", i+1, d.Title))+" ", "   ", "%s", d.setting.lesson)
		if opt.Verbose {
			d.details(b)
		}
	}
	for i, line := range r.picture {
		if i == 0 {
			b.Line("")
			b.Heading(line)
			continue
		}
		b.Line("%s", letters(b, line))
	}
	r.real(b)
	r.next(b)
	return b.String()
}

// letters colours the sectors of a drawn page.
func letters(b *screen.Screen, line string) string {
	if !b.Color || !strings.HasPrefix(strings.TrimSpace(line), "|") {
		return line
	}
	line = strings.ReplaceAll(line, " N ", b.Paint(screen.Green, " N "))
	return strings.ReplaceAll(line, " o ", b.Paint(screen.Red, " o "))
}

func (r *DemoReport) intro(b *screen.Screen) {
	b.Heading(fmt.Sprintf("%s: one power failure, four settings (seed %d)", Title, r.Seed))
	b.Line("")
	b.Paragraph("", "", "Every commit is in the write-ahead log (WAL) when the power fails. Can recovery restore every row?")
	b.Line("")
	b.Paragraph("", "", "A table has %d rows on %d pages of 8 KiB. After a checkpoint, %d transactions each change one row and commit, so their WAL "+
		"records are on disk. The changed pages are written but not yet synced when the power fails. The disk writes only 512-byte "+
		"sectors atomically, so a page can end up TORN: part old, part new. Recovery then replays the WAL from the checkpoint. "+
		"A page's LSN is the WAL position of its last change.", r.Rows, r.Pages, r.Changes)
	b.Line("")
}

func (r *DemoReport) table(b *screen.Screen) {
	b.Heading(fmt.Sprintf("   %-22s %7s %6s  %-9s  %s", "full-page writes", "WAL per", "pages", "recovery", "outcome"))
	b.Heading(fmt.Sprintf("   %-22s %7s %6s", "", "txn (B)", "torn"))
	for i := range r.Runs {
		d := &r.Runs[i]
		b.Line("%d  %-22s %7d %6d  %-9s  %s", i+1, d.setting.Label, d.LogPerChange, len(d.Torn), d.brief(), d.outcome(b))
	}
}

// brief is what recovery did, in a few words.
func (d *DemoRun) brief() string {
	r := &d.Recovery
	switch {
	case r.Refusal != "":
		return "stopped"
	case r.Images > 0:
		return format.Plural(r.Images, "image")
	}
	return "no images"
}

func (d *DemoRun) outcome(b *screen.Screen) string {
	s := outcomes[d.Class]
	if d.Class == Silent {
		s += ", " + format.Plural(len(d.Wrong), "row")
	}
	switch d.Class {
	case Repaired, Safe:
		return b.Paint(screen.Green, s)
	case Refused:
		return b.Paint(screen.Yellow, s)
	case NoTear, Undamaged:
		return s
	}
	return b.Paint(screen.Red, s)
}

// details prints a run's WAL volume, recovery, wrong rows and verdicts.
func (d *DemoRun) details(b *screen.Screen) {
	images := "no page images"
	if d.Logged > 0 {
		images = format.Plural(d.Logged, "page image") + " included"
	}
	field(b, "WAL", "%d bytes, %s", d.LogBytes, images)
	field(b, "torn", "%s", d.torn())
	field(b, "recovery", "%s", d.recovery())
	d.rows(b)
	d.checks(b)
	b.Line("   %s", strings.Replace(d.Replay, " --set protection", " \\\n      --set protection", 1)) // too long for one line
}

func (d *DemoRun) torn() string {
	if len(d.Torn) == 0 {
		if d.setting.expected == Safe {
			return "none: each page write was atomic"
		}
		return fmt.Sprintf("none: with this seed the disk kept %s of the unsynced data", d.mode)
	}
	var blocks []string
	for _, p := range d.Torn {
		blocks = append(blocks, fmt.Sprint(p.Block))
	}
	return fmt.Sprintf("%s: blocks %s", format.Plural(len(d.Torn), "page"), strings.Join(blocks, " "))
}

func (d *DemoRun) recovery() string {
	r := &d.Recovery
	read := format.Plural(r.Records, "WAL record") + " read, "
	switch {
	case r.Refusal != "" && r.File != "":
		return fmt.Sprintf("%sthen stopped at a torn page: file %s, block %s, page LSN %s. Server error: %q",
			read, r.File, r.Block, r.LSN, r.Refusal)
	case r.Refusal != "":
		return fmt.Sprintf("%sthen stopped: %q", read, r.Refusal)
	case r.Images > 0:
		return fmt.Sprintf("%s%s restored: %s",
			read, format.Plural(r.Images, "page image"), d.fate())
	}
	return fmt.Sprintf("%snone with a page image: %s", read, d.fate())
}

// fate tells what became of the torn pages, and why.
func (d *DemoRun) fate() string {
	if len(d.Torn) == 0 {
		return "all rows are correct"
	}
	if len(d.Wrong)+len(d.Latent) == 0 && d.Recovery.Images > 0 {
		return fmt.Sprintf("all %d torn pages were repaired", len(d.Torn))
	}
	wrong, oldRight, newWrong := 0, 0, 0
	for _, p := range d.Torn {
		newer := p.Sectors[0] != 'o'
		switch {
		case p.Wrong > 0:
			wrong++
			if newer {
				newWrong++
			}
		case !newer:
			oldRight++
		}
	}
	s := fmt.Sprintf("%s corrupt, %d correct.", isOrAre(wrong, "torn page"), len(d.Torn)-wrong)
	if oldRight > 0 {
		s += fmt.Sprintf(" On %d correct pages the header kept its old LSN, so recovery replayed the later changes.", oldRight)
	}
	if newWrong > 0 {
		s += fmt.Sprintf(" On %d corrupt pages the header has the new LSN, so recovery skipped their WAL records.", newWrong)
	}
	return s
}

func isOrAre(n int, thing string) string {
	if n == 1 {
		return "1 " + thing + " is"
	}
	return format.Plural(n, thing) + " are"
}

// demoRows is how many wrong rows are listed; JSON has all.
const demoRows = 24

// rows lists the rows that read wrong.
func (d *DemoRun) rows(b *screen.Screen) {
	for i, r := range d.Wrong {
		label := ""
		if i == 0 {
			b.Line("   %-11s%3s %5s  %-10s %s", "wrong rows", "key", "block", "committed", "read back")
		}
		if i == demoRows {
			b.Line("   %-11s... and %d more (--json lists all)", label, len(d.Wrong)-i)
			return
		}
		row := fmt.Sprintf("   %-11s%3d %5d  %-10v %-15v ", label, r.Key, r.Block, r.Committed, r.ReadBack())
		b.Paragraph(row, strings.Repeat(" ", len(row)), "%s", r.why())
	}
}

// ReadBack returns what a client gets when it reads the row.
func (r *DemoRow) ReadBack() string {
	if r.Damage == damageRefused {
		return "an error"
	}
	return r.Read.String()
}

func (r *DemoRow) why() string {
	if r.Damage != damageBoth {
		return r.Damage
	}
	var vs []string
	for _, v := range r.Versions {
		vs = append(vs, fmt.Sprint(uint64(v)))
	}
	return "two visible versions: " + strings.Join(vs, " and ")
}

// checks says what the checkers found, and for one of them why.
func (d *DemoRun) checks(b *screen.Screen) {
	var hold, fail, undecided []string
	var tell *DemoVerdict
	for i := range d.Verdicts {
		v := &d.Verdicts[i]
		switch v.Result {
		case checkers.Holds.String():
			verdict := checkers.Verdict{Check: v.Check, Result: checkers.Holds, What: v.What}
			if run.Exception(verdict) == "" && !verdict.Vacuous() { // crash-safe makes one without full-page writes
				hold = append(hold, v.Check)
			}
			continue
		case checkers.Undecided.String():
			undecided = append(undecided, v.Check)
			continue
		}
		fail = append(fail, v.Check)
		// What was acknowledged and is gone is the easiest to understand.
		if tell == nil || v.Check == "durable" {
			tell = v
		}
	}

	results := "Passed: " + strings.Join(hold, ", ")
	if len(undecided) > 0 {
		results = "Undecided: " + strings.Join(undecided, ", ") + ". " + results
	}
	if tell == nil {
		field(b, "checks", "%s", results)
		return
	}
	field(b, "checks", "FAILED: %s. %s", strings.Join(fail, ", "), results)
	field(b, "", "%s: %s", tell.Check, tell.What)
}

// real holds the demo against a real server.
func (r *DemoReport) real(b *screen.Screen) {
	on, off, sums := r.RealServer[0], r.RealServer[2], r.RealServer[3]
	b.Line("")
	b.Heading("Measured on PostgreSQL 15.18, tearing one page per trial")
	b.Line("1  %d of %d repaired", on.Repaired, on.Trials)
	b.Line("2  %d of %d silently corrupt, and %d more with a damaged index", off.Silent, off.Trials, off.Latent)
	b.Line("3  %d of %d refused to start", sums.Refused, sums.Trials)
	if b.Verbose {
		b.Paragraph("   ", "   ", `Of the other trials, %d in setting 2 and %d in setting 3 tore a page created after the checkpoint,
			which redo rebuilds, and %d in setting 2 were undamaged. The header decides in PostgreSQL too: with a new first
			half, %d of %d heap pages were corrupt; with an old first half, %d of %d were undamaged. Setting 4 was not measured.`,
			off.NewPage, sums.NewPage, off.Undamaged, off.HeapNewFirst, off.HeapNewTrials, off.HeapOldFirst, off.HeapOldTrials)
	}
}

// next closes with what to try, or with what went otherwise than it should.
func (r *DemoReport) next(b *screen.Screen) {
	b.Line("")
	if !r.OK {
		b.Heading("Unexpected result")
		for i := range r.Runs {
			if d := &r.Runs[i]; d.Class != d.Expected {
				b.Paragraph("   ", "   ", "run %d ended as %s, expected %s", i+1, d.Class, d.Expected)
			}
		}
		if r.NextSeed != nil {
			b.Paragraph("   ", "   ", "With seed %d the power failure tears no page. Try:", r.Seed)
			b.Line("   tornpage demo --seed %d", *r.NextSeed)
		}
		b.Line("")
	}
	b.Line("Replay run 2: %s", r.Runs[1].Replay)
	b.Heading("Next (from a checkout: go run ./cmd/tornpage ...)")
	b.Line("   tornpage demo --verbose         wrong rows, verdicts and replay commands")
	b.Line("   tornpage demo --list            the other demos")
	b.Line("   tornpage hunt local/register    test the engine under random faults")
	b.Line("   tornpage list                   all scenarios")
}
