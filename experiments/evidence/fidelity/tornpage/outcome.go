package tornpage

import "slices"

// trialOutcome is what became of a trial: the names are those of the server's file.
type trialOutcome string

// The outcomes.
const (
	repaired       trialOutcome = "repaired_by_fpi"                           // right, full-page writes on
	noDamage       trialOutcome = "no_damage"                                 // right without: redo rewrote what was torn
	newPage        trialOutcome = "no_damage_page_created_after_checkpoint"   // its first record makes it from nothing
	notTorn        trialOutcome = "no_actual_tear"                            // the versions do not differ in the old part
	hintOnly       trialOutcome = "no_damage_hint_bits_only"                  // only hint bits differ
	refusedToStart trialOutcome = "detected_server_refuses_to_start"          // redo meets the page
	atRead         trialOutcome = "detected_at_read"                          // the start does not, the first read of the page does
	silent         trialOutcome = "silent_wrong_result"                       // no error, wrong rows
	latent         trialOutcome = "latent_damage_results_right_amcheck_fails" // right rows; the check finds damage
)

// outcomes is the order of reports: from harmless to harmful.
var outcomes = []trialOutcome{repaired, noDamage, newPage, hintOnly, notTorn, refusedToStart, atRead, latent, silent}

// right reports an outcome with all rows right and nothing damaged.
func (o trialOutcome) right() bool {
	switch o {
	case repaired, noDamage, newPage, hintOnly, notTorn:
		return true
	}
	return false
}

// facts is what an outcome follows from.
type facts struct {
	differs bool // the old part has bytes that differ
	created bool // the page was zeros, or not there, at the checkpoint
	images  bool // full-page writes, and the tear is within what they promise
	hint    bool // only hint bits can differ
	seen    view
}

// judge names the outcome by comparison with the same data set without a tear.
func judge(f facts, truth view) trialOutcome {
	right := slices.Equal(f.seen.scan, truth.scan) && slices.Equal(f.seen.keys, truth.keys)
	switch {
	case !f.differs && f.seen.err == nil && right:
		return notTorn
	case f.seen.refused:
		return refusedToStart
	case f.seen.err != nil:
		return atRead
	case !right:
		return silent
	case len(f.seen.findings) > 0:
		return latent
	case f.images:
		return repaired
	case f.hint:
		return hintOnly
	case f.created:
		return newPage
	}
	return noDamage
}
