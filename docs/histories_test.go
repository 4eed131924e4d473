package docs_test

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/checkers"
)

// TestHistoryPictures draws the histories of porcupine.md. The checker decides which operation is red.
func TestHistoryPictures(t *testing.T) {
	for _, c := range []struct{ name, title, reason string }{
		{"group-commit", "A planted bug in group commit", "The write of k1 was acknowledged, so a later read must see it."},
		{"read-view", "A planted bug in a replica's read view", "One transaction wrote both keys, so a read must see both or neither."},
	} {
		text, err := os.ReadFile("porcupine/" + c.name + ".history")
		require.NoError(t, err)
		h, err := checkers.Parse(string(text))
		require.NoError(t, err)

		verdict := checkers.Linear(h, checkers.Options{})
		require.Equal(t, checkers.Broken, verdict.Result, c.name)
		checkChart(t, c.name, historyPicture(h, verdict.Ops[0], c.title, c.reason))
	}
}

// historyPicture draws each operation as a bar from its call to its return, in a row for each client.
func historyPicture(h *checkers.History, illegalOp int64, title, reason string) string {
	const left, right, top, rowHeight, barHeight = 150, 624, 66, 36, 26
	const red = "#cf222e"

	var rows []string
	for _, o := range h.Ops {
		if !slices.Contains(rows, rowOf(o)) {
			rows = append(rows, rowOf(o))
		}
	}
	bottom := float64(top + rowHeight*len(rows))
	x := placeEvents(h, left, right)

	d := newDrawing(title, int(bottom)+58)
	for i, row := range rows {
		d.label(left-12, float64(top+rowHeight*i+18), "end", ink, row)
	}
	for _, boot := range restarts(h) {
		d.add(`<path d="M%.0f %dV%.0f" stroke="%s" stroke-width="2" stroke-dasharray="5 4"/>`, x[boot], top-10, bottom, orange)
		d.label(x[boot], top-16, "middle", orange, "power cut and recovery")
	}

	for _, o := range h.Ops {
		from, to, y, colour := x[o.Call]+2, x[o.Return]-2, float64(top+rowHeight*slices.Index(rows, rowOf(o))), blue
		if o.ID == illegalOp {
			colour = red
		}
		d.add(`<rect x="%.0f" y="%.0f" width="%.0f" height="%d" rx="4" fill="%s"/>`, from, y, to-from, barHeight, colour)
		d.label((from+to)/2, y+18, "middle", "white", describeOp(o))
	}

	d.label(left, bottom+16, "start", grey, "time →   Each bar lasts from a call to its answer. Keys start as 0.")
	d.label(16, bottom+42, "start", red, "Not linearizable. "+reason)
	return d.finish()
}

// placeEvents returns the position of each call, return and restart. It keeps their order, and leaves room for the labels.
func placeEvents(h *checkers.History, left, right float64) map[int64]float64 {
	const gap, letterWidth = 16, 8

	x := map[int64]float64{}
	for _, boot := range restarts(h) {
		x[boot] = 0
	}
	for _, o := range h.Ops {
		x[o.Call], x[o.Return] = 0, 0
	}

	end := float64(-gap)
	for _, event := range slices.Sorted(maps.Keys(x)) {
		end += gap
		for _, o := range h.Ops {
			if o.Return == event {
				end = max(end, x[o.Call]+float64(gap+letterWidth*len(describeOp(o))))
			}
		}
		x[event] = end
	}

	for event := range x {
		x[event] = left + (right-left)*x[event]/end
	}
	return x
}

// restarts returns the events at which the writer opened again.
func restarts(h *checkers.History) (events []int64) {
	for _, boot := range h.Boots {
		if !boot.Follower && boot.Boot > 1 {
			events = append(events, boot.OpenedAt)
		}
	}
	return events
}

func rowOf(o checkers.Op) string {
	switch {
	case o.Worker == 0:
		return "final check"
	case o.Kind == checkers.View:
		return fmt.Sprintf("client %d, on replica", o.Worker)
	}
	return fmt.Sprint("client ", o.Worker)
}

func describeOp(o checkers.Op) string {
	words, values := []string{"read"}, o.Results
	if o.Writes() {
		words, values = []string{"write"}, o.Values
	}
	for i, key := range o.Keys {
		words = append(words, fmt.Sprintf("k%d=%d", key, values[i]))
	}
	return strings.Join(words, " ")
}
