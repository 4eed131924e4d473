package sqlmodel

import (
	_ "embed"
	"fmt"
	"slices"
	"strings"
	"sync"
)

// scriptFile has short sessions with their results, for the parts of SQL that the model lacks.
//
//go:embed scripts.sql
var scriptFile string

// scriptLine is a line of the form "statement --> result".
type scriptLine struct {
	sql, want    string
	tornpageOnly bool
}

var loadScripts = sync.OnceValue(func() (all [][]scriptLine) {
	for block := range strings.SplitSeq(strings.ReplaceAll(scriptFile, "\r", ""), "\n\n") {
		var script []scriptLine
		for line := range strings.Lines(block) {
			if sql, want, _ := strings.Cut(strings.TrimSuffix(line, "\n"), " --> "); !strings.HasPrefix(sql, "--") {
				script = append(script, scriptLine{sql, want, strings.HasPrefix(block, "-- tornpage only")})
			}
		}
		if script != nil {
			all = append(all, script)
		}
	}
	return all
})

// Scripts returns the fixed scripts whose results are those of PostgreSQL.
func Scripts() (transactions []*Transaction) {
	for _, script := range loadScripts() {
		if !script[0].tornpageOnly {
			transactions = append(transactions, &Transaction{Name: "script", script: script})
		}
	}
	return transactions
}

// runScript ends by closing the session, which discards all that the script has done.
// In a script that opens with BEGIN, a savepoint protects each statement that must fail.
func (t *Transaction) runScript(conn Conn) {
	defer conn.Close()
	for _, line := range t.script {
		protect := strings.HasPrefix(t.script[0].sql, "begin") && strings.HasPrefix(line.want, "ERROR")
		sql := line.sql
		if protect {
			sql = "savepoint script; " + sql
		}
		step := t.send(conn, &Statement{Text: sql})
		if step == nil || step.result() != line.want {
			return
		}
		if undo := (&Step{Statement: unchecked("rollback to script")}); protect && (!conn.Exchange([]*Step{undo}) || undo.Code != "") {
			return
		}
	}
}

// result describes a response as scripts and reports do.
func (s *Step) result() string {
	switch {
	case s.Return == 0:
		return "no response"
	case s.Code != "":
		return "ERROR " + s.Code
	}
	return describeResult(s.Tag, mapped(s.Rows, formatRow))
}

// CheckScript returns the wrong result of a fixed script, or nil.
func (t *Transaction) CheckScript() *Violation {
	if t.script == nil || len(t.Steps) == 0 {
		return nil
	}
	step, line := t.Steps[len(t.Steps)-1], t.script[len(t.Steps)-1]
	if step.Return == 0 || step.interrupted() || step.result() == line.want {
		return nil
	}
	return &Violation{fmt.Sprintf("%s: %s returned %s, expected %s", t.Name, step.Text, step.describe(), line.want), t, nil}
}

func (s *Step) describe() string {
	if s.Code != "" {
		return s.result() + " (" + s.Message + ")"
	}
	return s.result()
}

// interruptions are the SQLSTATE prefixes of conflicts, outages and damaged storage.
var interruptions = []string{"40", "55P03", "08", readOnlyTransaction, "53", "57", "58", "XX001", "XX002"}

// Interrupted reports whether a fault or a concurrent transaction can explain a SQLSTATE.
func Interrupted(code string) bool {
	return code != "08P01" && slices.ContainsFunc(interruptions, func(prefix string) bool { return strings.HasPrefix(code, prefix) })
}

// interrupted also accepts that DDL has changed the columns of a prepared statement.
func (s *Step) interrupted() bool { return Interrupted(s.Code) || s.star && s.Code == "0A000" }
