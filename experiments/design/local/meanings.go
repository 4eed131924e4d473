package local

import "tornpage/experiments/scenario"

// Marks returns the meanings of the marks of local storage, for every design that is built on it.
func Marks() scenario.MarkMeanings {
	return scenario.MarkMeanings{
		"page.torn":            {Event: scenario.PageDamaged},
		"recovery.done":        {Event: scenario.PagesRedone},
		"copy.restartpoint":    {Event: scenario.PagesRedone}, // a standby writes the pages that it has replayed
		"doublewrite.restored": {Event: scenario.PagesRestored, Source: "the double-write buffer"},
	}
}
