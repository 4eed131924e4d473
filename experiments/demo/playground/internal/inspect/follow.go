package inspect

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"sort"
	"strings"
	"time"

	"tornpage/checkers"
	"tornpage/engine/page"
	"tornpage/experiments/demo/recording"
	"tornpage/experiments/design/mirrored"
	"tornpage/experiments/harness/pagehistory"
	"tornpage/experiments/harness/run"
	"tornpage/internal/format"
)

// A storage node of the design quorum reaches these marks when it has caught up from a peer.
const (
	gossipMark   = "quorum.gossip-filled" // by fetching WAL
	pageCopyMark = "quorum.filled"        // by copying pages
)

// Scene is one step in the life of a write. It has the JSON of demo.Step, so that the lesson player shows it.
type Scene struct {
	Kind    string        `json:"kind"` // names the scene in an address
	At      time.Duration `json:"at_ns"`
	Text    string        `json:"text"`
	View    View          `json:"view"`
	Note    string        `json:"note,omitempty"` // shown below the text
	Outcome string        `json:"-"`              // a few words for a comparison of runs, or ""
}

// View is the picture of a scene. It has one of Write, Chain and Table.
type View struct {
	Title string     `json:"title"`
	Write *WriteView `json:"write,omitempty"`
	Chain *ChainView `json:"stored,omitempty"`
	Table []TableRow `json:"table,omitempty"`
}

// TableRow has the JSON of demo.TableRow.
type TableRow struct {
	Cells []string `json:"cells"`
	Tone  string   `json:"tone"`
}

// Write is an acknowledged transaction of a run, and the first row that it changed.
type Write struct {
	Title string // "c2 writes key 5 = 35"

	*inspector
	run    *recording.Recording
	index  int // of its commit record in the recording
	change int // the index of the record that changed the row
	image  int // the index of the record with the full-page image that the change builds on, or -1
	commit recording.WALRecord
	writer *recording.Node
	client string
	isCut  bool // the run has the student's power cut
	isLost bool // in that cut

	page   page.ID
	record *pagehistory.Record // that changed the row
	row    string              // its name
	value  string              // that it got: "= 35"
	others int                 // how many further rows the transaction changed
}

// FindWrite returns the first write whose commit record is appended at or after a time, or else the last one.
// It considers only writes that are acknowledged before end. The recording must have its pages.
func FindWrite(r *recording.Recording, at, end time.Duration) (*Write, error) {
	if r.Encrypted {
		return nil, errors.New("a write cannot be followed onto encrypted disks")
	}

	var last *Write
	in := newInspector(r.Pages)
	for i, commit := range r.Records {
		if !commit.Commit || commit.Op == nil || commit.Acknowledged >= end {
			continue
		}
		if w := in.newWrite(r, i); w.record != nil {
			last = w
		}
		if last != nil && last.commit.Appended >= at {
			break
		}
	}
	if last == nil && !slices.ContainsFunc(r.Records, func(c recording.WALRecord) bool { return c.Commit }) {
		return nil, errors.New("no acknowledged write can be followed, because this run logs no commit record; choose another design or workload")
	} else if last == nil {
		return nil, fmt.Errorf("until %s, this run has no acknowledged write that changes a page and commits in the WAL; choose another design, workload or moment", formatTime(end))
	}

	indexOf := func(record *pagehistory.Record) int {
		return slices.IndexFunc(r.Records, func(c recording.WALRecord) bool {
			return c.LSN == record.End.String() && c.Discarded > last.commit.Appended
		})
	}
	last.change, last.image = indexOf(last.record), -1

	// An image matters only to a writer with data files, whose pages can be torn.
	for _, record := range r.Pages.Records(last.page) {
		if record.Image && record.Event <= last.record.Event && record.End <= last.record.End && slices.Contains(in.storing, last.writer.Machine) {
			last.image = indexOf(record)
		}
	}
	return last, nil
}

