package narrative

import (
	"fmt"
	"slices"
	"strings"

	"tornpage/experiments/internal/pagehistory"
	"tornpage/internal/format"
)

// fate is what became of a torn page.
type fate struct {
	number       string // its name in Statement.Numbers
	one, several string // they complete "was torn, and", unless nothing is known
}

// tearGroup is torn pages with one fate, all from the plan's power cuts, from its kills, or from the final power cut.
type tearGroup struct {
	fate
	final, byKill bool
	tears         []*pagehistory.Tear
}

// tornPages states what power cuts and kills tore.
func (t *teller) tornPages() (Statement, bool) {
	all := t.Log.pages.Tears
	if len(all) == 0 {
		return Statement{}, false
	}
	s := Statement{Kind: TornPages, From: all[0].At, To: all[len(all)-1].At, Numbers: Numbers{"torn": 0, "by_final_power_cut": 0}}

	var groups []tearGroup
	var planned []span
	for _, torn := range all {
		f, final := t.fateOf(torn), t.isFinal(torn)
		s.Numbers[f.number]++
		if f != otherBlock {
			s.Numbers["torn"]++
		}
		if !final {
			planned = append(planned, span{torn.At, torn.At})
		} else if f != otherBlock {
			s.Numbers["by_final_power_cut"]++
		}

		i := slices.IndexFunc(groups, func(g tearGroup) bool { return g.fate == f && g.final == final && g.byKill == torn.ByKill })
		if i < 0 {
			i, groups = len(groups), append(groups, tearGroup{fate: f, final: final, byKill: torn.ByKill})
		}
		groups[i].tears = append(groups[i].tears, torn)
	}

	var clauses []string
	for _, g := range groups {
		clauses = append(clauses, t.describeTears(g))
	}
	s.Text = strings.Join(clauses, nextLine)
	s.Text = strings.ToUpper(s.Text[:1]) + s.Text[1:]
	steps, _ := t.activeIn(planned, 0)
	s.Faults = actionsOf(steps)
	return s, true
}

// otherBlock is the fate of a block of a log, or of a file whose format only the design knows.
var otherBlock = fate{number: "other_blocks"}

func (t *teller) fateOf(torn *pagehistory.Tear) fate {
	same := func(number, text string) fate { return fate{number, text, text} }
	switch {
	case !t.PageAt.HoldsPages(torn.File):
		return otherBlock
	case !torn.IsPage:
		return same("undetermined", "may hold table data or WAL")
	case torn.Fate == pagehistory.Undetermined, torn.Fate == pagehistory.ReadBack && !t.verifiesPages():
		return fate{number: "undetermined"}
	case torn.Fate == pagehistory.Discarded:
		return same("discarded", "deleted without being read")
	case torn.Fate == pagehistory.NotRead:
		return same("not_read", "not read again")
	case torn.Fate == pagehistory.Overwritten:
		return same("overwritten", "overwritten without being read")
	case torn.Fate == pagehistory.NotRepaired:
		return fate{"not_repaired", "not repaired: it failed verification when it was read", "not repaired: they failed verification when they were read"}
	case torn.Fate == pagehistory.ReadBack:
		return same("read_back", "read again without an error")
	case torn.Fate == pagehistory.BeforeRedo:
		return same("overwritten", "overwritten before redo began")
	case torn.Fate == pagehistory.Restored:
		return same("restored", "restored from "+torn.Source)
	case torn.Fate == pagehistory.FromImage:
		return fate{"restored_from_image", "restored from its image in the WAL", "restored from their images in the WAL"}
	}
	return same("rebuilt", "rebuilt from WAL records")
}

// verifiesPages reports whether the design says when a page is damaged.
func (t *teller) verifiesPages() bool {
	for _, meaning := range t.Marks {
		if meaning.Event == PageDamaged {
			return true
		}
	}
	return false
}

// isFinal reports whether a tear comes from the power cut that ends every run.
func (t *teller) isFinal(torn *pagehistory.Tear) bool {
	for _, cut := range slices.Backward(t.PowerCuts) {
		if cut.Event < int64(torn.Event) {
			return cut.Final && !torn.ByKill
		}
	}
	return false
}

// describeTears returns a clause such as "page 9 of db-m/data/rel-1 was torn by the power cut at 1s, and not read again".
func (t *teller) describeTears(g tearGroup) string {
	var files, times []string
	for _, torn := range g.tears {
		if file := torn.Machine + "/" + torn.Disk + "/" + t.Evidence.FileName(torn.File); !slices.Contains(files, file) {
			files = append(files, file)
		}
		times = append(times, formatTime(torn.At))
	}

	crash := "power cut"
	if g.byKill {
		crash = "kill"
	}
	cause := "the " + crash + " at " + times[0]
	if times = slices.Compact(times); g.final {
		cause = "the final power cut"
	} else if len(times) > 1 {
		cause = fmt.Sprintf("%d %ss from %s to %s", len(times), crash, times[0], times[len(times)-1])
	}

	n, place := len(g.tears), files[0]
	if len(files) > 1 {
		place = format.Plural(len(files), "file")
	}
	subject, fate := format.Plural(n, "page"), g.several
	if g.fate == otherBlock {
		subject = format.Plural(n, "block")
	} else if n == 1 {
		subject, fate = fmt.Sprintf("page %d", g.tears[0].Block), g.one
	}

	text := fmt.Sprintf("%s of %s %s torn by %s", subject, place, wasOrWere(n), cause)
	if fate != "" {
		text += ", and " + fate
	}
	return text
}
