package run

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"tornpage/checkers"
	"tornpage/engine/page"
	"tornpage/experiments/harness/pagehistory"
	"tornpage/sim"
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

// pageExit is an exit whose error is about one page.
type pageExit struct {
	checkers.Exit
	page page.ID
}

// damagedRead is a read of a page that failed verification. The server may go on, and fail every statement that needs the page.
type damagedRead struct {
	page   page.ID
	at     time.Duration
	reason string
}

// stillReadsDamage reports whether a server has read a damaged page after the faults.
func (x *Checked) stillReadsDamage() bool {
	return slices.ContainsFunc(x.Recorder.damagedReads, func(read damagedRead) bool { return read.at >= x.QuietAt })
}

// refusesPage reports whether a server has exited at a damaged page after the faults, or has failed to read it.
func (x *Checked) refusesPage() bool { return x.exitedAtPage || x.stillReadsDamage() }

// namePages adds the page that a server refused to the verdicts that this refusal has broken, and returns those verdicts.
func (x *Checked) namePages(r *Result) (named []*checkers.Verdict) {
	for i := range r.Verdicts {
		v := &r.Verdicts[i]
		hadPage := v.Evidence.Page != nil
		for _, exit := range x.Recorder.pageExits {
			reopened := slices.ContainsFunc(r.History.Boots, func(b checkers.Boot) bool { return b.Host == exit.Host && b.OpenedAt > exit.Event })
			isLasting := !reopened || exit.Event == r.History.Exits[len(r.History.Exits)-1].Event && x.exitedAtPage
			if !v.Green() && v.Evidence.Page == nil && (v.Evidence.Event == exit.Event || LookUpCheck(v.Check).Is(Stalls) && isLasting) {
				v.Evidence.Page = &exit.page
			}
		}

		// Vacuum and the audit report the read's error. Clients that cannot get past it stall.
		for _, read := range slices.Backward(x.Recorder.damagedReads) {
			isCause := strings.Contains(v.What, read.reason) || LookUpCheck(v.Check).Is(Stalls) && read.at >= x.QuietAt
			if !v.Green() && v.Evidence.Page == nil && isCause {
				v.Evidence.Page = &read.page
			}
		}

		if !hadPage && v.Evidence.Page != nil {
			named = append(named, v)
		}
	}
	return named
}

// excuseRefusals passes the checks that failed only because a server refused a page which a crash had torn.
func (x *Checked) excuseRefusals(r *Result, refusals []*checkers.Verdict) {
	excuse := func(v *checkers.Verdict) {
		*v = checkers.Verdict{Check: v.Check, Result: checkers.Holds, Evidence: checkers.Evidence{Judged: v.Evidence.Judged}}
	}

	var refused page.ID
	for _, v := range refusals {
		if id := *v.Evidence.Page; wasTorn(id, r.Crashes, x.World.TornWrites(), x.System.Narrative.PageAt) {
			excuse(v)
			refused, r.HasRefusedTear = id, true
		}
	}
	if !r.HasRefusedTear {
		return
	}

	// The data behind that page could not be read back.
	for i, v := range r.Verdicts {
		if v.Result == checkers.Undecided && LookUpCheck(v.Check).Is(needsAudit) {
			excuse(&r.Verdicts[i])
		}
	}

	what := fmt.Sprintf("except for the torn %v, which a server refused and the design does not promise to repair; later data was not read back", refused)
	r.Verdicts = append(r.Verdicts, checkers.Verdict{Check: "readable", Result: checkers.Holds, What: what}.WithCount(1, "refusal"))
}

// wasTorn reports whether a power failure or a kill has torn a page during the run.
func (m *Traced) wasTorn(wanted page.ID) bool {
	return wasTorn(wanted, m.Crashes, m.record.TornWrites, m.record.PageAt)
}

func wasTorn(wanted page.ID, crashes []sim.Crash, kills []sim.TornWrite, pageAt pagehistory.Layout) bool {
	isWanted := func(file string, block int64) bool {
		id, isPage := pageAt(file, block)
		return isPage && id == wanted
	}

	for _, crash := range crashes {
		for _, file := range crash.Files {
			if slices.ContainsFunc(file.Torn, func(block int64) bool { return isWanted(file.Name, block) }) {
				return true
			}
		}
	}
	for _, write := range kills {
		if block, isInBlock := write.Page(); isInBlock && isWanted(write.File, block) {
			return true
		}
	}
	return false
}
