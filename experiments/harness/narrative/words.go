package narrative

import (
	"time"

	"tornpage/internal/format"
)

// formatTime prints a simulated time. It keeps the milliseconds of a late one, which format.Duration would drop.
func formatTime(at time.Duration) string {
	if at >= time.Second {
		return at.Round(time.Millisecond).String()
	}
	return format.Duration(at)
}

// describeSpan returns "at 1s" or "between 1s and 2s".
func describeSpan(s span) string {
	from, to := formatTime(s.from), formatTime(s.to)
	if from == to {
		return "at " + from
	}
	return "between " + from + " and " + to
}

// shortList joins up to three items as a sentence does. Of more it names two, and counts the rest with a noun.
func shortList(items []string, noun string) string {
	const named = 2
	if len(items) <= named+1 {
		return format.List(items)
	}
	return format.List(append(items[:named:named], format.Plural(len(items)-named, noun)))
}

// wasOrWere returns the verb for a count.
func wasOrWere(n int) string {
	if n == 1 {
		return "was"
	}
	return "were"
}
