package quorum

import (
	"fmt"
	"time"

	"tornpage/checkers"
	"tornpage/engine/host"
	"tornpage/engine/page"
	"tornpage/engine/quorum"
	"tornpage/engine/quorum/node"
	"tornpage/engine/wal"
	"tornpage/experiments/design/internal/timing"
	"tornpage/experiments/scenario"
)

// copiesBound is how long a segment may take to catch up once faults have ended.
const copiesBound = 10 * time.Second

// auditCopies compares every page of every segment with the page oracle. The
// writer reads one copy, so the other five could otherwise stay wrong unnoticed.
func (v *volume) auditCopies(m host.Machine) {
	if v.writer == nil || v.env.Mode == scenario.Real {
		return
	}
	v.inspected = true
	verdict := checkers.Verdict{Check: "copies", Result: checkers.Holds}
	writer := v.awaitWriter(m)
	i := quorum.NewInspector(m, writer)
	limit := timing.CopyLimit(v.env, copiesBound)
	compared := 0
	for _, id := range v.env.Oracle.Pages() {
		compare := func(node string, at wal.LSN, p *page.Page) {
			compared++
			if found := v.env.Oracle.Check(id, at, p); verdict.Green() && !found.Green() {
				verdict = found
				verdict.Check, verdict.What = "copies", fmt.Sprintf("on %s, %s", node, found.What)
			}
		}
		err := i.Copies(id, limit, compare)

		// If the writer has restarted, the segments need not keep the versions that the old one asks for.
		for err != nil && writer != v.writer {
			v.env.AuditSteps++
			writer = v.awaitWriter(m)
			i = quorum.NewInspector(m, writer)
			err = i.Copies(id, limit, compare)
		}

		if err != nil && verdict.Green() {
			verdict.Result, verdict.What = checkers.Broken, err.Error()
			verdict.Evidence.TimedOut = true // Copies tries again after any error
		}
		if v.env.AuditSteps++; !verdict.Green() {
			break
		}
	}
	v.copies = new(verdict.WithCount(compared, "page read"))
}

// awaitWriter returns the latest writer once it knows where all pages are, which it does before its first record is durable.
func (v *volume) awaitWriter(m host.Machine) *quorum.Writer {
	for v.writer.Durable() <= node.First(v.writer.Epoch()) {
		m.Sleep(10 * time.Millisecond)
	}
	return v.writer
}

func (v *volume) verdicts() (all []checkers.Verdict) {
	if v.copies != nil {
		all = append(all, *v.copies)
	}
	if v.protocol != nil {
		all = append(all, v.protocol.verdicts()...)
	}
	if v.service != nil {
		all = append(all, v.service.Verdict())
	}
	return all
}
