package demo

import (
	"fmt"
	"slices"
	"time"

	"tornpage/checkers"
	"tornpage/experiments/demo/recording"
)

// View is the one picture that a browser shows beside a step. Exactly one of the
// fields after From is set. It holds nothing from after the step's moment.
type View struct {
	Title string `json:"title"`
	// From, if not 0, is the time from which the picture plays up to the step's moment.
	From time.Duration `json:"from_ns,omitempty"`

	Cluster *ClusterView `json:"cluster,omitempty"`
	Logs    []string     `json:"logs,omitempty"` // the nodes whose WAL is drawn
	Chart   *Figure      `json:"chart,omitempty"`
	Bars    []Bar        `json:"bars,omitempty"`
	Lanes   *LanesView   `json:"lanes,omitempty"`
	Table   []TableRow   `json:"table,omitempty"` // the first row is the header
	Page    *PageView    `json:"page,omitempty"`
	Chain   *ChainView   `json:"chain,omitempty"`
	Links   *LinksView   `json:"links,omitempty"`
	UndoLog *UndoLogView `json:"undo_log,omitempty"`
}

// ClusterView selects the nodes of a cluster diagram.
type ClusterView struct {
	Nodes []string          `json:"nodes"`
	Notes map[string]string `json:"notes"` // a word or two about a node's state, by its name
}

// Bar is one value of a comparison.
type Bar struct {
	Label string  `json:"label"`
	Value float64 `json:"value"`
	Unit  string  `json:"unit"`
}

// LanesView shows client operations on a time axis from View.From to the step's moment.
type LanesView struct {
	Lanes     []Lane          `json:"lanes"`
	Marks     []time.Duration `json:"marks_ns"` // vertical lines
	MarkLabel string          `json:"mark_label"`
}

// Lane is a labelled row of operations.
type Lane struct {
	Label string `json:"label"`
	Tone  Tone   `json:"tone"`
	Spans []Span `json:"spans"`
}

// Span is the time between an operation's request and its reply.
type Span struct {
	From time.Duration `json:"from_ns"`
	To   time.Duration `json:"to_ns"`
}

// TableRow is a row of text.
type TableRow struct {
	Cells []string `json:"cells"`
	Tone  Tone     `json:"tone"`
}

// Prediction is a question that students answer before they see the following steps.
type Prediction struct {
	Question string   `json:"question"`
	Choices  []string `json:"choices"`
	Answer   int      `json:"answer"` // index of the choice that the next step shows
}

// ask adds a prediction to a step. The demo must return an error unless its runs bear the answer out.
func (s Step) ask(question string, answer int, choices ...string) Step {
	s.Prediction = &Prediction{question, choices, answer}
	return s
}

// since makes a view play from an earlier time.
func (v *View) since(from time.Duration) *View {
	v.From = from
	return v
}

// note labels nodes of a cluster diagram.
func (v *View) note(text string, nodes ...string) *View {
	for _, node := range nodes {
		v.Cluster.Notes[node] = text
	}
	return v
}

func clusterView(nodes ...string) *View {
	return &View{Title: "Cluster", Cluster: &ClusterView{Nodes: nodes, Notes: map[string]string{}}}
}

func logsView(nodes ...string) *View {
	return &View{Title: "The WAL on each node, one box per record", Logs: nodes}
}

func chartView(f Figure) *View { return &View{Title: f.Title, Chart: &f} }

func barsView(title string, bars ...Bar) *View { return &View{Title: title, Bars: bars} }

func millisBar(label string, ns int64) Bar { return Bar{label, float64(ns) / 1e6, "ms"} }

// commitsView charts the commits of a period, and which nodes were up.
func commitsView(r *recording.Recording, from, to time.Duration, nodes ...string) *View {
	f := timeFigure("Acknowledged commits", from, to)
	for _, name := range nodes {
		f.Legend = []State{{"down", Bad}, {"up", Good}}
		f.addStates(name, r.Node(name).Up.At)
	}
	f.addSeries("commits", "commits", r.Commits, total)
	return chartView(f)
}

// operationsView draws lanes up to a step's moment, starting a little before the first.
func operationsView(at time.Duration, lanes ...Lane) *View {
	first := lanes[0].Spans[0].From
	return &View{Title: "Client operations, from request to reply", From: max(1, first-(at-first)/10), Lanes: &LanesView{Lanes: lanes}}
}

// operationLane shows as much of an operation as has happened at a time.
func operationLane(op checkers.Op, at time.Duration, tone Tone, format string, args ...any) Lane {
	return Lane{fmt.Sprintf(format, args...), tone, []Span{{op.Start, min(op.End, at)}}}
}

// checksView lists the verdicts of the named checks.
func checksView(r *recording.Recording, checks ...string) *View {
	v := &View{Title: "Checks of the whole run", Table: []TableRow{{Cells: []string{"Rule", "Result"}}}}
	for _, verdict := range r.Verdicts {
		row := TableRow{[]string{verdict.Rule, "failed"}, Bad}
		if verdict.Result == checkers.Holds.String() {
			row.Cells[1], row.Tone = "passed", Good
		}
		if slices.Contains(checks, verdict.Check) {
			v.Table = append(v.Table, row)
		}
	}
	return v
}

// nextMessage returns the first message between two nodes that was sent at or after a
// time. If there is none, its times are recording.Never.
func nextMessage(r *recording.Recording, from, to string, after time.Duration) recording.Message {
	for _, m := range r.Messages {
		if m.Sent >= after && r.Nodes[m.From].Name == from && r.Nodes[m.To].Name == to {
			return m
		}
	}
	return recording.Message{Sent: recording.Never, Arrived: recording.Never}
}

// halfway returns the time at which a message is in the middle of its link.
func halfway(m recording.Message) time.Duration { return (m.Sent + m.Arrived) / 2 }
