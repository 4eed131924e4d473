package whatif

import (
	"fmt"
	"sort"
	"time"

	"tornpage/experiments/study/compare"
	"tornpage/experiments/study/whatif/pgwal"
	"tornpage/internal/format"
)

// Activity describes the input over time. A figure is 0 if the input does not give it:
// times come from commit, abort and checkpoint records.
type Activity struct {
	FirstTime       string  `json:"first_time,omitempty"` // RFC 3339; absent if the time zone is unknown
	SpanSeconds     float64 `json:"span_seconds,omitempty"`
	WALBytesPerHour int64   `json:"wal_bytes_per_hour,omitempty"`

	Checkpoints               int     `json:"checkpoints"`
	CheckpointIntervalSeconds float64 `json:"checkpoint_interval_seconds,omitempty"` // the mean, between redo points
	CheckpointDistanceBytes   int64   `json:"checkpoint_distance_bytes,omitempty"`   // likewise
	SizeTriggeredCheckpoints  int     `json:"size_triggered_checkpoints"`            // by max_wal_size

	SegmentSize       int64 `json:"segment_size,omitempty"`
	SegmentBytes      int64 `json:"segment_bytes"` // the space that the records span, with headers and padding
	Switches          int   `json:"segment_switches"`
	SwitchUnusedBytes int64 `json:"segment_switch_unused_bytes"`
	UnusedFiles       int   `json:"unused_segment_files,omitempty"` // preallocated or recycled
}

// timeSample says that the log had reached an LSN and a sum of record lengths at some time.
type timeSample struct {
	lsn           pgwal.LSN
	micros, bytes int64
}

// checkpointRecord is a completed checkpoint.
type checkpointRecord struct {
	redo, lsn pgwal.LSN
	micros    int64 // at redo; 0 in text
	shutdown  bool
}

// activityLog collects the times, checkpoints and segment switches of the log.
type activityLog struct {
	first, end  pgwal.LSN
	bytes       int64
	samples     []timeSample // ascending; about one a second or a MiB, and the latest
	checkpoints []checkpointRecord

	switched    bool               // the last record was a switch
	afterSwitch map[pgwal.LSN]bool // the starts of segments that follow one
	switches    int
	unused      int64
}

const minSegmentSize = 1 << 20

func (l *activityLog) add(r *pgwal.Record) {
	if l.bytes == 0 {
		l.first, l.afterSwitch = r.LSN, map[pgwal.LSN]bool{}
	}
	if l.switched {
		l.skipTo(r.LSN &^ (minSegmentSize - 1))
	}
	l.bytes, l.end, l.switched = l.bytes+int64(r.Len), r.LSN+pgwal.LSN(r.Len), r.Type.Kind == pgwal.Switch
	if l.switched {
		l.switches++
	}
	if r.Type.Kind == pgwal.Checkpoint {
		if n := len(l.checkpoints); n == 0 || r.Redo > l.checkpoints[n-1].redo {
			l.checkpoints = append(l.checkpoints, checkpointRecord{r.Redo, r.LSN, r.Time, r.Type.Name == "CHECKPOINT_SHUTDOWN"})
		}
		if r.Redo < l.first { // its time lies before the input
			return
		}
	}
	if r.Time > 0 {
		l.addSample(timeSample{r.LSN, r.Time, l.bytes})
	}
}

// skipTo counts the rest of a segment as unused.
func (l *activityLog) skipTo(next pgwal.LSN) {
	if next > l.end {
		l.unused, l.end, l.afterSwitch[next] = l.unused+int64(next-l.end), next, true
	}
}

func (l *activityLog) addSample(s timeSample) {
	n := len(l.samples)
	switch {
	case n > 0 && s.micros < l.samples[n-1].micros:
	case n == 1 && l.samples[0].micros%1e6 == 0 && s.micros-l.samples[0].micros < 2e6: // a checkpoint has only whole seconds
		l.samples[0] = s
	case n > 1 && s.micros-l.samples[n-2].micros < 1e6 && s.lsn-l.samples[n-2].lsn < minSegmentSize:
		l.samples[n-1] = s
	default:
		l.samples = append(l.samples, s)
	}
}

