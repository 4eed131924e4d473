package quorum

import (
	"tornpage/engine/page"
	"tornpage/experiments/scenario"
)

// backlogs returns the work that storage nodes put off. They acknowledge WAL first, apply it to pages later, and write those last.
func (v *volume) backlogs() []scenario.Backlog {
	sample := func() (unapplied, dirty int64) {
		for _, observer := range v.observers {
			walBytes, pages := observer.Backlog()
			unapplied, dirty = max(unapplied, walBytes), dirty+int64(pages)*page.Size
		}
		return unapplied, dirty
	}

	return []scenario.Backlog{
		{Name: "WAL that storage nodes have yet to apply", LimitsSpeed: true, Bytes: func() int64 {
			unapplied, _ := sample()
			return unapplied
		}},
		{Name: "dirty pages on storage nodes", Bytes: func() int64 {
			_, dirty := sample()
			return dirty
		}},
	}
}
