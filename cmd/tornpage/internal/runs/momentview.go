package runs

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"tornpage/checkers"
	"tornpage/cmd/tornpage/internal/app"
	"tornpage/engine/page"
	"tornpage/experiments/replay/moment"
	"tornpage/internal/format"
)

type MomentJSON struct {
	Event     uint64              `json:"event"`
	Events    uint64              `json:"events"`
	AtNS      int64               `json:"at_ns"`
	Through   uint64              `json:"through_event"`              // the last event of the same crash
	Text      string              `json:"text"`                       // the event as a sentence
	Servers   map[string][]string `json:"server_positions,omitempty"` // the WAL positions that each last reached or reported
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
func (v *view) look(now *moment.Moment, q query) (*MomentJSON, error) {
	j := &MomentJSON{
		Event: now.Event.N, Through: now.Through, Events: v.Run.Events, AtNS: int64(now.Event.At), Text: now.Event.Text, Servers: map[string][]string{},
		Processes: now.Processes(), Faults: v.Run.Record().FaultsAt(now.Through), Log: now.Positions(), Torn: now.TornPages(),
	}
	for _, p := range j.Processes {
		positions := now.ServerPositions(p.Name)
		for _, name := range sortedKeys(positions) {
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
	if q == (query{}) {
		return j, nil
	}

	err := now.Disks(func(disks moment.Disks) {
		if q.page != nil {
			j.Page = pageOf(now, disks, *q.page)
		}
		if q.records != nil {
			j.Records = now.Records(*q.records, recordsShown)
			if found, end := disks.Log(); end != "" {
				j.LogEnd = fmt.Sprintf("%s since the redo point; %s", format.Plural(len(found), "record"), end)
			}
		}
		if q.files {
			j.Files = disks.Files()
		}
	})
	if err != nil {
		return nil, app.Unknown(err, "try: tornpage determinism "+v.sc.Name)
	}
	return j, nil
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

// show prints a moment.
func (v *view) show(now *moment.Moment, q query) error {
	j, err := v.look(now, q)
	if err != nil {
		return err
	} else if v.a.JSON {
		return v.a.PrintJSON(j)
	}
	out := v.a.Out
	fmt.Fprintf(out, "after event %s of %s, at %v\n  %s\n", format.Count(j.Event), format.Count(j.Events), time.Duration(j.AtNS), j.Text)
	if j.Through > j.Event {
		fmt.Fprintf(out, "  the state includes the faults up to event %s, which happen at the same instant\n", format.Count(j.Through))
	}

	table := app.NewTable()
	for _, p := range j.Processes {
		state := p.State
		if !p.Up {
			state = v.a.Paint(app.Red, state)
		}
		table.AppendRow([]any{"  " + p.Name, "boot " + fmt.Sprint(p.Boots), "on " + p.Machine, state, strings.Join(j.Servers[p.Name], ", ")})
	}
	v.a.Print(table)
	fmt.Fprintf(out, "active faults: %s\n", app.Indent(app.Wrap(j.Faults), 2))
	label := "WAL positions"
	var places []string
	for _, p := range j.Log {
		value := p.LSN.String()
		if p.Name == "epoch" {
			value = fmt.Sprint(uint64(p.LSN))
			// Until a restarted writer has opened, these are the positions of its previous boot.
			label += fmt.Sprintf(" in the writer's boot %d", p.Boot)
		}
		places = append(places, fmt.Sprintf("%s %s", p.Name, value))
	}
	fmt.Fprintf(out, "%s:\n  %s\n", label, app.Indent(app.Wrap(places), 2))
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
func (v *view) showAnswer(now *moment.Moment, q query, j *MomentJSON) {
	v.showPage(j.Page)
	if q.records != nil {
		v.showRecords(now, j)
	}
	if q.files {
		v.showFiles(j.Files)
	}
}

func (v *view) showPage(j *pageJSON) {
	if j == nil {
		return
	}
	one := func(where string, lines []string, none string) {
		if lines == nil {
			lines = []string{none}
		}
		fmt.Fprintf(v.a.Out, "%s, %s\n  %s\n", j.Page, where, strings.Join(lines, "\n  "))
	}
	one(fmt.Sprintf("as it was in memory after its last WAL-logged change (event %d)", j.ChangedAt), j.Memory, "not modified since the writer started")
	one("on disk", j.Disk, "not in any file")
	if j.Sectors != "" {
		fmt.Fprintf(v.a.Out, "512-byte sectors (x: memory and disk differ, ignoring hint bits): %s\n", j.Sectors)
	}
	for _, file := range slices.Sorted(maps.Keys(j.SectorsByFile)) {
		if file != j.Place {
			fmt.Fprintf(v.a.Out, "sectors of the copy in %s: %s\n", file, j.SectorsByFile[file])
		}
	}
}

// showRecords shows the log around a position, and its end on disk.
func (v *view) showRecords(now *moment.Moment, j *MomentJSON) {
	table := app.NewTable("end LSN", "event", "state", "record")
	for _, r := range j.Records {
		state := v.a.Paint(app.Yellow, "not durable")
		switch {
		case r.Lost > 0:
			state = v.a.Paint(app.Red, fmt.Sprintf("lost, detected at event %d", r.Lost))
		case now.Durable(r):
			state = "durable"
		}
		table.AppendRow([]any{r.End, r.Event, state, r.Text})
	}
	v.a.Print(table)
	if j.LogEnd != "" {
		fmt.Fprintf(v.a.Out, "WAL on disk: %s\n", j.LogEnd)
	}
}

func (v *view) showFiles(files []moment.File) {
	table := app.NewTable("file", "bytes", "unsynced sectors", "sectors lost by fsync")
	table.SetColumnConfigs(app.AlignRight(2, 3, 4))
	for _, f := range files {
		table.AppendRow([]any{f.Name, format.Count(uint64(f.Size)), f.Dirty, f.Lost})
	}
	v.a.Print(table)
}
