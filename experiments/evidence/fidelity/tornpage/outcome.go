package tornpage

import "slices"

// Outcome is what became of a trial: the names are those of the server's file.
type Outcome string

// The outcomes.
const (
	Repaired Outcome = "repaired_by_fpi"                           // right, full-page writes on
	NoDamage Outcome = "no_damage"                                 // right without: redo rewrote what was torn
	NewPage  Outcome = "no_damage_page_created_after_checkpoint"   // its first record makes it from nothing
	NotTorn  Outcome = "no_actual_tear"                            // the versions do not differ in the old part
	HintOnly Outcome = "no_damage_hint_bits_only"                  // only hint bits differ
	Refused  Outcome = "detected_server_refuses_to_start"          // redo meets the page
	AtRead   Outcome = "detected_at_read"                          // the start does not, the first read of the page does
	Silent   Outcome = "silent_wrong_result"                       // no error, wrong rows
	Latent   Outcome = "latent_damage_results_right_amcheck_fails" // right rows; the check finds damage
)

// outcomes is the order of reports: from harmless to harmful.
var outcomes = []Outcome{Repaired, NoDamage, NewPage, HintOnly, NotTorn, Refused, AtRead, Latent, Silent}

// right reports an outcome with all rows right and nothing damaged.
func (o Outcome) right() bool {
	switch o {
	case Repaired, NoDamage, NewPage, HintOnly, NotTorn:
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
func judge(f facts, truth view) Outcome {
	right := slices.Equal(f.seen.scan, truth.scan) && slices.Equal(f.seen.keys, truth.keys)
	switch {
	case !f.differs && f.seen.err == nil && right:
		return NotTorn
	case f.seen.refused:
		return Refused
	case f.seen.err != nil:
		return AtRead
	case !right:
		return Silent
	case len(f.seen.findings) > 0:
		return Latent
	case f.images:
		return Repaired
	case f.hint:
		return HintOnly
	case f.created:
		return NewPage
	}
	return NoDamage
}
