package local

import "tornpage/experiments/scenario"

// Marks returns the meanings of the marks of local storage, for designs that keep its data files on their disks as they are.
func Marks() scenario.MarkMeanings {
	return scenario.MarkMeanings{
		"page.torn":                {Event: scenario.PageDamaged},
		"recovery.begun":           {Event: scenario.RedoBegun},
		"recovery.done":            {Event: scenario.PagesRedone},
		"copy.restartpoint":        {Event: scenario.PagesRedone}, // a standby writes the pages that it has replayed
		"recovery.policy-repaired": {Event: scenario.PagesRestored, Source: "the bytes that the policy logged"},
		"doublewrite.restored":     {Event: scenario.PagesRestored, Source: "the double-write buffer"},

		"doublewrite.stalled":   {Event: scenario.Waited, Source: "room in the double-write buffer"},
		"local.waits-for-space": {Event: scenario.Waited, Source: "disk space"},
	}
}
