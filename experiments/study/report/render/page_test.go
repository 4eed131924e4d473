package render_test

import (
	"bytes"
	"encoding/xml"
	"errors"
	"flag"
	"fmt"
	"io"
	"math"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"tornpage/experiments/study/compare"
	"tornpage/experiments/study/report"
	"tornpage/experiments/study/report/render"
	"tornpage/internal/testtier"
)

func init() { testtier.Rapid(25) }

var rewrite = flag.Bool("rewrite", false, "write the golden page anew")

// small is a page with one of everything.
func small() report.Page {
	points := []compare.Point{
		{Group: "scale 1", Case: "every 500", What: "log bytes a transaction", There: 1032.4, Here: 1040.2},
		{Group: "scale 1", Case: "never", What: "log bytes a transaction", There: 412, Here: 412},
		{Group: "scale 10", Case: "every 500", What: "images a transaction", There: 0, Here: 2},
	}
	volume := &compare.Report{
		Study: "volume", Short: true, Points: points,
		Goals:  []compare.Goal{{Text: "90 % within 5 %", Reached: "2 of 3", Met: false}, {Text: "equal bytes from the same seed", Reached: "equal", Met: true}},
		Tables: []compare.Table{{Title: "By type", Header: []string{"type", "there", "here"}, Right: []int{1, 2}, Rows: [][]string{{"Heap/UPDATE", "10", "11"}}}},
		Charts: []compare.Chart{{
			Title: "Log over time", X: "transactions", Y: "MiB of log", LogX: true,
			Series: []compare.Series{
				{Name: "PostgreSQL", Line: true, Points: [][2]float64{{1, 0.1}, {100, 0.4}, {10000, 9}}},
				{Name: "engine", Line: true, Dashed: true, Points: [][2]float64{{0, 0}, {1, 0.1}, {100, 0.5}, {10000, 9.5}}},
			},
		}, {
			Title: "What sessions wait for", X: "seconds", Y: "sessions", Stacked: true,
			Series: []compare.Series{
				{Name: "CPU", Line: true, Points: [][2]float64{{0, 1}, {1, 1}, {1, 0.5}, {2, 0.5}}},
				{Name: "IO:WALSync", Line: true, Points: [][2]float64{{0, 2}, {1, 2}, {1, 3}, {2, 3}}},
				{Name: "2 cores", Line: true, Dashed: true, Points: [][2]float64{{0, 2}, {2, 2}}},
			},
		}},
		Notes: []string{"Hint bits are <not> set & so no page is logged for them."},
	}
	return report.Page{
		Title: "The engine against PostgreSQL", Lead: "The same loads on both.", Verdict: "1 of 2 goals is met.",
		Summary: compare.Table{Title: "Summary", Header: []string{"part", "points"}, Right: []int{1}, Rows: [][]string{{"volume", "3"}, {"tears", "0"}}},
		Parts: []report.Part{
			{Study: compare.Experiment{Name: "volume", Title: "Volume of the log", Asks: "How much log does a load write?"}, Report: volume, Means: "Volumes can be trusted.", Command: "tornpage experiment volume --short"},
			{Study: compare.Experiment{Name: "lengths", Title: "Lengths of records", Asks: "How long is each?"}, Report: &compare.Report{Points: points}, Command: "tornpage experiment lengths"},
			{Study: compare.Experiment{Name: "tears", Title: "Torn pages", Asks: "What becomes of them?", Real: true}, Why: "stopped", Command: "tornpage experiment tears"},
		},
		Foot: "PostgreSQL 15.18.",
	}
}

func write(t require.TestingT, p report.Page) string {
	var b bytes.Buffer
	require.NoError(t, render.Write(&b, p))
	return b.String()
}

// requireText does not print the page.
func requireText(t *testing.T, page, want string) {
	t.Helper()
	require.True(t, strings.Contains(page, want), "the page lacks %q", want)
}

func TestGolden(t *testing.T) {
	const file = "testdata/small.html"
	page := write(t, small())
	require.Equal(t, page, write(t, small()), "R2")
	if *rewrite {
		require.NoError(t, os.WriteFile(file, []byte(page), 0o644))
	}
	want, err := os.ReadFile(file)
	require.NoError(t, err)
	require.Equal(t, string(want), page, "go test ./experiments/study/report/render -rewrite writes it anew")
}

func TestSections(t *testing.T) {
	page := write(t, small())
	for _, want := range []string{
		`id="part-volume"`, `id="part-lengths"`, `id="part-tears"`, "Volume of the log", "How much log does a load write?",
		"met</span> <b>equal bytes", "missed</span> <b>90 % within 5 %", "Hint bits are &lt;not&gt; set &amp; so", "By type",
		"<code>tornpage experiment volume --short</code>", "stopped", "Volumes can be trusted.", "Short run", "differ from run to run",
		"3 points: 2 within 1 %, 2 within 5 %, 2 within 10 %, 2 within 25 %.", "1 point cannot be shown on these axes.", "Results compared with the reference", "∞",
	} {
		requireText(t, page, want)
	}
}

