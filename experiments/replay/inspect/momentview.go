// Package inspect prints the state of a run at an event, and is the shell of the command and of Go tests.
//
// This package is not supported API and may change in any release.
package inspect

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"tornpage/checkers"
	"tornpage/engine/page"
	"tornpage/experiments/harness/narrative"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/replay/moment"
	"tornpage/internal/format"
)

// View is a run that somebody looks into, with Show or Shell.
type View struct {
	*moment.Replay
	Out, Err     io.Writer
	Paint        func(colour, text string) string // takes an SGR code
	PrintVerdict func(*run.Traced)                // of a plan that the shell has changed
	PrintState   func(*MomentJSON) error          // optional: replaces the text of Show
	SavedAs      string                           // the file that the shell has last saved
}

const red, yellow, plain = "31", "33", "39"

// Query is what is to be shown of a moment beside its state.
type Query struct {
	Page    *page.ID
	Records *page.LSN
	Files   bool
}

type MomentJSON struct {
	Event     uint64              `json:"event"`
	Events    uint64              `json:"events"`
	AtNS      int64               `json:"at_ns"`
	Through   uint64              `json:"through_event"`              // the last event of the same crash
	Text      string              `json:"text"`                       // the event as a sentence
	Servers   map[string][]string `json:"server_positions,omitempty"` // the WAL positions that each last reached or reported
	Protocol  []string            `json:"protocol_state,omitempty"`   // a line for each server and subject
	Processes []moment.Process    `json:"processes"`
	Faults    []string            `json:"faults"`
	Log       []moment.Position   `json:"log"`
	UnderWay  []string            `json:"under_way"`
	Ended     []string            `json:"ended_last"`
	Torn      []moment.TornPage   `json:"torn_pages,omitempty"`
	InFlight  []string            `json:"in_flight,omitempty"` // the oldest message first
	Page      *pageJSON           `json:"page,omitempty"`
	Records   []moment.WALRecord  `json:"records,omitempty"`
	LogEnd    string              `json:"log_on_disk,omitempty"`
	Files     []moment.File       `json:"files,omitempty"`
}

type pageJSON struct {
	Page      string   `json:"page"`
	ChangedAt uint64   `json:"changed_at_event,omitempty"`
	Memory    []string `json:"writer"` // decoded
	Place     string   `json:"file,omitempty"`
	Disk      []string `json:"disk"`
	Sectors   string   `json:"sectors,omitempty"` // "=" or "x" for each

	SectorsByFile map[string]string `json:"sectors_by_file,omitempty"` // on every server that has the page
}

// recordsShown is how many records are shown on each side of a position.
const recordsShown = 8

// look gathers what is to be shown of a moment.
func (v *View) look(now *moment.Moment, q Query) (*MomentJSON, error) {
	j := &MomentJSON{
		Event: now.Event.N, Through: now.Through, Events: v.Run.Events, AtNS: int64(now.Event.At), Text: now.Event.Text, Servers: map[string][]string{},
		Processes: now.Processes(), Faults: v.Run.Record().FaultsAt(now.Through), Log: now.Positions(), Torn: now.TornPages(),
		Protocol: narrative.ProtocolState(v.Events[:now.Through]),
	}
	for _, p := range j.Processes {
		positions := now.ServerPositions(p.Name)
		for _, name := range slices.Sorted(maps.Keys(positions)) {
			j.Servers[p.Name] = append(j.Servers[p.Name], name+" "+positions[name].String())
		}
	}
	for _, e := range now.InFlight() {
		text := e.String()
		if e.Arrival != 0 {
			text += fmt.Sprintf("; arrives in event %d, at %v", e.Arrival, v.Events[e.Arrival-1].At)
		}
		j.InFlight = append(j.InFlight, text)
	}

	under, ended := now.Operations(3)
	j.UnderWay, j.Ended = opLines(under), opLines(ended)
	if q == (Query{}) {
		return j, nil
	}

	err := now.Disks(func(disks moment.Disks) {
		if q.Page != nil {
			j.Page = pageOf(now, disks, *q.Page)
		}
		if q.Records != nil {
			j.Records = now.Records(*q.Records, recordsShown)
			if found, end := disks.Log(); end != "" {
				j.LogEnd = fmt.Sprintf("%s since the redo point; %s", format.Plural(len(found), "record"), end)
			}
		}
		if q.Files {
			j.Files = disks.Files()
		}
	})
	return j, err
}

// opLines are operations as the history of a bundle has them.
func opLines(ops []checkers.Op) []string {
	h := checkers.History{Ops: ops}
	return strings.Split(strings.TrimSpace(h.String()), "\n")[1:]
}

func pageOf(now *moment.Moment, disks moment.Disks, id page.ID) *pageJSON {
	j := &pageJSON{Page: id.String()}
	disk, place := disks.Page(id)
	if disk != nil {
		isTorn := slices.ContainsFunc(now.TornPages(), func(t moment.TornPage) bool { return t.ID == id && t.File == place })
		j.Place, j.Disk = place, append(PageLines(id, disk, isTorn), "in "+place)
	}

	mine, event := now.Written(id)
	if mine == nil {
		return j
	}
	page.Seal(id, mine, disk != nil && disk.Checksum() != 0) // as it would be written
	j.ChangedAt, j.Memory = event, PageLines(id, mine, false)

	if disk != nil {
		j.Sectors, j.SectorsByFile = moment.Sectors(id, mine, disk), map[string]string{}
		disks.EachPage(id, func(p *page.Page, file string) { j.SectorsByFile[file] = moment.Sectors(id, mine, p) })
	}
	return j
}

