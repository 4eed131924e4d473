package history

import (
	"cmp"
	"math/big"
	"slices"
	"strconv"
	"strings"
	"time"

	"tornpage/checkers"
)

// instant is a time in the file's own unit. Nanoseconds since 1970 do not fit a float64.
type instant struct {
	whole    int64
	fraction float64
}

func (a instant) compare(b instant) int {
	return cmp.Or(cmp.Compare(a.whole, b.whole), cmp.Compare(a.fraction, b.fraction))
}

// parseInstant reads a number, which may be quoted, or an RFC 3339 time.
func parseInstant(v value) (instant, bool) {
	const maxLength = 64
	v, _ = v.untagged()
	text := strings.TrimRight(v.name(), "NM")
	if text == "" || len(text) > maxLength {
		return instant{}, false
	}
	if whole, err := strconv.ParseInt(text, 10, 64); err == nil {
		return instant{whole: whole}, true
	}
	if approximate, err := strconv.ParseFloat(text, 64); err == nil && -9e18 < approximate && approximate < 9e18 {
		if number, ok := new(big.Float).SetPrec(128).SetString(text); ok && approximate != 0 {
			whole, _ := number.Int64()
			fraction, _ := number.Sub(number, new(big.Float).SetInt64(whole)).Float64()
			return instant{whole, fraction}, true
		}
		return instant{}, approximate == 0
	}
	for _, layout := range []string{time.RFC3339Nano, "2006-01-02T15:04:05"} {
		if t, err := time.Parse(layout, strings.Replace(text, " ", "T", 1)); err == nil {
			return instant{t.Unix(), float64(t.Nanosecond()) / 1e9}, true
		}
	}
	return instant{}, false
}

// stamp is an event with its place in real time.
type stamp struct {
	*event
	id   int64 // unique; the line number if each event has its own line
	rank int64 // equal for concurrent events
	at   instant
}

// inLineOrder ranks events by their position in the file.
func inLineOrder(events []*event) []stamp {
	stamps, id := make([]stamp, len(events)), int64(0)
	for i, e := range events {
		id = max(id+1, int64(e.line))
		stamps[i] = stamp{event: e, id: id, rank: id}
	}
	return stamps
}

// inTimeOrder returns the first event whose time precedes that of the event before it,
// if there is one, and then the events ranked by time, if all of them have one. In a file
// without times, the index stands in for the time.
func inTimeOrder(stamps []stamp) (sorted []stamp, early *event) {
	var previous *stamp
	complete, hasTimes := true, slices.ContainsFunc(stamps, func(s stamp) bool { return !s.time.isNil() })
	for i := range stamps {
		s, ok := &stamps[i], false
		field := s.index
		if hasTimes {
			field = s.time
		}
		if s.at, ok = parseInstant(field); !ok {
			complete = false
			continue
		}
		if early == nil && previous != nil && s.at.compare(previous.at) < 0 {
			early = s.event
		}
		previous = s
	}
	if early == nil || !complete {
		return nil, early
	}
	return rankByTime(slices.Clone(stamps)), early
}

// rankByTime sorts stamps by time and numbers the distinct times.
func rankByTime(stamps []stamp) []stamp {
	slices.SortFunc(stamps, func(a, b stamp) int { return cmp.Or(a.at.compare(b.at), cmp.Compare(a.id, b.id)) })
	for i := range stamps {
		if stamps[i].rank = int64(i + 1); i > 0 && stamps[i].at == stamps[i-1].at {
			stamps[i].rank = stamps[i-1].rank
		}
	}
	return stamps
}

// timedOperations reads records that each hold a whole operation with its call and
// return times, in any order. Equal times count as concurrent.
func timedOperations(events []*event) (ops []*operation, err error) {
	var stamps []stamp // their IDs are positions in ranks
	var ranks []*int64
	for _, e := range inLineOrder(events) {
		o := newOperation(e.event, e.id, 0)
		o.outcome = outcomes[cmp.Or(e.kind, "ok")]
		call, hasCall := parseInstant(e.callTime)
		end, hasEnd := parseInstant(e.returnTime)
		switch {
		case o.outcome == 0:
			return nil, lineError(e.line, "type %.40q, want ok, fail or info", e.kind)
		case !hasCall || o.outcome != checkers.Unknown && (!hasEnd || end.compare(call) < 0):
			return nil, lineError(e.line, "want numbers call <= return, or the type info if it never returned")
		case o.outcome != checkers.Unknown:
			stamps, ranks = append(stamps, stamp{id: int64(len(ranks)), at: end}), append(ranks, &o.end)
		}
		stamps, ranks = append(stamps, stamp{id: int64(len(ranks)), at: call}), append(ranks, &o.call)
		ops = append(ops, o)
	}
	for _, s := range rankByTime(stamps) {
		*ranks[s.id] = s.rank
	}
	slices.SortStableFunc(ops, func(a, b *operation) int { return cmp.Or(cmp.Compare(a.call, b.call), cmp.Compare(a.end, b.end)) })
	return ops, nil
}
