package scenario

import (
	"time"

	hdrhistogram "github.com/HdrHistogram/hdrhistogram-go"
)

// Metrics collects a design's or workload's own figures in a measured run.
// Values outside the measured window are ignored.
type Metrics struct {
	Active     bool // set by the runner during the window
	Ended      bool // set by the runner at the final power cut
	Counters   map[string]uint64
	Histograms map[string]*hdrhistogram.Histogram

	// The runner sets these. A design with OwnEngine calls them for each commit and
	// each log record, which the runner otherwise observes itself.
	Committed func(latency time.Duration)
	Logged    func(bytes int)
	// WALDiffers is set by the runner too. A workload calls it, also before the window, with each
	// reason why PostgreSQL would write another volume of WAL.
	WALDiffers func(reason string)

	// Copies is set while an image policy runs that is asked about so many copies of each page. Add then divides by it.
	Copies     uint64
	remainders map[string]uint64
}

// histogramMax is an hour in nanoseconds.
const histogramMax = 3600e9

// NewHistogram returns a histogram with three significant digits.
func NewHistogram() *hdrhistogram.Histogram { return hdrhistogram.New(1, histogramMax, 3) }

// Record adds a value to a histogram of NewHistogram, clamped to its range.
func Record(h *hdrhistogram.Histogram, value int64) {
	_ = h.RecordValue(min(max(value, 0), histogramMax)) // fails only out of range
}

// Add increases a counter.
func (m *Metrics) Add(name string, n uint64) {
	if m == nil || !m.Active {
		return
	}

	if m.Copies > 1 {
		if m.remainders == nil {
			m.remainders = map[string]uint64{}
		}
		sum := m.remainders[name] + n
		n, m.remainders[name] = sum/m.Copies, sum%m.Copies
	}
	m.Counters[name] += n
}

// Observe adds a value to a histogram.
func (m *Metrics) Observe(name string, value int64) {
	if m == nil || !m.Active {
		return
	}
	if m.Histograms[name] == nil {
		m.Histograms[name] = NewHistogram()
	}
	Record(m.Histograms[name], value)
}
