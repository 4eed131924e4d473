package sqlscript

import (
	"fmt"
	"slices"
	"strings"

	"tornpage/checkers"
	"tornpage/engine/pgwire"
	"tornpage/experiments/scenario"
	"tornpage/experiments/workload/internal/script"
	"tornpage/internal/format"
)

const unknownOutcome = "NO ANSWER: the request or its acknowledgement was lost"

// statement is a line of a failure's report.
type statement struct {
	line         string
	unansweredOn string // the application_name of its connection, if that has broken
}

// record keeps a statement that has ended. Without a result or an error, its client has died.
func (c *client) record(st script.Statement, result *pgwire.Result, err error) {
	if c.env.Mode != scenario.Checked || !c.hasOwnScript() {
		return
	}

	text := strings.Join(strings.Fields(st.Text), " ")
	if len(st.Params) > 0 {
		text += " with " + formatValues(st.Params)
	}
	s := statement{line: fmt.Sprintf("%8s  %s on %s: %s -> ", format.Duration(c.env.Recorder.Now()), c.m.Name(), c.server, text)}

	switch {
	case result != nil && len(result.Rows) > 0:
		s.line += result.Tag + ":"
		for _, row := range result.Rows[:min(3, len(result.Rows))] {
			s.line += " " + formatValues(row)
		}
	case result != nil:
		s.line += result.Tag
	case err != nil && c.conn.Broken() == nil:
		s.line += err.Error()
	default:
		s.line, s.unansweredOn = s.line+unknownOutcome, c.application
	}
	c.statements = append(c.statements, s)
}

func formatValues(values [][]byte) string {
	texts := slices.Repeat([]string{"NULL"}, len(values))
	for i, v := range values {
		if v != nil {
			texts[i] = fmt.Sprintf("%.40q", v)
		}
	}
	return fmt.Sprint(texts)
}

// addStatements makes the statements the details of a broken verdict. Shrinking leaves those that matter.
func (w *workload) addStatements(v *checkers.Verdict) {
	for _, s := range w.statements {
		if w.committed[s.unansweredOn] { // perhaps only after the client had stopped waiting
			s.line = strings.TrimSuffix(s.line, unknownOutcome) + "COMMITTED, but the acknowledgement was lost"
		}
		v.Details = append(v.Details, s.line)
	}
}
