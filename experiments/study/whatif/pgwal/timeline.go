package pgwal

import (
	"bufio"
	"cmp"
	"fmt"
	"io"
	"maps"
	"math"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

// branch is the part of a timeline that leads to the chosen one: up to the LSN where the next forked off.
type branch struct {
	timeline uint32
	end      LSN
}

// ParseTimeline parses a timeline: a decimal number, or hexadecimal as in a file name
// (eight digits) or after "0x". It returns 0 for "" and "latest".
func ParseTimeline(s string) (uint32, error) {
	if s == "" || s == "latest" {
		return 0, nil
	}
	base := 10
	digits, hexadecimal := strings.CutPrefix(s, "0x")
	if hexadecimal || len(s) == 8 {
		base = 16
	}
	n, err := strconv.ParseUint(digits, base, 32)
	if err != nil || n == 0 {
		return 0, fmt.Errorf("%.40q is not a timeline such as 2, 0000000A or latest", s)
	}
	return uint32(n), nil
}

// addHistory reads a timeline's history file. Without a usable one, the ancestors are inferred.
func (r *reader) addHistory(s *segment) {
	const maxBytes = 16 << 20
	timeline, _ := strconv.ParseUint(filepath.Base(s.name)[:8], 16, 32)
	var ancestors []branch
	in, err := s.open()
	if err == nil {
		defer in.Close()
		ancestors, err = parseHistory(io.LimitReader(in, maxBytes), uint32(timeline))
	}
	if err != nil {
		r.warn("The timeline history %s was not used: %v.", s.name, err)
	} else if len(ancestors) > 0 {
		r.histories[uint32(timeline)] = ancestors
	}
}

// parseHistory reads lines such as "1 <tab> 0/A00090 <tab> reason", oldest ancestor first.
func parseHistory(in io.Reader, timeline uint32) (ancestors []branch, err error) {
	lines := bufio.NewScanner(in)
	for n, previous := 1, uint64(0); lines.Scan(); n++ {
		fields := append(strings.Fields(lines.Text()), "", "")
		if fields[0] == "" || fields[0][0] == '#' {
			continue
		}
		parent, errParent := strconv.ParseUint(fields[0], 10, 32)
		end, errEnd := ParseLSN(fields[1])
		if errParent != nil || errEnd != nil || parent <= previous || parent >= uint64(timeline) {
			return nil, fmt.Errorf("line %d: expected a timeline between %d and %d, and an LSN", n, previous, timeline)
		}
		ancestors, previous = append(ancestors, branch{uint32(parent), end}), parent
	}
	return ancestors, lines.Err()
}

// chooseTimeline returns the timeline that was asked for, or else the newest one with WAL
// after the start LSN.
func (r *reader) chooseTimeline() (uint32, error) {
	newest := uint32(0)
	for _, s := range r.segments {
		if s.timeline == r.Timeline && r.Timeline != 0 || r.histories[r.Timeline] != nil {
			return r.Timeline, nil
		} else if s.end() > r.Start {
			newest = max(newest, s.timeline)
		}
	}
	if r.Timeline != 0 {
		return 0, fmt.Errorf("timeline %d is not in the input, which has %s", r.Timeline, describeTimelines(r.segments))
	}
	return newest, nil
}

// describeTimelines lists the timelines of some segments, which are sorted by LSN.
func describeTimelines(segments []*segment) string {
	byTimeline := map[uint32][]*segment{}
	for _, s := range segments {
		byTimeline[s.timeline] = append(byTimeline[s.timeline], s)
	}
	var parts []string
	for _, timeline := range slices.Sorted(maps.Keys(byTimeline)) {
		own := byTimeline[timeline]
		parts = append(parts, fmt.Sprintf("timeline %d from %v to %v", timeline, own[0].start, own[len(own)-1].end()))
	}
	return listNames(parts)
}

// ancestry returns the branches that lead to a timeline, newest first.
func (r *reader) ancestry(timeline uint32) []branch {
	path := []branch{{timeline, math.MaxUint64}}
	for r.histories[timeline] == nil {
		parent, ok := r.inferParent(timeline)
		if !ok {
			return path
		}
		path, timeline = append(path, parent), parent.timeline
	}
	for _, ancestor := range slices.Backward(r.histories[timeline]) {
		path = append(path, branch{ancestor.timeline, min(ancestor.end, path[len(path)-1].end)})
	}
	return path
}

// inferParent stands in for a missing history file. A timeline's first segment usually starts
// with a copy of its parent's pages; otherwise the parent is the timeline with the segment before it.
func (r *reader) inferParent(timeline uint32) (parent branch, ok bool) {
	i := slices.IndexFunc(r.segments, func(s *segment) bool { return s.timeline == timeline })
	if i < 0 {
		return parent, false
	}
	first := r.segments[i]
	if first.headerTimeline < timeline {
		return branch{first.headerTimeline, first.start}, true
	}
	for _, s := range slices.Backward(r.segments[:i]) {
		if s.timeline < timeline && s.start < first.start {
			return branch{s.timeline, first.start}, true
		}
	}
	return parent, false
}

// followTimeline returns the segments that lead to the chosen timeline, and warns about the others.
func (r *reader) followTimeline() (followed []*segment, err error) {
	if r.info.Timeline, err = r.chooseTimeline(); err != nil {
		return nil, err
	}
	path, ends := r.ancestry(r.info.Timeline), map[uint32]LSN{}
	for _, b := range path {
		ends[b.timeline] = b.end
	}
	var abandoned []*segment
	var duplicates []string
	for i := 0; i < len(r.segments); {
		var best *segment // of the files with this start, the one of the newest timeline on the path
		for start := r.segments[i].start; i < len(r.segments) && r.segments[i].start == start; i++ {
			switch s := r.segments[i]; {
			case s.end() <= r.Start || r.End != 0 && s.start >= r.End:
			case s.start >= ends[s.timeline]:
				abandoned = append(abandoned, s)
			case best != nil && best.timeline == s.timeline:
				duplicates = append(duplicates, s.name)
			case best == nil || s.timeline > best.timeline:
				best = s
			}
		}
		if best != nil {
			followed = append(followed, best)
		}
	}
	if len(duplicates) > 0 {
		r.warn("Second copies of segments were not read: %s.", listNames(duplicates))
	}
	if len(abandoned) > 0 {
		r.warn("The report follows timeline %d. WAL that does not lead to it was not read: %s. Choose another timeline with --timeline.",
			r.info.Timeline, describeTimelines(abandoned))
	}
	return r.stopAtMissingFork(followed, ends), nil
}

// stopAtMissingFork handles a segment in which a timeline forks, but of which only the parent's
// copy exists. What follows the fork in that copy belongs to another history.
func (r *reader) stopAtMissingFork(followed []*segment, ends map[uint32]LSN) []*segment {
	for i, s := range followed {
		fork := ends[s.timeline]
		switch {
		case fork >= s.end() || r.End != 0 && r.End <= fork:
		case i == len(followed)-1:
			r.End = fork
			r.warn("The report ends at %v, where timeline %d was left; the next timeline's segments are not in the input.", fork, s.timeline)
		case i == 0:
			r.warn("%s was not read: timeline %d forks within it, and the new timeline's copy is missing.", s.name, s.timeline)
			return r.stopAtMissingFork(followed[1:], ends)
		default:
			return slices.Delete(followed, i, i+1) // the scanner reports the gap
		}
	}
	return followed
}

// orderSegments returns the segments to scan.
func (r *reader) orderSegments() ([]*segment, error) {
	rank := func(s *segment) int { return map[bool]int{true: 1}[s.partial] }
	slices.SortStableFunc(r.segments, func(a, b *segment) int {
		if a.start != b.start {
			return cmp.Compare(a.start, b.start)
		}
		return cmp.Or(cmp.Compare(a.timeline, b.timeline), rank(a)-rank(b), len(a.name)-len(b.name))
	})
	for _, s := range r.segments {
		if first := r.segments[0]; s.system != first.system || s.magic != first.magic || s.size != first.size {
			return nil, fmt.Errorf("%s: offset 0: the segment is from another cluster than %s; name the directory of one cluster", s.name, first.name)
		}
	}
	followed, err := r.followTimeline()
	if err == nil && len(followed) == 0 {
		err = errNoRecords
	}
	if err == nil {
		r.warnOfEmptyFiles(followed[0])
	}
	return followed, err
}
