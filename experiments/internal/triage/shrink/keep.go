package shrink

import (
	"regexp"
	"slices"
	"strings"
	"unicode"

	"tornpage/experiments/internal/run"
	"tornpage/faults"
)

// safeguards are the settings that protect data, with their safe values. A plan
// that turns one off is about that, so shrinking never turns it back on.
var safeguards = []faults.KV{
	{Key: "fpw", Value: "on"}, {Key: "checksums", Value: "on"}, {Key: "trust-cache", Value: "off"}, {Key: "zero-damaged", Value: "off"},
	{Key: "protection", Value: "fpw"}, {Key: "standby.protection", Value: "same"}, {Key: "sync-retry", Value: "off"},
}

// keptOf returns the settings of p that every smaller plan must have too.
func keptOf(p faults.Plan, keys []string) (kept faults.Plan) {
	free := func(kv faults.KV) bool {
		if safe, ok := faults.Lookup(safeguards, kv.Key); ok && kv.Value != safe || kv.Key == run.SyncErrorsSetting {
			return false
		}
		return !slices.Contains(keys, kv.Key) || slices.Contains([]string{"clients", "ops", "only", "after"}, kv.Key)
	}
	kept.Params, kept.Config = slices.DeleteFunc(slices.Clone(p.Params), free), slices.DeleteFunc(slices.Clone(p.Config), free)
	return kept
}

// restored returns p with the kept settings, whatever a pass did to them.
func (s *search) restored(p faults.Plan) faults.Plan {
	p.Params, p.Config = faults.WithValues(p.Params, s.kept.Params...), faults.WithValues(p.Config, s.kept.Config...)
	return p
}

// fixed reports whether a setting is never reset to its default.
func (s *search) fixed(kv faults.KV) bool {
	return slices.Contains(sizing, kv.Key) || slices.Contains(s.kept.Params, kv) || slices.Contains(s.kept.Config, kv)
}

// causeOf identifies why a run failed: the words of its verdict and, if a server
// ended in a crash loop, of that error.
func causeOf(m *run.Traced) string {
	cause := m.Breach().Cause
	if exits, n := m.Refusals, len(m.Refusals); m.Breach().Check == "progress" && n > 1 && exits[n-1].Reason == exits[n-2].Reason {
		cause += " " + exits[n-1].Reason
	}
	if m.Breach().Check == "custom" { // a user's message may list consequences, and quote random keys and values
		cause, _, _ = strings.Cut(cause, ";")
		cause = quotedData.ReplaceAllString(cause, "")
	}
	return strings.Join(slices.DeleteFunc(strings.Fields(cause), varies), " ")
}

// quotedData matches a quoted string or a pair KEY=VALUE.
var quotedData = regexp.MustCompile(`"[^"]*"|\S*=\S*`)

// varies reports whether a word differs between runs with the same cause: a
// number, a name such as an LSN or a record type, or the value of a key that has none.
func varies(word string) bool {
	word = strings.TrimFunc(word, unicode.IsPunct)
	return strings.ContainsAny(word, "0123456789#/") || strings.Trim(word, "abcdef") == "" || word == "absent"
}