// loads is what could make a browser fetch something.
var loads = regexp.MustCompile(`(?i)(https?:|//[a-z]|src\s*=|url\(|@import|<script|<link|<iframe|<img|<object|href="[^#])`)

func TestOffline(t *testing.T) {
	page := write(t, small())
	require.Empty(t, loads.FindAllString(page, -1), "R1")
	requireText(t, page, `content="default-src 'none'; style-src 'unsafe-inline'"`)
	require.False(t, strings.Contains(page, "ZgotmplZ"), "a template refused something")
}

// wellFormed reads all pictures of a page as XML and gives their number.
func wellFormed(t require.TestingT, page string) (pictures int) {
	for _, svg := range regexp.MustCompile(`(?s)<svg.*?</svg>`).FindAllString(page, -1) {
		pictures++
		d := xml.NewDecoder(strings.NewReader(svg))
		for {
			token, err := d.Token()
			if errors.Is(err, io.EOF) {
				break
			}
			require.NoError(t, err, svg)
			if e, ok := token.(xml.StartElement); ok {
				for _, a := range e.Attr {
					require.NotEqual(t, "style", a.Name.Local, "colours are the page's: %s", svg)
					require.NotContains(t, a.Value, "NaN")
					require.NotContains(t, a.Value, "Inf")
				}
			}
		}
	}
	return pictures
}

func TestPictures(t *testing.T) {
	page := write(t, small())
	require.Equal(t, 3+2+3+3, wellFormed(t, page), "three charts, and their legends")
	require.Equal(t, 3, strings.Count(page, "<title id="))
	require.Equal(t, 3, strings.Count(page, "<desc id="))
	requireText(t, page, `aria-labelledby="part-volume-chart-1-t part-volume-chart-1-d"`)
	requireText(t, page, "Horizontal axis: transactions, logarithmic. Vertical axis: MiB of log. PostgreSQL: 3 points, horizontally from 1 to 10,000, vertically from 0.1 to 9.")
	style := page[strings.Index(page, "<style>"):strings.Index(page, "</style>")]
	for _, m := range regexp.MustCompile(`class="([fs]-\w+)"`).FindAllStringSubmatch(page, -1) {
		require.Contains(t, style, "."+m[1]+" ", "the style sheet knows each role")
	}
}

// A page of large reports is cut, and says so.
func TestSize(t *testing.T) {
	p := small()
	r := *p.Parts[0].Report
	r.Charts[0].Series[0].Points = nil
	for i := range 5000 {
		f := float64(i)
		r.Points = append(r.Points, compare.Point{Group: "a group with a long name", Case: fmt.Sprint("case ", i), What: "log bytes a transaction", There: f + 1, Here: f})
		r.Charts[0].Series[0].Points = append(r.Charts[0].Series[0].Points, [2]float64{f + 1, math.Sin(f)})
		r.Tables[0].Rows = append(r.Tables[0].Rows, []string{"a type of record", fmt.Sprint(i), fmt.Sprint(i + 1)})
	}
	p.Parts = nil
	for i := range 6 {
		p.Parts = append(p.Parts, report.Part{Study: compare.Experiment{Name: fmt.Sprint("study-", i)}, Report: &r})
	}
	page := write(t, p)
	require.Less(t, len(page), render.MaxBytes, "R3")
	require.Greater(t, len(page), render.MaxBytes/8, "and no shorter than need be")
	requireText(t, page, "of 5,003 rows; --csv FILE has all points")
}

// Whatever a study says, the page is whole.
func TestAnyChart(t *testing.T) {
	value := rapid.OneOf(rapid.Float64(), rapid.Float64Range(-10, 1000), rapid.Just(0.0), rapid.Just(math.NaN()), rapid.Just(math.Inf(1)), rapid.Just(7.0))
	rapid.Check(t, func(t *rapid.T) {
		c := compare.Chart{
			Title: rapid.String().Draw(t, "title"), X: rapid.String().Draw(t, "x"), Y: "a label that is longer than a chart is high, so that it must be folded somewhere",
			LogX: rapid.Bool().Draw(t, "logx"), LogY: rapid.Bool().Draw(t, "logy"), Equal: rapid.Bool().Draw(t, "equal"),
		}
		for range rapid.IntRange(0, 9).Draw(t, "series") {
			s := compare.Series{Name: rapid.String().Draw(t, "name"), Line: rapid.Bool().Draw(t, "line"), Dashed: rapid.Bool().Draw(t, "dashed")}
			for range rapid.IntRange(0, 12).Draw(t, "points") {
				s.Points = append(s.Points, [2]float64{value.Draw(t, "px"), value.Draw(t, "py")})
			}
			c.Series = append(c.Series, s)
		}
		p := small()
		p.Parts[0].Report.Charts = []compare.Chart{c}
		page := write(t, p)
		require.Greater(t, wellFormed(t, page), 1)
		require.Empty(t, regexp.MustCompile(`<script|javascript:`).FindAllString(page, -1))
	})
}