func (in *inspector) newWrite(r *recording.Recording, index int) *Write {
	commit := r.Records[index]
	w := &Write{inspector: in, run: r, index: index, commit: commit, client: run.ClientName(commit.Op.Worker)}
	opened := r.Opened.Between(0, commit.Appended+1)
	w.writer = r.Nodes[opened[len(opened)-1].Value]

	// A transaction ID can be used again only after a recovery.
	changed := map[string]bool{}
	for _, c := range in.history.Copies {
		for _, e := range c.Events {
			if e.Kind != pagehistory.Logged || e.Record.XID != commit.XID || e.At < opened[len(opened)-1].At || e.At > commit.Appended || c.ID.Rel.HasParts() {
				continue
			}
			writes := in.writesOf(c.ID)
			for _, name := range writes.changedRows(e.Record) {
				changed[fmt.Sprint(c.ID.Rel, name)] = true
				text := writes.rows(e.Record.Content)[name]
				if text, isNew := strings.CutSuffix(text, fmt.Sprintf(" (txn %d)", commit.XID)); isNew && (w.record == nil || e.Record.End < w.record.End) {
					w.page, w.record, w.row, w.value = c.ID, e.Record, name, text
					w.Title = fmt.Sprintf("%s writes %s %s", w.client, name, text)
				}
			}
		}
	}
	w.others = len(changed) - 1
	return w
}

// Life returns the scenes of the write in time order, until a time or the end of the workload.
func (w *Write) Life(end time.Duration) []Scene {
	scenes := slices.Concat(w.pageScenes(), w.logScenes(), w.replicaScenes())
	scenes = slices.DeleteFunc(scenes, func(s Scene) bool { return s.At >= min(end, w.run.WorkloadEnd) })
	slices.SortStableFunc(scenes, func(a, b Scene) int { return cmp.Compare(a.At, b.At) })
	return scenes
}

// scene returns a scene with the picture of its moment.
func (w *Write) scene(kind string, at time.Duration, text, outcome string) Scene {
	steps := w.pageSteps(w.writer)
	return Scene{Kind: kind, At: at, Text: text, View: w.view(at, steps[stepsUntil(steps, at)-1].Page), Outcome: outcome}
}

// pageSteps returns the steps of the write's page on a server, or none if it does not have the page.
func (w *Write) pageSteps(server *recording.Node) []Step {
	if c := w.history.Copy(server.Machine, w.page); c != nil {
		return w.steps(c, w.record)
	}
	return nil
}

// stepsUntil counts the steps up to a time.
func stepsUntil(steps []Step, at time.Duration) int {
	return sort.Search(len(steps), func(i int) bool { return steps[i].At > at })
}

// pageScenes follows the row from the buffer pool to a data file or to a chain of deltas.
func (w *Write) pageScenes() (scenes []Scene) {
	server, steps := w.writer, w.pageSteps(w.writer)
	add := func(kind string, isWanted func(pagehistory.Event) bool, text string) (found bool) {
		i := slices.IndexFunc(steps, func(s Step) bool { return isWanted(s.last) })
		if i < 0 || w.record.IsLost(steps[i].Event) {
			return false
		}
		if w.isOverwritten(steps[i].Event) && kind != "change" {
			text += " A later write has changed the row again."
		}

		scene := w.scene(kind, steps[i].At, text, "")
		if chain := steps[i].Chain; chain != nil {
			// Storage may apply a record before its commit is durable. That would interrupt the story of the commit.
			scene.At, scene.View = max(scene.At, w.commit.Acknowledged+1), View{Title: "The row's page on " + server.Name, Chain: chain}
			if kind == "delta" {
				scene.Outcome = "a read replays " + format.Plural(chain.Deltas, "delta")
			}
		}
		scenes, steps = append(scenes, scene), steps[i:]
		return true
	}
	hasRow := func(v *pagehistory.Version) bool { return page.LSNOf(w.page, v.Page()) >= w.record.End }

	text := fmt.Sprintf("%s. The row changes in %s's buffer pool, and a WAL record describes the change. Both are only in memory.", w.Title, server.Name)
	if w.others > 0 {
		text += fmt.Sprintf(" The transaction changes %s.", format.Plural(w.others, "more row"))
	}
	add("change", func(e pagehistory.Event) bool { return e.Record == w.record }, text)

	if slices.Contains(w.storing, server.Machine) {
		changed := steps
		add("buffered", func(e pagehistory.Event) bool { return e.Kind == pagehistory.Buffered && hasRow(e.Buffer) },
			"The page leaves the buffer pool. It goes to the double-write buffer first, and is synced there.")
		add("written", func(e pagehistory.Event) bool { return e.Kind == pagehistory.Written && hasRow(e.File) },
			"The page is written to its data file, but not yet synced. By the write-ahead rule, a page may be written only after its changes are synced in the WAL.")
		if i := slices.IndexFunc(changed, func(s Step) bool { return s.last.Kind == pagehistory.CheckpointBegun && s.At > w.commit.Appended }); i >= 0 {
			add("checkpoint", func(e pagehistory.Event) bool { return e.Kind == pagehistory.CheckpointDone && e.At >= changed[i].At },
				"A checkpoint has synced the data file. Redo now starts after this write, so its WAL can be recycled.")
		}
		return scenes
	}

	isStored := func(e pagehistory.Event) bool { return e.Record.End >= w.record.End }
	for _, server = range w.run.Nodes {
		if steps = w.pageSteps(server); len(steps) == 0 || steps[0].Chain == nil {
			continue
		}

		name := server.Role + " " + server.Name
		text = fmt.Sprintf("%s never writes the page. The %s adds the WAL record to the page's chain as a delta, and a read replays the chain.", w.writer.Name, name)
		isDelta := func(e pagehistory.Event) bool { return e.Kind == pagehistory.DeltaStored && isStored(e) }
		if !replacesPage(w.record) && add("delta", isDelta, text) {
			text = fmt.Sprintf("The %s now has an image of the page that includes the write, so reads need no older delta.", name)
		} else {
			text = fmt.Sprintf("%s never writes the page. The %s keeps an image of it, which it has made from the WAL.", w.writer.Name, name)
		}
		add("image", func(e pagehistory.Event) bool { return e.Kind == pagehistory.ImageStored && isStored(e) }, text)
		if len(scenes) > 1 {
			break
		}
	}
	return scenes
}