// Show prints a moment.
func (v *View) Show(now *moment.Moment, q Query) error {
	j, err := v.look(now, q)
	if err != nil {
		return err
	} else if v.PrintState != nil {
		return v.PrintState(j)
	}
	out := v.Out
	fmt.Fprintf(out, "after event %s of %s, at %v\n  %s\n", format.Count(j.Event), format.Count(j.Events), time.Duration(j.AtNS), j.Text)
	if j.Through > j.Event {
		fmt.Fprintf(out, "  the state includes the faults up to event %s, which happen at the same instant\n", format.Count(j.Through))
	}

	table := v.newTable()
	for _, p := range j.Processes {
		state := p.State
		if !p.Up {
			state = v.Paint(red, state)
		}
		state = strings.TrimSpace(state + "  " + strings.Join(j.Servers[p.Name], ", "))
		fmt.Fprintf(table, "  %s\tboot %d\ton %s\t%s\n", p.Name, p.Boots, p.Machine, state)
	}
	_ = table.Flush()
	if j.Protocol != nil {
		fmt.Fprintf(out, "protocol state, as each server last sent it:\n  %s\n", strings.Join(j.Protocol, "\n  "))
	}

	fmt.Fprintf(out, "active faults: %s\n", strings.ReplaceAll(format.WrapList(j.Faults), "\n", "\n  "))
	label := "WAL positions"
	var places []string
	for _, p := range j.Log {
		value := p.LSN.String()
		if p.Name == "epoch" {
			value = fmt.Sprint(uint64(p.LSN))
			// Until a restarted writer has opened, these are the positions of its previous boot.
			label += fmt.Sprintf(" of the writer %s in its boot %d", p.Host, p.Boot)
		}
		places = append(places, fmt.Sprintf("%s %s", p.Name, value))
	}
	fmt.Fprintf(out, "%s:\n  %s\n", label, strings.ReplaceAll(format.WrapList(places), "\n", "\n  "))
	for _, o := range j.Ended {
		fmt.Fprintf(out, "  finished  %s\n", o)
	}
	for _, o := range j.UnderWay {
		fmt.Fprintf(out, "  running   %s\n", o)
	}

	const few = 4
	if n := len(j.InFlight); n > 0 {
		fmt.Fprintf(out, "%s in flight, the oldest first:\n  %s\n", format.Plural(n, "message"), strings.Join(j.InFlight[:min(n, few)], "\n  "))
	}
	for _, t := range j.Torn {
		fmt.Fprintf(out, "page %s in %s is torn since event %d; its sectors (n: new, o: old, =: unchanged): %s\n", t.Page, t.File, t.Event, t.Sectors)
	}
	v.showAnswer(now, q, j)
	return nil
}

// showAnswer prints the parts of a moment that a query has asked for.
func (v *View) showAnswer(now *moment.Moment, q Query, j *MomentJSON) {
	v.showPage(j.Page)
	if q.Records != nil {
		v.showRecords(now, j)
	}
	if q.Files {
		v.showFiles(j.Files)
	}
}

func (v *View) showPage(j *pageJSON) {
	if j == nil {
		return
	}
	one := func(where string, lines []string, none string) {
		if lines == nil {
			lines = []string{none}
		}
		fmt.Fprintf(v.Out, "%s, %s\n  %s\n", j.Page, where, strings.Join(lines, "\n  "))
	}
	one(fmt.Sprintf("as it was in memory after its last WAL-logged change (event %d)", j.ChangedAt), j.Memory, "not modified since the writer started")
	one("on disk", j.Disk, "not in any file")
	if j.Sectors != "" {
		fmt.Fprintf(v.Out, "512-byte sectors (x: memory and disk differ, ignoring hint bits): %s\n", j.Sectors)
	}
	for _, file := range slices.Sorted(maps.Keys(j.SectorsByFile)) {
		if file != j.Place {
			fmt.Fprintf(v.Out, "sectors of the copy in %s: %s\n", file, j.SectorsByFile[file])
		}
	}
}

// showRecords shows the log around a position, and its end on disk.
func (v *View) showRecords(now *moment.Moment, j *MomentJSON) {
	table := v.newTable() // it counts colour codes as text, so every state needs one
	fmt.Fprintf(table, "end LSN\tevent\t%s\trecord\n", v.Paint(plain, "as the writer knows it"))
	for _, r := range j.Records {
		state := v.Paint(yellow, "not durable")
		switch {
		case r.Lost > 0:
			state = v.Paint(red, fmt.Sprintf("lost, detected at event %d", r.Lost))
		case now.Durable(r):
			state = v.Paint(plain, "durable")
		}
		fmt.Fprintf(table, "%v\t%d\t%s\t%s\n", r.End, r.Event, state, r.Text)
	}
	_ = table.Flush()
	if j.LogEnd != "" {
		fmt.Fprintf(v.Out, "WAL on disk: %s\n", j.LogEnd)
	}
}

func (v *View) showFiles(files []moment.File) {
	table := v.newTable()
	fmt.Fprintln(table, "file\tbytes\tunsynced sectors\tsectors lost by fsync")
	for _, f := range files {
		fmt.Fprintf(table, "%s\t%s\t%d\t%d\n", f.Name, format.Count(uint64(f.Size)), f.Dirty, f.Lost)
	}
	_ = table.Flush()
}

// newTable aligns cells that end in tabs. The command's tables would add several modules to every user's go.mod.
func (v *View) newTable() *tabwriter.Writer { return tabwriter.NewWriter(v.Out, 0, 0, 2, ' ', 0) }