// Ticks are round, within the axis, and few.
func TestTicks(t *testing.T) {
	labels := func(c compare.Chart, values ...float64) string {
		for _, v := range values {
			c.Series = append(c.Series, compare.Series{Points: [][2]float64{{v, 1}}})
		}
		p := small()
		p.Parts[0].Report.Charts = []compare.Chart{c}
		page := write(t, p)
		page = page[:strings.Index(page, "<g transform=\"rotate(90)\">")] // the horizontal axis is first
		var all []string
		for _, m := range regexp.MustCompile(`<text[^>]*font-size="12"[^>]*>([^<]*)<`).FindAllStringSubmatch(page, -1) {
			all = append(all, m[1])
		}
		return strings.Join(all, " ")
	}
	line, log := compare.Chart{X: "x", Y: "y"}, compare.Chart{X: "x", Y: "y", LogX: true}
	require.Equal(t, "0 2k 4k 6k 8k 10k", labels(line, 10, 9900))
	require.Equal(t, "0.95 1 1.05 1.1", labels(line, 0.93, 1.12))
	require.Equal(t, "-5 0 5", labels(line, -7, 6))
	require.Equal(t, "0 0.2 0.4 0.6 0.8 1", labels(line, 0, 1))
	require.Equal(t, "6.5 7 7.5", labels(line, 7))
	require.Equal(t, "0 2e+71 4e+71 6e+71 8e+71 1e+72", labels(line, 1, 9.7e71))
	require.Equal(t, labels(line, 0), labels(line, 0, math.SmallestNonzeroFloat64), "too close for an axis: the layout had no width")
	require.Equal(t, "1 2 5 10 20 50", labels(log, 1, 64))
	require.Equal(t, "0.1 1 10 100 1k", labels(log, 0.06, 5000))
	require.Equal(t, "100 10k 1M 100M 10G 1000G", labels(log, 99, 1e12))
	require.Equal(t, "96 98 100 102 104", labels(log, 95, 105))
	require.Equal(t, "1e-06 1e-05 1e-04", labels(log, 1e-6, 2e-4))
	// An axis over all numbers once had ticks without end.
	require.LessOrEqual(t, strings.Count(labels(log, math.SmallestNonzeroFloat64, math.MaxFloat64), " "), 7)
	require.LessOrEqual(t, strings.Count(labels(line, -math.MaxFloat64, math.MaxFloat64), " "), 7)
}

// Lines in pairs share a colour, and differ by dashes and marker.
func TestPairs(t *testing.T) {
	points := [][2]float64{{1, 1}, {2, 2}}
	c := compare.Chart{X: "x", Y: "y"}
	for _, name := range []string{"a", "b"} {
		c.Series = append(c.Series, compare.Series{Name: name + " there", Line: true, Points: points}, compare.Series{Name: name + " here", Line: true, Dashed: true, Points: points})
	}
	p := small()
	p.Parts = p.Parts[:1]
	p.Parts[0].Report.Charts = []compare.Chart{c}
	page := write(t, p)
	chart := page[strings.Index(page, "<svg"):strings.Index(page, "<ul class=\"legend\">")]
	for _, want := range []string{`class="s-s0" fill="none" stroke-width="1.6"`, `class="s-s0" fill="none" stroke-width="1.6" stroke-dasharray`, `class="f-s0"`, `class="s-s0" fill="none" stroke-width="1.3"`, `class="f-s1"`} {
		requireText(t, chart, want)
	}
	require.NotContains(t, chart, "-s2")
}

func TestFarthest(t *testing.T) {
	p := small().Parts[0].Report.Points
	far := report.Farthest(p, 5)
	require.Len(t, far, 2, "an exact point is not far")
	require.Equal(t, "images a transaction", far[0].What, "2 instead of none is farthest")
	require.Len(t, report.Farthest(p, 1), 1)
	far = report.Farthest([]compare.Point{{Here: 1}, {Here: 3}, {There: 1, Here: 9}}, 3)
	require.Equal(t, []float64{3, 1, 9}, []float64{far[0].Here, far[1].Here, far[2].Here})
}

// The areas of a stack lie on each other: the axis reaches to their sum, and the
// numbers are each one's own.
func TestStack(t *testing.T) {
	p := small()
	p.Parts = p.Parts[:1]
	p.Parts[0].Report.Charts = p.Parts[0].Report.Charts[1:]
	page := write(t, p)
	chart := page[strings.Index(page, "<svg"):strings.Index(page, "<ul class=\"legend\">")]
	for _, want := range []string{`class="f-s0"`, `class="f-s1"`, ">3</text>", `stroke-dasharray`} {
		requireText(t, chart, want)
	}
	require.NotContains(t, chart, "-s2", "the dashed line is ink")
	requireText(t, page, "<td>IO:WALSync</td><td class=\"n\">1</td><td class=\"n\">2</td>")
}
