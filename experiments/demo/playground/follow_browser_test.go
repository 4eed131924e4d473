//go:build full

package playground

import (
	"cmp"
	"fmt"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
	"github.com/stretchr/testify/require"

	"tornpage/experiments"
	"tornpage/experiments/harness/run"
	"tornpage/faults"
)

// key presses a key, and waits until the address has changed and the simulator is idle.
func (b tab) key(key string) {
	b.eval(`window.before = location.hash`)
	b.do(chromedp.KeyEvent(key))
	b.await(`location.hash !== before`)
	b.settle()
}

// settle waits for the request that a new address starts.
func (b tab) settle() {
	b.eval(`window.settled = false, requestAnimationFrame(() => setTimeout(() => settled = true))`)
	b.await(`settled && document.getElementById("cancel").hidden`)
	require.Equal(b.t, "true", b.eval(`document.getElementById("error").hidden`), b.text("error"))
}

func (b tab) sentence() string { return strings.ReplaceAll(b.text("step-text"), "\u00a0", " ") }

// describePicture lists the shapes of the lesson's picture and their columns. It leaves out text and heights,
// so that neither a label nor a longer sentence above the picture can tell two steps apart.
const describePicture = `[...document.querySelectorAll("#picture rect")].map(r => r.classList[0] + " " + Math.round(r.x.baseVal.value / r.ownerSVGElement.viewBox.baseVal.width * 10)).join()` +
	` + [...document.querySelectorAll("#picture .synced-line")].map(l => l.previousSibling.textContent)`

// takeCourse answers every prediction correctly, and calls visit at each screen. step is nil for a question, a prediction or a takeaway.
func takeCourse(b tab, visit func(s *stop, step *step)) {
	for _, s := range readCourse(b.t) {
		require.Equal(b.t, s.Question, b.sentence())
		require.Equal(b.t, len(s.Terms), b.count("#terms dd"))
		visit(s, nil)
		b.key("n")

		for _, step := range s.Steps {
			require.Equal(b.t, step.Text, b.sentence())
			require.NotContains(b.t, b.text("feedback"), "✗")
			visit(s, &step)
			b.key("n")
			if p := step.Prediction; p != nil {
				require.Equal(b.t, p.Question, b.sentence())
				visit(s, nil)
				b.key(fmt.Sprint(p.Answer + 1))
			}
		}

		require.Equal(b.t, s.Takeaway, b.sentence())
		visit(s, nil)
		b.key("n")
	}
	require.Equal(b.t, "quorum/register", b.text("title"), "the course ends in the free playground")
}

// checkCourse takes the course by keyboard, at three sizes.
func checkCourse(b tab) {
	b.settle()
	for _, size := range [][2]int64{{375, 667}, {1920, 1080}} {
		b.do(chromedp.EmulateViewport(size[0], size[1]))
		takeCourse(b, func(*stop, *step) { b.audit("auditLayout") })
		b.navigate(`location.hash = "course=1"`)
		b.settle()
	}

	// Within a stop, a picture must determine what a power cut does.
	b.do(chromedp.EmulateViewport(1366, 768))
	fates, seen := map[[2]string]string{}, map[string]bool{}
	takeCourse(b, func(s *stop, step *step) {
		b.audit("auditLayout")
		require.Equal(b.t, "true", b.eval(`["step-text", "picture", "next-step"].every(id => document.getElementById(id).getBoundingClientRect().bottom <= innerHeight)`))
		if step == nil || step.Cut != "" {
			return
		}

		picture := [2]string{s.Title, b.eval(describePicture)}
		fate := follow(b.t, step.Plan, step.Follow, step.Kind).Life.Scenes[0].Kind
		require.Equal(b.t, cmp.Or(fates[picture], fate), fate, "%s: an earlier step has the picture of %q", s.Title, step.Kind)
		fates[picture], seen[fate] = fate, true
	})
	require.True(b.t, seen["lost"] && seen["survived"])

	// A cut leads back to its step, and the answers are kept.
	b.navigate(`location.hash = "course=1&step=6&answers=0"`)
	b.settle()
	b.key("c")
	require.Equal(b.t, "The write survived. ", b.text("step-kind"))
	b.key("c")
	require.Equal(b.t, "#course=1&step=6&answers=0", b.eval("location.hash"))

	b.navigate(fmt.Sprintf(`location.hash = "follow=0&plan=%s"`, url.QueryEscape(header+"ndb/register\nseed 1\n")))
	b.await(`document.getElementById("error").checkVisibility()`)
	require.Contains(b.t, b.text("error"), "no acknowledged write")

	// Only the second build has this design, and the menu does not list it.
	b.startPlan(header + "cache-lake/register ops=20\nseed 1\n")
	b.requireNativeHash()

	// An address of an earlier release names a stop and a scene. The switch keeps the power cut.
	b.navigate(fmt.Sprintf(`location.hash = "follow=%d&stop=7&scene=written&plan=%s"`, courseTime, url.QueryEscape(firstStopOn("local"))))
	b.settle()
	b.key("c")
	b.eval(`document.getElementById("switch-fpw").focus()`)
	b.key(" ")
	require.Equal(b.t, "The database is damaged. ", b.text("step-kind"))
	require.Equal(b.t, "false", b.eval(`document.getElementById("switch-fpw").checked`))
	b.do(chromedp.Reload())
	b.settle()
	require.Equal(b.t, "The database is damaged. ", b.text("step-kind"))
}

