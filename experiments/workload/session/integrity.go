package session

import (
	"errors"
	"fmt"
	"slices"

	"tornpage/checkers"
	"tornpage/engine/buffer"
	"tornpage/engine/db"
	"tornpage/engine/host"
	"tornpage/engine/row"
	"tornpage/experiments/scenario"
)

// Integrity collects damaged tables and impossible results into the verdict "integrity".
type Integrity struct {
	Env      *scenario.Env
	Findings []string
	checked  int
}

const checkedNote = "checked"

// CheckTable has the server verify a table and its indexes.
func (i *Integrity) CheckTable(conn *db.Conn, name string) error {
	found, err := conn.Check(name)
	if err != nil {
		return err
	}
	for _, f := range found {
		i.Report("%s", f)
	}
	i.checked++
	i.Env.Recorder.Note(checkedNote, func() string { return name })
	return nil
}

// Report adds a finding.
func (i *Integrity) Report(format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	i.Findings = append(i.Findings, text)
	i.Env.Recorder.Note(scenario.FindingNote, func() string { return text })
}

// CheckReadOnly reports a replica that does not reject a write.
func (i *Integrity) CheckReadOnly(conn *db.Conn, table string) {
	_, err := conn.Delete(table, "", row.NewInt8(1))
	if code := Code(err); err == nil || code != 0 && code != db.CodeReadOnly && code != db.CodeClosed {
		i.Report("a delete from table %q on a replica returned %v, want %v", table, err, db.CodeReadOnly)
	}
}

// CheckReplicaError reports a storage error that the design's replicas may not return.
func (i *Integrity) CheckReplicaError(err error) {
	var e *db.Error
	if !errors.As(err, &e) || e.Code != db.CodeStorage {
		return
	}
	if !scenario.ErrorIs(e, host.ErrIO, buffer.ErrFailed) && !scenario.ErrorIs(e, i.Env.Endpoints.ReplicaErrors...) {
		i.Report("a replica returned: %v", e)
	}
}

// Verdict is broken by any finding or background error, and undecided if no
// table was checked.
func (i *Integrity) Verdict() checkers.Verdict {
	return verdict(slices.Concat(i.Findings, i.Env.Recorder.BackgroundErrors), i.checked)
}

// MergeIntegrity returns the verdict for a run of real processes.
func MergeIntegrity(logs []scenario.ProcessLog) checkers.Verdict {
	var findings []string
	checked := 0
	for _, l := range logs {
		findings = append(findings, l.Notes[scenario.FindingNote]...)
		checked += len(l.Notes[checkedNote])
	}
	return verdict(findings, checked)
}

func verdict(findings []string, checked int) checkers.Verdict {
	v := checkers.Verdict{Check: "integrity", Result: checkers.Holds}
	if len(findings) > 0 {
		v.Result, v.What, v.Details = checkers.Broken, findings[0], findings[1:min(len(findings), 8)]
	} else if checked == 0 {
		v.Result, v.What = checkers.Undecided, "no table was checked"
	}
	return v.WithCount(checked, "table")
}