// isOverwritten reports whether another transaction has changed the row before an event.
func (w *Write) isOverwritten(event uint64) bool {
	page := w.writesOf(w.page)
	return slices.ContainsFunc(page.records[page.number(w.record):], func(r *pagehistory.Record) bool {
		return r.Event < event && r.XID != w.commit.XID && r.XID != 0 && slices.Contains(page.changedRows(r), w.row)
	})
}

// walCopy is the commit record on one node's disk.
type walCopy struct {
	node *recording.Node
	recording.Copy
}

// copies returns the copies of the commit record in the order of their syncs, and the nodes that keep WAL.
func (w *Write) copies() (copies []walCopy, logs []*recording.Node) {
	for _, node := range w.run.Nodes {
		if len(node.Log) > 0 {
			logs = append(logs, node)
		}
		if i := slices.IndexFunc(node.Log, func(c recording.Copy) bool { return c.Record == w.index }); i >= 0 {
			copies = append(copies, walCopy{node, node.Log[i]})
		}
	}
	slices.SortStableFunc(copies, func(a, b walCopy) int { return cmp.Compare(a.Synced, b.Synced) })
	return copies, logs
}

// syncedCopies returns the copies of the commit record that were synced by a time.
func (w *Write) syncedCopies(at time.Duration) []walCopy {
	copies, _ := w.copies()
	return slices.DeleteFunc(copies, func(c walCopy) bool { return c.Synced > at })
}

// isAnswered reports whether the answer to the client has been sent by a time. A power cut does not stop it then.
func (w *Write) isAnswered(at time.Duration) bool {
	arrived := w.run.Records[w.index].Acknowledged
	return w.isLogged(at+1) && arrived != 0 && (arrived <= at || w.isCut || slices.ContainsFunc(w.run.Messages, func(m recording.Message) bool {
		return m.Arrived == arrived && m.Sent <= at && w.run.Nodes[m.To].Client
	}))
}

// flushedTogether returns the other commit records that the first flush of this one covered.
func (w *Write) flushedTogether() (records []int) {
	copies, _ := w.copies()
	if len(copies) == 0 {
		return nil
	}
	for _, c := range copies[0].node.Log {
		if c.Synced == copies[0].Synced && w.run.Records[c.Record].Commit && c.Record != w.index {
			records = append(records, c.Record)
		}
	}
	return records
}

