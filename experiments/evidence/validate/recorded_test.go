package validate_test

import (
	"encoding/json"
	"math"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/experiments/study/validated"
)

// blindRow is a case of blind.md. A figure that its table lacks is 0.
type blindRow struct{ throughput, throughputError, p99Error, walError float64 }

// blindRows reads the tables of one section that have a column "Error".
func blindRows(t *testing.T, heading string) (rows []blindRow) {
	page, err := os.ReadFile("blind.md")
	require.NoError(t, err)
	_, text, _ := strings.Cut(string(page), "## "+heading)
	text, _, _ = strings.Cut(text, "\n#")

	var header []string
	for line := range strings.Lines(text) {
		cells := strings.Split(line, "|")
		number := func(quantity string, offset int) float64 {
			i := slices.IndexFunc(header, func(name string) bool { return strings.HasPrefix(name, " Measured "+quantity) })
			if i < 0 {
				return 0
			}
			value, err := strconv.ParseFloat(strings.NewReplacer("−", "-", "%", "", ",", "", " ", "").Replace(cells[i+offset]), 64)
			require.NoError(t, err)
			return value
		}

		switch {
		case len(cells) == 1:
			header = nil
		case slices.Contains(cells, " Error "):
			header = cells
		case header != nil && !strings.HasPrefix(line, "|--"):
			rows = append(rows, blindRow{number("txn/s", 0), number("txn/s", 2) / 100, number("p99", 2) / 100, number("WAL", 2) / 100})
		}
	}
	require.NotEmpty(t, rows, heading)
	return rows
}

// TestComparisonsIncludeBlindTests checks that studies quote the predictions which blind.md records.
func TestComparisonsIncludeBlindTests(t *testing.T) {
	simulated := validated.Simulated()
	var recorded []validated.Comparison
	add := func(c validated.Comparison, row blindRow) {
		if !c.Blind { // otherwise it has the recorded errors already
			c.Blind, c.ThroughputError, c.P99Error, c.WALError = true, row.throughputError, row.p99Error, row.walError
			recorded = append(recorded, c)
		}
	}

	for _, row := range append(blindRows(t, "Slow disks and links"), blindRows(t, "CPU as the limit")...) {
		i := slices.IndexFunc(simulated, func(c validated.Comparison) bool { return math.Abs(c.Throughput-row.throughput) < 0.15 })
		require.GreaterOrEqual(t, i, 0, "no comparison has %g txn/s", row.throughput)
		add(simulated[i], row)
	}

	const knownCases = 2
	paced := simulated[slices.IndexFunc(simulated, func(c validated.Comparison) bool { return c.Experiment == "paced" }):]
	for i, row := range blindRows(t, "Scaled-down studies")[knownCases:] {
		add(paced[knownCases+i], row)
	}

	if *rewrite {
		text, err := json.MarshalIndent(recorded, "", "\t")
		require.NoError(t, err)
		require.NoError(t, os.WriteFile("../../study/validated/recorded.json", append(text, '\n'), 0o644))
		return
	}
	require.Equal(t, recorded, validated.All()[len(simulated):], "run this test with -rewrite")
}
