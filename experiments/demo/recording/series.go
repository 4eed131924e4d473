package recording

import (
	"slices"
	"sort"
	"time"
)

// Sample is a value at a simulated time.
type Sample struct {
	At    time.Duration `json:"at"`
	Value int64         `json:"value"`
}

// Series is a list of samples in time order.
type Series []Sample

// before returns the number of samples before a time.
func (s Series) before(t time.Duration) int {
	return sort.Search(len(s), func(i int) bool { return s[i].At >= t })
}

// Between returns the samples in [from, to).
func (s Series) Between(from, to time.Duration) Series {
	return s[s.before(from):s.before(max(from, to))]
}

// At returns the latest value at a time, or 0 before the first sample.
func (s Series) At(t time.Duration) int64 {
	if n := s.before(t + 1); n > 0 {
		return s[n-1].Value
	}
	return 0
}

// Next returns the time of the first sample at or after t, or Never.
func (s Series) Next(t time.Duration) time.Duration {
	if n := s.before(t); n < len(s) {
		return s[n].At
	}
	return Never
}

// Peak returns the first sample with the highest positive value, or a zero Sample.
func (s Series) Peak() (peak Sample) {
	for _, sample := range s {
		if sample.Value > peak.Value {
			peak = sample
		}
	}
	return peak
}

// Median returns the median value, or 0 if there are no samples.
func (s Series) Median() int64 {
	if len(s) == 0 {
		return 0
	}
	values := make([]int64, len(s))
	for i, sample := range s {
		values[i] = sample.Value
	}
	slices.Sort(values)
	return values[len(values)/2]
}

// set appends a sample unless it repeats the last value.
func (s *Series) set(at time.Duration, value int64) {
	if n := len(*s); n == 0 || (*s)[n-1].Value != value {
		*s = append(*s, Sample{at, value})
	}
}
