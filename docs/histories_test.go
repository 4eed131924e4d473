package docs_test

import (
	"encoding/json"
	"maps"
	"os"
	"regexp"
	"slices"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"
)

var (
	operationLine = regexp.MustCompile(`(?m)^op (\d+) c\d+ (?:n(\d+) )?\S+ (mget|mput|view) (.*) committed \S+ (\d+)\.\.(\d+) `)
	restartLine   = regexp.MustCompile(`(?m)^boot db/2 (\d+) `)
)

// history is what a picture needs of a stored history. Times are event numbers.
type history struct {
	ops     []operation
	restart int
}

type operation struct {
	id, call, answer int
	row, label       string
}

// TestHistoryPictures draws the histories of porcupine.md. "tornpage check" decides which operation is red.
func TestHistoryPictures(t *testing.T) {
	binary := buildCommand(t)

	for _, c := range []struct{ name, title, reason string }{
		{"group-commit", "A planted bug in group commit", "The write of k1 was acknowledged, so a later read must see it."},
		{"read-view", "A planted bug in a replica's read view", "One transaction wrote both keys, so a read must see both or neither."},
	} {
		file := "porcupine/" + c.name + ".history"
		stdout, _, _ := parseExample(t, "tornpage check --json docs/"+file, "").execute(t.Context(), t, binary, t.TempDir())
		var verdict struct {
			Result string
			Ops    []int
		}
		require.NoError(t, json.Unmarshal([]byte(stdout), &verdict))
		require.Equal(t, "broken", verdict.Result, file)

		checkChart(t, c.name, historyPicture(readHistory(t, file), verdict.Ops[0], c.title, c.reason))
	}
}

func readHistory(t *testing.T, file string) (h history) {
	text, err := os.ReadFile(file)
	require.NoError(t, err)
	number := func(digits string) int {
		n, err := strconv.Atoi(digits)
		require.NoError(t, err)
		return n
	}

	h.restart = number(restartLine.FindStringSubmatch(string(text))[1])
	for _, m := range operationLine.FindAllStringSubmatch(string(text), -1) {
		o := operation{id: number(m[1]), call: number(m[5]), answer: number(m[6]), row: "client " + m[2], label: "read " + m[4]}
		switch {
		case m[2] == "":
			o.row = "final check"
		case m[3] == "view":
			o.row += ", on replica"
		case m[3] == "mput":
			o.label = "write " + m[4]
		}
		h.ops = append(h.ops, o)
	}
	return h
}

// historyPicture draws each operation as a bar from its call to its return, in a row for each client.
func historyPicture(h history, illegalOp int, title, reason string) string {
	const left, right, top, rowHeight, barHeight = 150, 624, 66, 36, 26
	const red = "#cf222e"

	var rows []string
	for _, o := range h.ops {
		if !slices.Contains(rows, o.row) {
			rows = append(rows, o.row)
		}
	}
	bottom := float64(top + rowHeight*len(rows))
	x := placeEvents(h, left, right)

	d := newDrawing(title, int(bottom)+58)
	for i, row := range rows {
		d.label(left-12, float64(top+rowHeight*i+18), "end", ink, row)
	}
	d.add(`<path d="M%.0f %dV%.0f" stroke="%s" stroke-width="2" stroke-dasharray="5 4"/>`, x[h.restart], top-10, bottom, orange)
	d.label(x[h.restart], top-16, "middle", orange, "power cut and recovery")

	for _, o := range h.ops {
		from, to, y, colour := x[o.call]+2, x[o.answer]-2, float64(top+rowHeight*slices.Index(rows, o.row)), blue
		if o.id == illegalOp {
			colour = red
		}
		d.add(`<rect x="%.0f" y="%.0f" width="%.0f" height="%d" rx="4" fill="%s"/>`, from, y, to-from, barHeight, colour)
		d.label((from+to)/2, y+18, "middle", "white", o.label)
	}

	d.label(left, bottom+16, "start", grey, "time →   Each bar lasts from a call to its answer. Keys start as 0.")
	d.label(16, bottom+42, "start", red, "Not linearizable. "+reason)
	return d.finish()
}

// placeEvents returns the position of each call and answer, and of the restart. It keeps their order, and leaves room for the labels.
func placeEvents(h history, left, right float64) map[int]float64 {
	const gap, letterWidth = 16, 8

	x := map[int]float64{h.restart: 0}
	for _, o := range h.ops {
		x[o.call], x[o.answer] = 0, 0
	}

	end := float64(-gap)
	for _, event := range slices.Sorted(maps.Keys(x)) {
		end += gap
		for _, o := range h.ops {
			if o.answer == event {
				end = max(end, x[o.call]+float64(gap+letterWidth*len(o.label)))
			}
		}
		x[event] = end
	}

	for event := range x {
		x[event] = left + (right-left)*x[event]/end
	}
	return x
}
