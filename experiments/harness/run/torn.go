package run

import (
	"fmt"
	"slices"
	"strings"

	"tornpage/checkers"
	"tornpage/engine/page"
)

// TornPageCause is the Breach.Cause of a run that failed on a torn page. That one defect can break
// several checks in many words, depending on whether a checksum, redo or a reader meets the page.
const TornPageCause = "a page was torn, and recovery did not repair it"

// Group returns the breach under which a hunt lists a failed run.
func (m *Traced) Group() Breach {
	worst := m.Worst()
	group := GroupOf(worst)
	if failed := worst.Evidence.Page; m.LacksImages && failed != nil && m.wasTorn(*failed) {
		group.Cause = TornPageCause
	}
	return group
}

// withTornPage breaks the check "pages" if it could not compare a page only because a crash tore that page
// and a server then refused it. The verdicts are those of Checks, and stay in order of badness.
func (m *Traced) withTornPage(verdicts []checkers.Verdict) []checkers.Verdict {
	i := slices.IndexFunc(verdicts, func(v checkers.Verdict) bool { return v.Check == "pages" && IsUnaudited(v) })
	if i <= 0 || m.record == nil {
		return verdicts
	}
	refusal := verdicts[0]
	refused := refusal.Evidence.Page
	if refusal.Result != checkers.Broken || refused == nil || !m.wasTorn(*refused) {
		return verdicts
	}

	torn := checkers.Verdict{
		Check: "pages", Result: checkers.Broken, What: fmt.Sprintf("%v was torn, and recovery did not repair it", *refused),
		Evidence: checkers.Evidence{Page: refused, Event: refusal.Evidence.Event},
	}
	return slices.Insert(slices.Delete(verdicts, i, i+1), 1, torn)
}

// explainExitByTear corrects the verdict on a server that exited at a page which a user's policy left torn.
func (m *Traced) explainExitByTear() {
	if !m.FollowsPolicy || m.Group().Cause != TornPageCause {
		return
	}
	for i, v := range m.Verdicts {
		m.Verdicts[i].What = strings.Replace(v.What, ", and no fault explains it", "", 1)
	}
}

// wasTorn reports whether a power failure or a kill has torn a page during the run.
func (m *Traced) wasTorn(wanted page.ID) bool {
	isWanted := func(file string, block int64) bool {
		id, isPage := m.record.PageAt(file, block)
		return isPage && id == wanted
	}

	for _, crash := range m.Crashes {
		for _, file := range crash.Files {
			if slices.ContainsFunc(file.Torn, func(block int64) bool { return isWanted(file.Name, block) }) {
				return true
			}
		}
	}
	for _, write := range m.record.TornWrites {
		if block, isInBlock := write.Page(); isInBlock && isWanted(write.File, block) {
			return true
		}
	}
	return false
}
