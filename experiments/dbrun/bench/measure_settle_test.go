package bench

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestShortestPeriod(t *testing.T) {
	for _, c := range []struct {
		name     string
		walBytes []float64 // per transaction, in each part
		want     int
	}{
		{"steady", []float64{100, 104, 97, 99, 103, 100, 96, 101}, 1},
		{"two periods", []float64{500, 100, 100, 100, 490, 105, 100, 98}, 4},
		{"a part of a period is left over", []float64{500, 100, 100, 500, 100, 100, 500, 100}, 0},
		{"equal halves of a longer period", []float64{100, 500, 100, 100, 100, 100, 500, 100}, 0},
		{"one burst", []float64{100, 100, 100, 100, 100, 500, 100, 100}, 0},
		{"rising", []float64{100, 120, 140, 160, 180, 200, 220, 240}, 0},
		{"rising by a quarter", []float64{100, 103.5, 107, 110.5, 114, 117.5, 121, 124.5}, 0},
		{"falling by a tenth, with noise", []float64{110, 109, 107, 107, 104, 103, 101, 100}, 0},
		{"a period that rises", []float64{500, 100, 520, 120, 540, 140, 560, 160}, 0},
		{"rising by a fiftieth", []float64{100, 100.3, 100.6, 100.9, 101.2, 101.5, 101.8, 102.1}, 1},
		{"one part", []float64{100}, 0},
		{"no WAL", []float64{0, 0}, 1},
	} {
		parts := []windowPart{{}}
		for i, bytes := range c.walBytes {
			parts = append(parts, windowPart{seconds: parts[i].seconds + 1, commits: parts[i].commits + 10, walBytes: parts[i].walBytes + 10*bytes})
		}
		assert.Equal(t, c.want, shortestPeriod(parts), c.name)
	}
}