// logScenes follows the commit record to the disks, and the answer to the client.
func (w *Write) logScenes() []Scene {
	copies, logs := w.copies()
	commit, writer := w.commit, w.writer.Name
	scenes := []Scene{w.scene("append", commit.Appended, writer+" appends the commit record to the WAL. It is still only in memory.", "")}

	waited := formatTime(commit.Op.End - commit.Op.Start)
	text := fmt.Sprintf("%s is told that its write has committed, %s after it asked.", w.client, waited)
	text += w.describeStale(commit.Acknowledged)
	answer := w.scene("answer", commit.Acknowledged, text, "committed after "+waited)
	if len(copies) == 0 || copies[0].Synced > commit.Acknowledged {
		answer.Text += " No disk is known to have the commit yet."
	}
	if len(copies) == 0 {
		return append(scenes, answer)
	}

	// A page can be written before its transaction commits. The flush that allows this then needs a scene of its own.
	first := copies[0]
	if i := slices.IndexFunc(first.node.Log, func(c recording.Copy) bool { return c.Record == w.change }); i >= 0 && first.node.Log[i].Synced < first.Synced {
		scenes = append(scenes, w.scene("ahead", first.node.Log[i].Synced, first.node.Name+" flushes its WAL as far as the change, without the commit record.", ""))
	}

	together := w.flushedTogether()
	text = first.node.Name + " flushes its WAL: the commit record is now on its disk."
	if len(together) > 0 {
		queued := w.run.Records[max(w.index, slices.Max(together))].Appended
		scenes = append(scenes, w.scene("queued", queued, "The commit records of several clients are waiting in memory for the next flush.", ""))
		text += fmt.Sprintf(" The one flush covers this commit and %s: that is group commit.", format.Plural(len(together), "other"))
	}
	scenes = append(scenes, w.scene("flush", first.Synced, text, format.Plural(len(together)+1, "commit")+" in one flush"))

	if n := commit.Required; n > 1 && n <= len(copies) && copies[n-1].Synced <= commit.Acknowledged {
		const longWait = 20 * time.Millisecond // several times as long as a healthy commit takes
		if at := first.Synced + longWait; at < copies[n-1].Synced {
			count := slices.IndexFunc(copies, func(c walCopy) bool { return c.Synced > at })
			text = fmt.Sprintf("%s still has no answer: the commit record has only %d of the %d copies that %s waits for.", w.client, count, n, writer)
			scenes = append(scenes, w.scene("waiting", at, text, fmt.Sprintf("no answer with %d of %d copies", count, n)))
		}

		// Spares keep WAL too, but not for the same group at the same time.
		last := copies[n-1]
		members := min(len(logs), max(n, cmp.Or(last.node.Copies, len(logs))))
		text = fmt.Sprintf("Now %d of the %d %ss have synced it. That is the write quorum: %s waits for their replies, and for no others.", n, members, last.node.Role, writer)
		if n == members {
			text = fmt.Sprintf("%s has synced the commit record too, and replies. %s answers the client only after that reply.", last.node.Name, writer)
		}
		scenes = append(scenes, w.scene("copies", last.Synced, text+w.describeStale(last.Synced), ""))
	}
	return slices.Concat(scenes, []Scene{answer}, w.lateScenes(copies[len(copies)-1], len(copies)))
}

// describeStale returns a sentence about the copies that commits do not wait for at a time, or "".
func (w *Write) describeStale(at time.Duration) string {
	var stale []string
	for _, node := range w.run.Nodes {
		if w.run.Gauge(node.Name, mirrored.StaleGauge).At(at) == 1 {
			stale = append(stale, node.Name)
		}
	}
	if stale == nil {
		return ""
	}
	return fmt.Sprintf(" Commits no longer wait for %s, which are recorded as stale.", format.List(stale))
}