// secondsAt returns the time from the first sample to an LSN, by interpolation.
func (l *activityLog) secondsAt(lsn pgwal.LSN) float64 {
	i := sort.Search(len(l.samples), func(i int) bool { return l.samples[i].lsn >= lsn })
	if i == 0 {
		return 0
	}
	before := l.samples[i-1]
	micros := float64(before.micros - l.samples[0].micros)
	if i < len(l.samples) {
		micros += float64(l.samples[i].micros-before.micros) * float64(lsn-before.lsn) / float64(l.samples[i].lsn-before.lsn)
	}
	return micros / 1e6
}

// secondsBetween returns the time between the redo points of two checkpoints, or 0 if it is unknown.
func (l *activityLog) secondsBetween(from, to checkpointRecord) float64 {
	const minRecorded = 30e6 // checkpoint records have whole seconds
	recorded := to.micros - from.micros
	if recorded >= minRecorded || from.redo < l.first {
		return max(0, float64(recorded)/1e6)
	}
	return l.secondsAt(to.redo) - l.secondsAt(from.redo)
}

func (l *activityLog) summarize(info pgwal.Info) Activity {
	if size := pgwal.LSN(info.SegmentSize); l.switched && size > 0 {
		l.skipTo((l.end + size - 1) / size * size)
	}
	a := Activity{Checkpoints: len(l.checkpoints), SegmentSize: info.SegmentSize, SegmentBytes: int64(l.end - l.first),
		Switches: l.switches, SwitchUnusedBytes: l.unused, UnusedFiles: info.UnusedFiles}
	if n := len(l.samples); n > 0 && l.samples[n-1].micros > l.samples[0].micros {
		first, last := l.samples[0], l.samples[n-1]
		a.SpanSeconds = float64(last.micros-first.micros) / 1e6
		a.WALBytesPerHour = int64(min(1e18, float64(last.bytes-first.bytes)/a.SpanSeconds*3600))
		if !info.LocalTimes {
			a.FirstTime = time.UnixMicro(first.micros).UTC().Format(time.RFC3339)
		}
	}
	if n := len(l.checkpoints); n > 1 {
		a.CheckpointDistanceBytes = int64(l.checkpoints[n-1].redo-l.checkpoints[0].redo) / int64(n-1)
		first := 0
		if l.checkpoints[0].micros == 0 && l.checkpoints[0].redo < l.first {
			first++ // its time is unknown
		}
		a.CheckpointIntervalSeconds = l.secondsBetween(l.checkpoints[first], l.checkpoints[n-1]) / float64(max(1, n-1-first))
	}
	return a
}

// duration prints seconds with about three digits.
func duration(seconds float64) string {
	for _, unit := range []struct {
		seconds float64
		name    string
	}{{86400, "days"}, {3600, "hours"}, {60, "minutes"}} {
		if seconds >= 2*unit.seconds {
			return fmt.Sprintf("%.1f %s", seconds/unit.seconds, unit.name)
		}
	}
	return fmt.Sprintf("%.3g seconds", seconds)
}

func (a *Activity) table() compare.Table {
	span, rate, interval := "unknown: fewer than two records have a time", "unknown", "unknown: the input has "+format.Plural(a.Checkpoints, "checkpoint record")
	if a.SpanSeconds > 0 {
		span, rate = duration(a.SpanSeconds), size(a.WALBytesPerHour)+" of records"
	}
	if a.FirstTime != "" {
		span += ", from " + a.FirstTime
	}
	if a.CheckpointDistanceBytes > 0 {
		interval = size(a.CheckpointDistanceBytes) + " of WAL on average"
	}
	if a.CheckpointIntervalSeconds > 0 {
		interval = duration(a.CheckpointIntervalSeconds) + " and " + interval
	}
	switches := "none"
	if a.Switches > 0 {
		switches = fmt.Sprintf("%d, leaving %s unused: %.1f%% of %s of segments", a.Switches, size(a.SwitchUnusedBytes), a.unusedPercent(), size(a.SegmentBytes))
	}
	rows := [][]string{{"time span", span}, {"WAL per hour", rate}, {"checkpoint interval", interval}, {"segment switches", switches}}
	if a.UnusedFiles > 0 {
		rows = append(rows, []string{"files without WAL", fmt.Sprint(a.UnusedFiles, ", preallocated or recycled")})
	}
	return compare.Table{Title: "Activity", Header: []string{"measure", "value"}, Rows: rows}
}

// unusedPercent rounds down, so that a log with any records is not 100.0% unused.
func (a *Activity) unusedPercent() float64 {
	return float64(int(1000*float64(a.SwitchUnusedBytes)/float64(max(1, a.SegmentBytes)))) / 10
}