// checkPowerCuts follows a write by keyboard alone, and cuts the power before and after its flush.
func checkPowerCuts(b tab, design string) {
	plan := firstStopOn(design)
	b.navigate(fmt.Sprintf(`location.hash = "at=%d&plan=%s"`, courseTime, url.QueryEscape(plan)))
	b.settle()
	b.eval(`document.getElementById("timeline").focus()`)
	b.key("f")

	for i, scene := range follow(b.t, plan, courseTime, "").Life.Scenes {
		if i > 0 {
			b.key("n")
		}
		require.Equal(b.t, scene.Text, b.sentence())
		b.audit("auditLayout")
		fate, isCut := map[string]string{"change": "The write is gone. ", "answer": "The write survived. "}[scene.Kind]
		if !isCut {
			continue
		}

		b.key("c")
		native := follow(b.t, plan, courseTime, scene.Kind)
		require.Equal(b.t, fate, b.text("step-kind"))
		require.Equal(b.t, native.Life.Scenes[0].Text, b.sentence())
		b.audit("auditLayout")

		// This is how "tornpage run" runs the plan that the page shows under Explore.
		cut, err := faults.Parse("plan", native.Recording.Plan)
		require.NoError(b.t, err)
		scenario, err := experiments.Find(cut.Scenario)
		require.NoError(b.t, err)
		result, err := scenario.Trace(cut, run.Options{})
		require.NoError(b.t, err)
		require.Equal(b.t, result.Worst().Green(), strings.Contains(b.text("step-note"), "All checks hold"))
		b.press("#explore > summary", kb.Enter)
		b.await(fmt.Sprintf(`document.getElementById("hash").textContent === "%016x"`, result.Hash))
		b.key("c")
	}
}

// checkDefaults clicks a commit in the menu's plans, and cuts their power without choosing a moment.
func checkDefaults(b tab) {
	for _, design := range []string{"local", "doublewrite"} {
		b.navigate(fmt.Sprintf(`location.hash = [...document.getElementById("picker")].find(o => o.text.startsWith("%s:")).value`, design))
		b.settle()
		require.Positive(b.t, b.count(`#wal [data-commits]:not([data-commits="0"], [data-commits="1"])`), "a flush holds several commits")

		b.click(`[data-target="db"]`)
		b.click("#fault-add")
		b.await(`document.getElementById("page-event").textContent.includes("tears the page")`)
		b.settle()

		b.click("#close-inspector")
		b.click("#wal [data-commit]")
		b.await(`document.getElementById("lesson").checkVisibility()`)
		require.Contains(b.t, b.sentence(), "The row changes in db's buffer pool")
	}
}

// BenchmarkFollow measures in Chromium how long a step takes to be drawn, and a power cut to be answered.
func BenchmarkFollow(bench *testing.B) {
	b := newTab(bench)
	site, err := Build(bench.Context(), "../../..", func() {})
	require.NoError(bench, err)
	dir := bench.TempDir()
	require.NoError(bench, site.Write(dir))
	b.do(chromedp.Navigate("file://" + dir + "/" + indexFile))
	b.settle()

	var slowestStep, slowestCut time.Duration
	timeKey := func(key string) time.Duration {
		start := time.Now()
		b.key(key)
		return time.Since(start)
	}
	for bench.Loop() {
		for i := range readCourse(bench) {
			b.navigate(fmt.Sprintf(`location.hash = "course=%d&step=2"`, i+1))
			b.settle()
			slowestStep = max(slowestStep, timeKey("p"), timeKey("n"))
			slowestCut = max(slowestCut, timeKey("c"))
		}
	}
	bench.ReportMetric(float64(slowestStep.Milliseconds()), "ms/slowest-step")
	bench.ReportMetric(float64(slowestCut.Milliseconds()), "ms/slowest-cut")
}
