//go:build browser

package playground

import (
	"fmt"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
	"github.com/stretchr/testify/require"

	"tornpage/experiments"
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

// checkCourse answers every stop with its one button, at three sizes.
func checkCourse(b tab) {
	b.settle()
	require.Contains(b.t, b.sentence(), course[0].Question, "the playground opens on the course")

	for _, size := range [][2]int64{{375, 667}, {1920, 1080}, {1366, 768}} {
		b.do(chromedp.EmulateViewport(size[0], size[1]))
		for i, s := range course {
			b.navigate(fmt.Sprintf(`document.getElementById("course").children[%d].click()`, i))
			b.settle()
			require.Contains(b.t, b.sentence(), s.Question)
			require.Equal(b.t, 1, b.count("#navigation .primary"))
			b.audit("auditLayout")

			b.eval(`document.querySelector("#navigation .primary").focus()`)
			b.key(kb.Enter)
			require.Contains(b.t, b.sentence(), courseAnswers[i])
			b.audit("auditLayout")
		}
	}

	// Only the second build has this design, and the menu does not list it.
	b.startPlan(header + "cache-lake/register ops=20\nseed 1\n")
	b.requireNativeHash()

	// The switch keeps the stop and its power cut.
	b.navigate(`location.hash = "course=7"`)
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
		result, err := scenario.Measure(cut, experiments.Options{})
		require.NoError(b.t, err)
		require.Equal(b.t, result.Worst().Green(), strings.Contains(b.sentence(), "All checks hold"))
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
	site, err := Build(bench.Context(), "../..", func() {})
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
		for i := range course {
			b.navigate(fmt.Sprintf(`location.hash = "course=%d"`, i+1))
			b.settle()
			slowestStep = max(slowestStep, timeKey("p"), timeKey("n"))
			slowestCut = max(slowestCut, timeKey("c"))
		}
	}
	bench.ReportMetric(float64(slowestStep.Milliseconds()), "ms/slowest-step")
	bench.ReportMetric(float64(slowestCut.Milliseconds()), "ms/slowest-cut")
}
