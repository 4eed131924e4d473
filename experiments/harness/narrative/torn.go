package narrative

import (
	"slices"

	"tornpage/experiments/harness/pagehistory"
)

// tearGroup is torn blocks with one fate, all from the plan's power cuts, from its kills, or from the final power cut.
type tearGroup struct {
	tearKind
	tears []*pagehistory.Tear
}

type tearKind struct {
	holdsPages, isPage bool // the file may hold pages, and the block is known to be one
	final, byKill      bool
	fate               pagehistory.Fate
	source             string // of a page that was restored
}

// fateNumbers are the names of the fates in Statement.Numbers.
var fateNumbers = map[pagehistory.Fate]string{
	pagehistory.Undetermined: "undetermined", pagehistory.Discarded: "discarded", pagehistory.NotRead: "not_read",
	pagehistory.Overwritten: "overwritten", pagehistory.BeforeRedo: "overwritten", pagehistory.NotRepaired: "not_repaired",
	pagehistory.ReadBack: "read_back", pagehistory.Restored: "restored", pagehistory.FromImage: "restored_from_image", pagehistory.Rebuilt: "rebuilt",
}

func (k tearKind) number() string {
	if !k.holdsPages {
		return "other_blocks"
	}
	return fateNumbers[k.fate]
}

func (d *detector) findTears() (groups []tearGroup) {
	for _, torn := range d.Log.pages.Tears {
		kind := tearKind{holdsPages: d.PageAt.HoldsPages(torn.File), final: d.isFinal(torn), byKill: torn.ByKill, fate: pagehistory.Undetermined}
		kind.isPage = kind.holdsPages && torn.IsPage
		if kind.isPage && (torn.Fate != pagehistory.ReadBack || d.verifiesPages()) {
			kind.fate = torn.Fate
		}
		if kind.fate == pagehistory.Restored {
			kind.source = torn.Source
		}

		i := slices.IndexFunc(groups, func(g tearGroup) bool { return g.tearKind == kind })
		if i < 0 {
			i, groups = len(groups), append(groups, tearGroup{tearKind: kind})
		}
		groups[i].tears = append(groups[i].tears, torn)
	}
	return groups
}

// verifiesPages reports whether the design says when a page is damaged.
func (d *detector) verifiesPages() bool {
	for _, meaning := range d.Marks {
		if meaning.Event == PageDamaged {
			return true
		}
	}
	return false
}

// isFinal reports whether a tear comes from the power cut that ends every run.
func (d *detector) isFinal(torn *pagehistory.Tear) bool {
	for _, cut := range slices.Backward(d.PowerCuts) {
		if cut.Event < int64(torn.Event) {
			return cut.Final && !torn.ByKill
		}
	}
	return false
}