// lateScenes shows the last of several copies, if it takes twice as long as the client waited.
func (w *Write) lateScenes(last walCopy, copies int) (scenes []Scene) {
	commit, name := w.commit, last.node.Name
	if copies < 2 || last.Synced <= commit.Acknowledged+commit.Op.End-commit.Op.Start {
		return nil
	}

	if i := slices.IndexFunc(last.node.Log, func(c recording.Copy) bool { return c.Record > w.index }); i >= 0 && last.node.Log[i].Synced < last.Synced {
		scenes = append(scenes, w.scene("gap", last.node.Log[i].Synced, name+" syncs later records, but still lacks this write: its WAL has a gap.", ""))
	}

	text := fmt.Sprintf("%s syncs the commit record only now, %s after the client was answered.", name, formatTime(last.Synced-commit.Acknowledged))
	late := w.scene("late", last.Synced, text, "")
	if fetches := w.run.Marks(name, gossipMark).Between(commit.Appended, last.Synced+1); len(fetches) > 0 {
		peer := w.lastSender(last.node, fetches[len(fetches)-1].At)
		late.Text += fmt.Sprintf(" It has fetched the missing records from its peer %s: that is gossip.", peer)
		disk := late.View.Write.Disk
		place := &disk[slices.IndexFunc(disk, func(p Place) bool { return p.Server == name })]
		place.Fetched, place.Note = peer, "✓ fetched from "+peer
	}
	return append(scenes, late)
}

// lastSender returns the peer whose message reached a node last before a time.
func (w *Write) lastSender(node *recording.Node, at time.Duration) (peer string) {
	var latest time.Duration
	for _, m := range w.run.Messages {
		if from := w.run.Nodes[m.From]; w.run.Nodes[m.To] == node && from.Role == node.Role && latest <= m.Arrived && m.Arrived <= at {
			peer, latest = from.Name, m.Arrived
		}
	}
	return peer
}

// replicaScenes shows the first read view that passes the commit, with what clients read before and after.
func (w *Write) replicaScenes() []Scene {
	for _, node := range w.run.Nodes {
		applied := node.Applied.Between(w.commit.Appended, min(w.commit.Discarded, w.run.WorkloadEnd))
		i := slices.IndexFunc(applied, func(s recording.Sample) bool { return s.Value > int64(w.index) })
		if i < 0 || node == w.writer {
			continue
		}

		text := fmt.Sprintf("%s has replayed the commit record. Its readers saw none of the transaction before, and now see all of it.", node.Name)
		replayed := w.scene("replica", applied[i].At, text, "")
		table, staleAt := w.readsOn(node.Name)
		if len(table) < 4 || table[len(table)-1].Tone != "good" || staleAt < w.commit.Appended {
			return []Scene{replayed}
		}

		title := "What clients read on " + node.Name
		replayed.View, replayed.Outcome = View{Title: title, Table: table}, "readers see all of the write"
		text = node.Name + " has not replayed the commit record yet, so its readers still get the old values."
		return []Scene{{Kind: "stale", At: min(staleAt, replayed.At-1), Text: text, View: View{Title: title, Table: table[:len(table)-1]}, Outcome: "readers see none of the write"}, replayed}
	}
	return nil
}

// readsOn lists the write, and the nearest reads of its keys on a replica. staleAt is the time of the last read that misses it.
func (w *Write) readsOn(replica string) (table []TableRow, staleAt time.Duration) {
	op := w.commit.Op
	if len(op.Keys) == 0 || len(op.Keys) > 4 {
		return nil, 0
	}
	header, written := []string{""}, []string{"This write"}
	for i, key := range op.Keys {
		header, written = append(header, fmt.Sprint("key ", key)), append(written, fmt.Sprint(op.Values[i]))
	}
	header, written = append(header, "sees"), append(written, "")

	var before, after []TableRow
	for _, read := range w.run.Result.History.Ops {
		isUnread := func(key int64) bool { return !slices.Contains(read.Keys, key) }
		if read.Kind != checkers.View || read.Outcome != checkers.Committed || read.Host != replica || read.Token == 0 || slices.ContainsFunc(op.Keys, isUnread) {
			continue
		}
		cells := []string{"Read at " + formatTime(read.End)}
		for _, key := range op.Keys {
			cells = append(cells, fmt.Sprint(read.Results[slices.Index(read.Keys, key)]))
		}
		if read.Token < op.Token {
			before, staleAt = append(before, TableRow{append(cells, "none of it"), "neutral"}), read.End
		} else if slices.Equal(cells[1:], written[1:len(cells)]) {
			after = append(after, TableRow{append(cells, "all of it"), "good"})
		} else {
			after = append(after, TableRow{append(cells, "a later write"), "good"})
		}
	}
	return slices.Concat([]TableRow{{Cells: header}, {written, "good"}}, before[max(0, len(before)-2):], after[:min(1, len(after))]), staleAt
}
