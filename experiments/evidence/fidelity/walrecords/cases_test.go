package walrecords

import (
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/experiments/study/compare"
)

func rec(kind string, length, image int) record {
	r := record{Kind: kind, Length: length, Total: length + image}
	if image > 0 {
		r.Images, r.HoleOff, r.HoleLen = 1, 40, 8192-image
	}
	return r
}

func there(seq, nth, same int, r record) theirs {
	return theirs{record: r, seq: seq, nth: nth, same: same}
}

// example is a case of four records; ours is what it is compared with.
func example() (*known, []record) {
	a, b, c := rec("Heap/UPDATE", 65, 500), rec("Btree/INSERT_LEAF", 64, 0), rec("Transaction/COMMIT", 34, 0)
	k := &known{key: key{name: "x/y", compression: "off", fpw: true}, records: []theirs{
		there(0, 0, 1, a), there(1, 0, 2, b), there(2, 1, 2, b), there(3, 0, 1, rec("Standby/LOCK", 42, 0)), there(4, 0, 1, c)}}
	return k, []record{a, b, rec("XLOG/NEXTXID", 30, 0), b, c}
}

func TestComparison(t *testing.T) {
	for _, c := range []struct {
		name   string
		change func([]record) []record
		exact  int
		counts int // that are equal
		order  bool
	}{
		{"equal", func(r []record) []record { return r }, 4, 3, true},
		{"longer", func(r []record) []record { r[1].Length++; return r }, 3, 3, true},
		{"other hole", func(r []record) []record { r[0].HoleOff++; return r }, 3, 3, true},
		{"no image", func(r []record) []record { r[0] = rec("Heap/UPDATE", 71, 0); return r }, 3, 2, true},
		{"one less", func(r []record) []record { return append(r[:3], r[4]) }, 3, 2, true},
		{"one more", func(r []record) []record { return append(r, rec("Heap/LOCK", 54, 0)) }, 4, 3, true},
		{"swapped", func(r []record) []record { r[0], r[1] = r[1], r[0]; return r }, 4, 3, false},
		{"none", func([]record) []record { return nil }, 0, 0, true},
	} {
		k, ours := example()
		x := newComparison(k, c.change(ours))
		exact, equal := 0, 0
		for _, p := range x.pairs {
			if p.exact() {
				exact++
			}
		}
		for _, n := range x.counts {
			if n.there == n.here {
				equal++
			}
		}
		require.Len(t, x.pairs, 4, c.name)
		require.Len(t, x.absent, 1, c.name)
		require.Equal(t, c.exact, exact, c.name)
		require.Equal(t, c.counts, equal, c.name)
		require.Equal(t, c.order, x.order, c.name)
	}
}

// TestUnknownDifference: what no mechanism explains is said to be not known.
func TestUnknownDifference(t *testing.T) {
	k := measuredCases()[0] // narrow/insert_empty_table
	var ours []record
	for i := range k.records {
		ours = append(ours, k.records[i].record)
	}
	report := func() *compare.Report { return newReport(compare.Job{}, map[key][]record{k.key: ours}) }
	r := report()
	require.True(t, r.Goals[0].Met && r.Goals[1].Met && r.Goals[2].Met)
	require.Empty(t, r.Tables[1].Rows)
	ours[0].Total++
	ours[0].Length++
	r = report()
	require.False(t, r.Goals[0].Met)
	require.Contains(t, r.Notes[0], "1 differences: not known")
	require.Len(t, r.Tables[1].Rows, 1)
}

// TestFileIsRead: cases, their records, and what is special about some.
func TestFileIsRead(t *testing.T) {
	records, cases := 0, map[string]int{}
	for _, c := range measuredCases() {
		cases[c.name]++
		records += len(c.records)
		for i := range c.records {
			x := &c.records[i]
			require.LessOrEqual(t, x.Length, x.Total)
			require.Equal(t, x.Images > 0, x.Total > x.Length)
			require.LessOrEqual(t, x.nth, 2)
		}
	}
	require.Equal(t, 864, records)
	require.Equal(t, 2, cases["narrow/insert_warm"])
	require.True(t, catalog("1663/5/1259:12"))
	require.False(t, catalog("1663/5/16699.vm:0 1663/5/16699:0"))
}
