package story

import (
	"slices"
	"strings"

	"tornpage/internal/format"
)

// mergeSimultaneous makes one step of the same fault on several targets at the same time.
func mergeSimultaneous(all []telling) (merged []telling) {
	targets := map[int][]string{} // by index in merged
	for _, t := range all {
		i := slices.IndexFunc(merged, func(m telling) bool {
			return t.plural != "" && m.plural == t.plural && m.At == t.At && m.Decisive == t.Decisive
		})
		if i < 0 {
			targets[len(merged)] = []string{t.target}
			merged = append(merged, t)
			continue
		}
		m := &merged[i]
		m.OtherLanes = strings.TrimSpace(m.OtherLanes + " " + t.Lane)
		if !slices.Contains(targets[i], t.target) {
			targets[i] = append(targets[i], t.target)
			m.Text = strings.Replace(m.plural, "TARGETS", format.List(targets[i]), 1)
		}
		m.weight, m.rank, m.tore = max(m.weight, t.weight), max(m.rank, t.rank), m.tore || t.tore
		m.fatal = m.fatal || t.fatal
		m.losses = m.losses.Plus(t.losses)
	}
	for i := range merged {
		if text := merged[i].losses.String(); text != "" {
			merged[i].More = text
		}
	}
	return merged
}

// finalCut is the power cut that ends every run, as one step on the lanes of the machines
// that lost data. Like any other step, it is left out if it follows the violation.
func (w *watch) finalCut() []telling {
	record := w.first.Record()
	cuts, text, more := record.FinalPowerCuts()
	if len(cuts) == 0 {
		return nil
	}

	t := telling{weight: ofIdle, rank: rankIdle, final: true, losses: record.LossesOf(cuts...)}
	t.Event = Event{Event: uint64(cuts[0].Event), At: cuts[0].At, Kind: Crash, Text: text, More: more}
	if len(cuts) == 1 {
		t.Lane = cuts[0].Machine
	}

	var hurt []string
	for _, cut := range cuts {
		if record.LossesOf(cut).String() != "" {
			hurt = append(hurt, cut.Machine)
		}
	}
	if hurt != nil {
		t.weight, t.rank, t.tore = ofCrash, rankPower, t.losses.TornPages > 0
		t.Lane, t.OtherLanes = hurt[0], strings.Join(hurt[1:], " ")
	}
	return []telling{t}
}
