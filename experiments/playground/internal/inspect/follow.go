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
	"tornpage/experiments/internal/pagehistory"
	"tornpage/experiments/internal/recording"
	"tornpage/experiments/internal/run"
	"tornpage/internal/format"
)

// gossipMark is where a storage node of the design quorum has fetched WAL from a peer.
const gossipMark = "quorum.gossip-filled"

// Scene is one step in the life of a write. It has the JSON of demo.Step, so that the lesson player shows it.
type Scene struct {
	Kind string        `json:"kind"` // names the scene in an address
	At   time.Duration `json:"at_ns"`
	Text string        `json:"text"`
	View View          `json:"view"`
}

// View is the picture of a scene. Exactly one of the fields after From is set.
type View struct {
	Title string        `json:"title"`
	From  time.Duration `json:"from_ns,omitempty"` // the picture plays from this time

	Page    *PageView    `json:"page,omitempty"`
	Chain   *ChainView   `json:"stored,omitempty"`
	Commit  int          `json:"commit,omitempty"` // the WAL, with a mark on this record, counted from 1
	Cluster *ClusterView `json:"cluster,omitempty"`
	Table   []TableRow   `json:"table,omitempty"`
}

// ClusterView has the JSON of demo.ClusterView.
type ClusterView struct {
	Nodes []string          `json:"nodes"`
	Notes map[string]string `json:"notes"`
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
	commit recording.WALRecord
	writer *recording.Node
	client string

	page   page.ID
	record *pagehistory.Record // that changed the row
	row    string              // its name
	pages  []page.ID           // of all its rows
	others int                 // how many further rows the transaction changed
}

// FindWrite returns the first write whose commit record is appended at or after a time, or else the last one.
// The recording must have its pages.
func FindWrite(r *recording.Recording, at time.Duration) (*Write, error) {
	if r.Encrypted {
		return nil, errors.New("a write cannot be followed onto encrypted disks")
	}

	var last *Write
	in := newInspector(r.Pages)
	for i, commit := range r.Records {
		if !commit.Commit || commit.Op == nil {
			continue
		}
		if w := in.newWrite(r, i); w.record != nil {
			last = w
		}
		if last != nil && last.commit.Appended >= at {
			break
		}
	}
	if last == nil {
		return nil, errors.New("this run has no acknowledged write that changes a page and commits in the WAL; choose another design or workload")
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
				changed[fmt.Sprint(c.ID.Rel, name)], w.pages = true, append(w.pages, c.ID)
				text := writes.rows(e.Record.Content)[name]
				if text, isNew := strings.CutSuffix(text, fmt.Sprintf(" (txn %d)", commit.XID)); isNew && (w.record == nil || e.Record.End < w.record.End) {
					w.page, w.record, w.row, w.Title = c.ID, e.Record, name, fmt.Sprintf("%s writes %s %s", w.client, name, text)
				}
			}
		}
	}
	w.others = len(changed) - 1
	return w
}

