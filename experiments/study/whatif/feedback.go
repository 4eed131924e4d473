package whatif

import (
	"fmt"
	"math"
	"slices"

	"tornpage/experiments/study/whatif/pgwal"
	"tornpage/internal/format"
)

// maxTouches bounds the memory of a touchLog.
const maxTouches = 1 << 18

// imageRule says when a change of a page logs an image.
type imageRule uint8

const (
	imageIfFirst imageRule = iota // if it is the page's first change after a redo point
	imageAlways
	imageNever // the record initializes the page
)

// touch is a change of a page.
type touch struct {
	lsn   pgwal.LSN
	saved int64 // the bytes that all earlier images added to the log
	rel   *relation
	block uint32
	rule  imageRule
	imageCost
}

// imageCost is what an image adds to the log. It is zero for a change without one.
type imageCost struct {
	stored, plain uint16 // as in the input, and without compression
	replaced      int32  // the data that the record omits in return; negative if the record exists only for the image
}

// touchLog holds the page changes of the log, so that they can be replayed with other
// checkpoints. If there are too many, it keeps all changes of a sample of the pages.
type touchLog struct {
	touches      []touch
	mask         uint32 // a page is in the sample if its hash has none of these bits
	saved, plain int64  // over all images, sampled or not
}

func (l *touchLog) sampled(rel *relation, block uint32) bool {
	h := (uint64(rel.id.Filenode+rel.id.Fork<<28)<<32 | uint64(block)) * 0x9e3779b97f4a7c15
	return uint32((h^h>>29)*0xbf58476d1ce4e5b9>>32)&l.mask == 0
}

// add records a change of a page that was last changed at prev.
func (l *touchLog) add(lsn, prev pgwal.LSN, rel *relation, block uint32, rule imageRule, cost imageCost) {
	const window = 32 << 10 // changes of a page that lie this close count as one
	if (cost.stored > 0 || lsn/window != prev/window || prev == 0) && l.sampled(rel, block) {
		if len(l.touches) == maxTouches/64 { // growing in steps would leave four times as much garbage
			l.touches = slices.Grow(l.touches, maxTouches-len(l.touches))
		}
		l.touches = append(l.touches, touch{lsn, l.saved, rel, block, rule, cost})
	}
	l.saved, l.plain = l.saved+int64(cost.stored)-int64(cost.replaced), l.plain+int64(cost.plain)
	for len(l.touches) >= maxTouches && l.mask != math.MaxUint32 {
		l.mask = l.mask<<1 | 1
		l.touches = slices.DeleteFunc(l.touches, func(t touch) bool { return !l.sampled(t.rel, t.block) })
	}
}

// replaySettings are the settings under which a feedbackModel replays the log.
type replaySettings struct {
	imageSize func(t *touch, cost imageCost) float64
	segments  int64
	lag       float64
	timeout   float64
}

// feedbackModel predicts the WAL volume where max_wal_size triggers checkpoints. Less WAL then
// means fewer checkpoints, which means fewer images and still less WAL.
type feedbackModel struct {
	*sizeTrigger
	log       *touchLog
	activity  *activityLog
	pages     []int32     // by touch: a number for its page
	costs     []imageCost // by touch: its own image, or else the nearest of its page or relation
	pageCount int
	weight    float64 // images in the log for each image in the sample
}

func newFeedbackModel(trigger *sizeTrigger, log *touchLog, activity *activityLog) *feedbackModel {
	type pageID struct {
		rel   *relation
		block uint32
	}
	m := &feedbackModel{sizeTrigger: trigger, log: log, activity: activity}
	m.pages, m.costs = make([]int32, 0, len(log.touches)), make([]imageCost, 0, len(log.touches))
	numbers, byPage, byRelation := map[pageID]int32{}, map[int32]imageCost{}, map[*relation]imageCost{}
	sampledPlain := int64(0)
	for _, t := range log.touches {
		page, ok := numbers[pageID{t.rel, t.block}]
		if !ok {
			page = int32(len(numbers))
			numbers[pageID{t.rel, t.block}] = page
		}
		if t.stored > 0 {
			byPage[page], byRelation[t.rel], sampledPlain = t.imageCost, t.imageCost, sampledPlain+int64(t.plain)
		}
		cost, ok := byPage[page]
		if !ok {
			cost = byRelation[t.rel]
		}
		m.pages, m.costs = append(m.pages, page), append(m.costs, cost)
	}
	m.pageCount, m.weight = len(numbers), float64(log.plain)/float64(max(1, sampledPlain))
	return m
}

