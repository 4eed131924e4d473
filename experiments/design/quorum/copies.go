package quorum

import (
	"fmt"
	"time"

	"tornpage/checkers"
	"tornpage/engine/host"
	"tornpage/engine/page"
	"tornpage/engine/quorum"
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
	i := quorum.NewInspector(m, v.writer)
	for _, id := range v.env.Oracle.Pages() {
		err := i.Copies(id, timing.CopyLimit(v.env, copiesBound), func(node string, at wal.LSN, p *page.Page) {
			if found := v.env.Oracle.Check(id, at, p); verdict.Green() && !found.Green() {
				verdict = found
				verdict.Check, verdict.What = "copies", fmt.Sprintf("on %s, %s", node, found.What)
			}
		})
		if err != nil && verdict.Green() {
			verdict.Result, verdict.What = checkers.Broken, err.Error()
		}
		if v.env.AuditSteps++; !verdict.Green() {
			break
		}
	}
	v.copies = &verdict
}

func (v *volume) verdicts() (all []checkers.Verdict) {
	if v.copies != nil {
		all = append(all, *v.copies)
	}
	if v.protocol != nil {
		all = append(all, v.protocol.verdicts()...)
	}
	if s := v.env.Settings; v.service != nil {
		all = append(all, v.service.verdict(s.Quorum.Scheme, s.Quorum.Node.Nodes, s.Disk.Profile))
	}
	return all
}