// Life returns the scenes of the write in time order, until a time or the end of the workload.
func (w *Write) Life(end time.Duration) []Scene {
	scenes := slices.Concat(w.pageScenes(), w.logScenes(), w.replicaScene())
	scenes = slices.DeleteFunc(scenes, func(s Scene) bool { return s.At >= min(end, w.run.WorkloadEnd) })

	// Storage may apply a record before its commit is durable. That would interrupt the story of the commit.
	for i, s := range scenes {
		if s.View.Chain != nil {
			scenes[i].At = max(s.At, w.commit.Acknowledged+1)
		}
	}
	slices.SortStableFunc(scenes, func(a, b Scene) int { return cmp.Compare(a.At, b.At) })
	return scenes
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

func (w *Write) pageView(server *recording.Node, s Step) View {
	return View{Title: fmt.Sprintf("%s: %s", server.Name, w.catalog.name(w.history, w.page)), Page: s.Page, Chain: s.Chain}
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
		scenes, steps = append(scenes, Scene{kind, steps[i].At, text, w.pageView(server, steps[i])}), steps[i:]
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
			"The page is written to its data file. Until that file is synced, a power cut can keep some sectors of the write and lose others.")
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

// logScenes follows the commit record to the disks, and the answer to the client.
func (w *Write) logScenes() []Scene {
	copies, logs := w.copies()
	commit, writer := w.commit, w.writer.Name
	wal := View{Title: "The WAL on each node", Commit: w.index + 1}
	cluster := func(from, at time.Duration) View {
		view := &ClusterView{Nodes: []string{w.client, writer}, Notes: map[string]string{}}
		for _, node := range logs {
			view.Nodes = append(view.Nodes, node.Name)
			if w.run.Stored(node.Name, at)[w.index] {
				view.Notes[node.Name] = "✓ synced"
			}
		}
		return View{Title: "Who has synced the commit record", From: from, Cluster: view}
	}

	text := fmt.Sprintf("%s appends the commit record at LSN %s. It is still only in memory.", writer, commit.LSN)
	scenes := []Scene{{"append", commit.Appended, text, wal}}

	text = fmt.Sprintf("%s is told that its write has committed, %s after it asked.", w.client, formatTime(commit.Op.End-commit.Op.Start))
	if len(copies) == 0 || copies[0].Synced > commit.Acknowledged {
		text += " No disk is known to have the commit yet."
	}
	answer := Scene{"answer", commit.Acknowledged, text, cluster(commit.Appended, commit.Acknowledged)}
	if steps := w.pageSteps(w.writer); len(logs) == 1 && steps[0].Page.File != nil { // one server makes a dull cluster
		answer.View = w.pageView(w.writer, steps[stepsUntil(steps, answer.At)-1])
	}
	if len(copies) == 0 {
		return append(scenes, answer)
	}

	first, together := copies[0], -1
	for _, c := range first.node.Log {
		if c.Synced == first.Synced && w.run.Records[c.Record].Commit {
			together++
		}
	}
	text = fmt.Sprintf("%s syncs its WAL, with this commit record. No other commit was waiting for that flush.", first.node.Name)
	if together > 0 {
		text = fmt.Sprintf("%s syncs its WAL. The one flush covers this commit and %s: that is group commit.", first.node.Name, format.Plural(together, "other"))
	}
	scenes = append(scenes, Scene{"flush", first.Synced, text, wal})

	if n := commit.Required; n > 1 && n <= len(copies) && copies[n-1].Synced <= commit.Acknowledged {
		last := copies[n-1]
		text = fmt.Sprintf("Now %d of the %d %ss have synced it. That is the write quorum: %s waits for their replies, and for no others.", n, len(logs), last.node.Role, writer)
		if n == len(logs) {
			text = fmt.Sprintf("%s has synced it too, and replies. %s answers the client only after that reply.", last.node.Name, writer)
		}
		scenes = append(scenes, Scene{"copies", last.Synced, text, cluster(commit.Appended, last.Synced)})
	}
	scenes = append(scenes, answer)

	// A copy is late if it takes twice as long as the client waited.
	if last := copies[len(copies)-1]; len(copies) > 1 && last.Synced > commit.Acknowledged+commit.Op.End-commit.Op.Start {
		text = fmt.Sprintf("%s syncs the commit record only now, %s after the client was answered.", last.node.Name, formatTime(last.Synced-commit.Acknowledged))
		view := cluster(commit.Appended, last.Synced)
		if fetches := w.run.Marks(last.node.Name, gossipMark).Between(commit.Appended, last.Synced+1); len(fetches) > 0 {
			fetched := fetches[len(fetches)-1]
			peer := w.lastSender(last.node, fetched.At)
			text += fmt.Sprintf(" It had found a gap in its log, and fetched the missing records from its peer %s: that is gossip.", peer)
			view.From = max(view.From, fetched.At-2*time.Millisecond)
			view.Cluster.Notes[last.node.Name] = "✓ from " + peer
		}
		scenes = append(scenes, Scene{"late", last.Synced, text, view})
	}
	return scenes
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

// replicaScene shows the first read view that passes the commit, with what clients read before and after.
func (w *Write) replicaScene() []Scene {
	for _, node := range w.run.Nodes {
		applied := node.Applied.Between(w.commit.Appended, min(w.commit.Discarded, w.run.WorkloadEnd))
		i := slices.IndexFunc(applied, func(s recording.Sample) bool { return s.Value > int64(w.index) })
		if i < 0 || node == w.writer {
			continue
		}

		text := fmt.Sprintf("%s has replayed the commit record, so its read view passes the write. Its readers saw none of the transaction before, and now see all of it.", node.Name)
		view := View{Title: "The WAL on each node", Commit: w.index + 1}
		if table := w.readsOn(node.Name); len(table) > 2 {
			view = View{Title: "What clients read on " + node.Name, Table: table}
		}
		return []Scene{{"replica", applied[i].At, text, view}}
	}
	return nil
}

// readsOn lists the write, and the nearest reads of its keys on a replica.
func (w *Write) readsOn(replica string) []TableRow {
	op := w.commit.Op
	if len(op.Keys) == 0 || len(op.Keys) > 4 {
		return nil
	}
	header, written := []string{""}, []string{"This write"}
	for i, key := range op.Keys {
		header, written = append(header, fmt.Sprint("key ", key)), append(written, fmt.Sprint(op.Values[i]))
	}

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
			before = append(before, TableRow{cells, "neutral"})
		} else {
			after = append(after, TableRow{cells, "good"})
		}
	}
	return slices.Concat([]TableRow{{Cells: header}, {written, "good"}}, before[max(0, len(before)-2):], after[:min(1, len(after))])
}
