package story

import (
	"slices"
	"strings"

	"tornpage/checkers"
	"tornpage/experiments/harness/run"
)

// maxPicture is the size of porcupine's page beyond which it is left out, bytes.
const maxPicture = 300_000

// picture is porcupine's page of the keys that the verdict is about.
func (w *watch) picture(s *Story) {
	if !run.LookUpCheck(w.verdict.Check).Is(run.Keyed) || len(w.guilty) == 0 || len(w.guilty[0].Keys) == 0 {
		return
	}
	key := w.guilty[0].Keys[0]
	if named := w.verdict.Evidence.Key; named != nil {
		key = *named
	}
	w.drawPicture(s, key)
}

func (w *watch) drawPicture(s *Story, key int64) {
	var b strings.Builder
	var c checkers.Checker
	if err := c.Picture(&b, w.first.History.Keyed(), key); err != nil {
		s.Cut = append(s.Cut, "There is no linearizability diagram: "+strings.TrimPrefix(err.Error(), "picture: ")+".")
		return
	}
	if b.Len() > maxPicture {
		s.Cut = append(s.Cut, "The linearizability diagram is too large for this report.")
		return
	}
	s.Picture = b.String()
}

// pictureOfRun is porcupine's page of one key of a run that porcupine has judged.
func (w *watch) pictureOfRun(s *Story) {
	linearizable := func(v checkers.Verdict) bool { return v.Check == "linear" && v.Green() && !v.Vacuous() }
	if !slices.ContainsFunc(w.first.Verdicts, linearizable) {
		return
	}
	if key, ok := mostEventfulKey(w.first.History.Keyed()); ok {
		w.drawPicture(s, key)
	}
}

// mostEventfulKey returns the key with the most operations. One with an unknown outcome counts as many.
func mostEventfulKey(h *checkers.History) (best int64, ok bool) {
	const unknownWeight = 100
	weights := map[int64]int{}
	for i := range h.Ops {
		for _, key := range h.Ops[i].Keys {
			weights[key]++
			if h.Ops[i].Outcome == checkers.Unknown && h.Ops[i].Writes() {
				weights[key] += unknownWeight
			}
			if !ok || weights[key] > weights[best] {
				best, ok = key, true
			}
		}
	}
	return best, ok
}
