package whatif

import (
	"cmp"
	"math"
	"math/bits"
	"slices"

	"gonum.org/v1/gonum/stat/combin"

	"tornpage/experiments/study/whatif/pgwal"
)

// PostgreSQL's defaults and limits. The WAL does not record these settings.
const (
	defaultCompletionTarget = 0.9
	defaultTimeoutSeconds   = 300
	minTimeoutSeconds       = 30
)

// sizeTrigger describes checkpoints that max_wal_size triggers. PostgreSQL requests one when the
// log enters the segment that is max_wal_size / (1 + checkpoint_completion_target) after the
// segment of the last redo point.
type sizeTrigger struct {
	segmentSize int64
	segments    int64   // that distance
	lag         float64 // mean bytes between the request and the redo point
	count       int     // of such checkpoints in the input

	timeout      float64     // checkpoint_timeout in seconds; 0 if it is not reached
	timeoutKnown bool        // or else assumed
	fixed        []pgwal.LSN // redo points that neither setting caused: CHECKPOINT, backups, shutdowns
}

// cycle is the log between two redo points.
type cycle struct {
	end        pgwal.LSN
	segments   int64 // between the segments of the two
	offset     int64 // of the end in its segment
	seconds    float64
	requested  bool // it ends with a shutdown, or just after a segment switch as for a base backup
	backToBack bool // it ends as soon as its own checkpoint completes: the checkpointer is behind
}

func (l *activityLog) cycles(segmentSize int64) (all []cycle) {
	size := pgwal.LSN(segmentSize)
	for i := 1; i < len(l.checkpoints); i++ {
		from, to := l.checkpoints[i-1], l.checkpoints[i]
		all = append(all, cycle{
			end: to.redo, segments: int64(to.redo/size - from.redo/size), offset: int64(to.redo % size), seconds: l.secondsBetween(from, to),
			requested:  to.shutdown || l.afterSwitch[to.redo/size*size],
			backToBack: to.redo-from.lsn < (to.redo-from.redo)/50,
		})
	}
	return all
}

// detectSizeTrigger returns nil unless max_wal_size seems to trigger checkpoints.
// timeout is checkpoint_timeout in seconds, or 0 if the user did not give it.
func (l *activityLog) detectSizeTrigger(segmentSize int64, timeout float64) *sizeTrigger {
	if segmentSize == 0 {
		return nil
	}
	cycles := l.cycles(segmentSize)
	t := &sizeTrigger{segmentSize: segmentSize, timeout: timeout, timeoutKnown: timeout > 0}
	if t.segments = alignedDistance(cycles, segmentSize); t.segments == 0 {
		t.segments = backToBackDistance(cycles)
	}
	others := slices.DeleteFunc(slices.Clone(cycles), t.caused)
	triggered := slices.DeleteFunc(slices.Clone(cycles), func(c cycle) bool { return !t.caused(c) })
	if t.count = len(triggered); t.count == 0 || looksTimed(triggered) {
		return nil
	}
	for _, c := range triggered {
		t.lag += float64((c.segments-t.segments)*segmentSize+c.offset) / float64(t.count)
	}
	if longest := slices.MaxFunc(cycles, func(a, b cycle) int { return cmp.Compare(a.seconds, b.seconds) }); !t.timeoutKnown {
		if t.timeoutKnown = !t.caused(longest) && !longest.requested && longest.seconds >= minTimeoutSeconds-1; t.timeoutKnown {
			t.timeout = longest.seconds
		} else if longest.seconds < defaultTimeoutSeconds {
			t.timeout = defaultTimeoutSeconds
		}
	}
	if l.secondsAt(l.end) < t.timeout {
		t.timeout, t.timeoutKnown = 0, false
	}
	for _, c := range others {
		if !t.timeoutKnown || c.seconds < 0.98*t.timeout-1 {
			t.fixed = append(t.fixed, c.end)
		}
	}
	return t
}

// caused reports whether max_wal_size ended a cycle. Nothing else can end one that reaches the distance.
func (t *sizeTrigger) caused(c cycle) bool {
	return t.segments > 0 && c.segments >= t.segments && !c.requested
}

// alignedDistance returns the length in segments of the cycles that end closer to the start of
// a segment than chance explains, or 0.
func alignedDistance(cycles []cycle, segmentSize int64) (distance int64) {
	const significance, minFraction = 0.01, 1e-4
	offsets, longest := map[int64][]int64{}, int64(0)
	for _, c := range cycles {
		if !c.requested && !c.backToBack {
			offsets[c.segments], longest = append(offsets[c.segments], c.offset), max(longest, c.segments)
		}
	}
	best := math.Log(significance)
	for segments := max(1, longest-1); segments <= longest; segments++ { // a late redo point can reach the next segment
		slices.Sort(offsets[segments])
		for i, offset := range offsets[segments] {
			fraction, k := max(minFraction, float64(offset)/float64(segmentSize)), float64(i+1)
			if chance := combin.LogGeneralizedBinomial(float64(len(cycles)), k) + k*math.Log(fraction); chance < best && fraction < 0.5 {
				best, distance = chance, segments
			}
		}
	}
	return distance
}

// backToBackDistance returns the shortest cycle in segments if most checkpoints start as
// soon as the one before completes, and about equally far apart. Otherwise it returns 0.
func backToBackDistance(cycles []cycle) int64 {
	var lengths []int64
	for _, c := range cycles {
		if c.backToBack && !c.requested {
			lengths = append(lengths, c.segments)
		}
	}
	if len(lengths) < 2 || 2*len(lengths) < len(cycles) {
		return 0
	}
	if slices.Sort(lengths); 2*lengths[len(lengths)/2] > 3*lengths[0] {
		return 0
	}
	return lengths[0]
}

// looksTimed reports whether several cycles all last as long as a possible checkpoint_timeout.
func looksTimed(cycles []cycle) bool {
	return len(cycles) > 1 && !slices.ContainsFunc(cycles, func(c cycle) bool {
		return c.seconds < minTimeoutSeconds-1 || math.Abs(c.seconds-cycles[0].seconds) > 1
	})
}

// maxWALSegments guesses max_wal_size: the roundest number of segments that gives the observed distance.
func (t *sizeTrigger) maxWALSegments() (roundest int64) {
	const ratio = 1 + defaultCompletionTarget
	roundest = int64(math.Ceil(float64(t.segments) * ratio))
	if next := roundest + 1; int64(float64(next)/ratio) == t.segments && bits.TrailingZeros64(uint64(next)) > 0 {
		return next
	}
	return roundest
}