// replay returns the WAL volume and the number of checkpoints under some settings. The first cycle
// starts with the input, or at a checkpoint near its start.
func (m *feedbackModel) replay(s replaySettings) (bytes int64, checkpoints int) {
	const pageHeaders = 8192.0 / (8192 - 24)
	segment, fixed := float64(m.segmentSize), m.fixed
	if first := m.activity.checkpoints[0].redo; first >= m.activity.first && int64(first-m.activity.first) < m.segments*m.segmentSize/4 {
		fixed = append([]pgwal.LSN{first}, fixed...)
	}
	imaged := make([]int, m.pageCount) // by page: one more than the cycle of its last change
	var images, limit, deadline float64
	startCycle := func(position float64, lsn pgwal.LSN) {
		limit, deadline = (math.Floor(position/segment)+float64(s.segments))*segment+s.lag, m.activity.secondsAt(lsn)+s.timeout
	}
	startCycle(float64(m.activity.first), m.activity.first)
	for i := range m.log.touches {
		t := &m.log.touches[i]
		position := float64(t.lsn) + (images-float64(t.saved))*pageHeaders
		isFixed := len(fixed) > 0 && t.lsn >= fixed[0]
		if isFixed {
			fixed = fixed[1:]
		}
		if isFixed || position >= limit || s.timeout > 0 && i%16 == 0 && m.activity.secondsAt(t.lsn) >= deadline {
			checkpoints++
			if position >= limit {
				position = max(limit, limit-s.lag) // a negative lag does not move the redo point to the segment before
			}
			startCycle(position, t.lsn)
		}
		last := &imaged[m.pages[i]]
		changedBeforeInput := checkpoints == 0 && t.stored == 0
		if t.rule == imageAlways || t.rule == imageIfFirst && *last <= checkpoints && !changedBeforeInput {
			images += m.weight * (s.imageSize(t, m.costs[i]) - float64(m.costs[i].replaced))
		}
		*last = checkpoints + 1
	}
	return m.activity.bytes - m.log.saved + int64(images), checkpoints
}

// predict replays the log with the estimates of the image sizes and of the checkpoint distance,
// and then with their bounds. Each array holds an estimate, a low and a high value.
func (m *feedbackModel) predict(setting string, sizes [3]func(*touch, imageCost) float64, segments [3]int64) Prediction {
	modelError := 0.03
	if m.log.mask != 0 {
		modelError = 0.06
	}
	bytes, checkpoints := m.replay(replaySettings{sizes[0], segments[0], m.lag, m.timeout})
	noTimeout, jitter := 0.0, 0.02*float64(segments[0]*m.segmentSize)
	if m.timeoutKnown {
		noTimeout = m.timeout
	}
	low, _ := m.replay(replaySettings{sizes[1], segments[2], 2*m.lag + jitter, noTimeout})
	high, _ := m.replay(replaySettings{sizes[2], segments[1], -jitter, m.timeout})
	p := Prediction{Setting: setting, WALBytes: bytes,
		Low: int64(float64(min(low, bytes, high)) * (1 - modelError)), High: int64(float64(max(low, bytes, high)) * (1 + modelError))}
	untimed := bytes
	if noTimeout != m.timeout {
		untimed, _ = m.replay(replaySettings{sizes[0], segments[0], m.lag, noTimeout})
	}
	if untimed != bytes {
		p.Why = append(p.Why, "With less WAL, checkpoint_timeout would start checkpoints first. The estimates assume its default of 5 minutes and the "+
			"ranges cover any longer value; set --checkpoint-timeout to narrow them.")
	}
	if checkpoints < 3 {
		p.Why = append(p.Why, "Under some settings the input would span fewer than three checkpoints. Those figures hold for this workload "+
			"when it starts at a checkpoint; for a long-run rate, give a longer input.")
	}
	return p
}

func storedSize(_ *touch, cost imageCost) float64 { return float64(cost.stored) }

// withCompression corrects the prediction for a compression method, which assumed the input's checkpoints.
func (m *feedbackModel) withCompression(p Prediction, ratios compressionRatios) Prediction {
	var sizes [3]func(*touch, imageCost) float64
	for i, scale := range ratios.scales {
		sizes[i] = func(t *touch, cost imageCost) float64 {
			ratio, ok := ratios.byRelation[&t.rel.images]
			if !ok {
				ratio = ratios.overall
			}
			return float64(cost.plain) * min(1, ratio*scale)
		}
	}
	corrected := m.predict(p.Setting, sizes, [3]int64{m.segments, m.segments, m.segments})
	if corrected.Why = append(p.Why, corrected.Why...); p.WALBytes == 0 {
		corrected.WALBytes, corrected.Low = 0, p.Low
		corrected.High = max(corrected.High, p.High)
	}
	return corrected
}

// predictMaxWALSize predicts the volume with larger values of max_wal_size.
func (m *feedbackModel) predictMaxWALSize() (all []Prediction) {
	for _, factor := range checkpointFactors {
		f := int64(factor)
		estimate := int64(float64(f*m.maxWALSegments()) / (1 + defaultCompletionTarget))
		segments := [3]int64{estimate, f * m.segments, f*m.segments + f - 1} // the observed distance is rounded down
		if guess := m.maxWALSegments(); guess >= 8 && guess&(guess-1) == 0 { // a power of two is unlikely to fit by chance
			segments = [3]int64{estimate, estimate, estimate}
		}
		all = append(all, m.predict(fmt.Sprintf("max_wal_size x%d", factor), [3]func(*touch, imageCost) float64{storedSize, storedSize, storedSize}, segments))
	}
	return all
}

// describe says what was detected and what it means for the predictions.
func (t *sizeTrigger) describe(checkpoints int) string {
	return fmt.Sprintf("Checkpoints look triggered by max_wal_size: %d of %s start %s after the one before, which fits max_wal_size = %s "+
		"at the default checkpoint_completion_target. Less WAL then means fewer checkpoints and fewer images, so savings computed with fixed "+
		"checkpoints are understated. The wal_compression and max_wal_size rows include this effect; the checkpoint interval rows multiply the time between checkpoints.",
		t.count, format.Plural(checkpoints, "checkpoint"), size(t.segments*t.segmentSize), size(t.maxWALSegments()*t.segmentSize))
}
