//go:build full

package playground

import (
	"fmt"
	"net/url"
	"strings"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
	"github.com/stretchr/testify/require"
)

// open goes to an address, and waits for its screen.
func (b tab) open(address string) {
	b.navigate(fmt.Sprintf("location.hash = %q", address))
	b.settle()
}

func (b tab) reload() {
	b.do(chromedp.Reload())
	b.settle()
}

// isInView reports whether all of an element is in the window.
func isInView(id string) string {
	return fmt.Sprintf(`(e => e.checkVisibility() && e.getBoundingClientRect().top >= -1 && e.getBoundingClientRect().bottom <= innerHeight + 1)(document.getElementById(%q))`, id)
}

// checkRetry uses the same control again, after a failed download and after a cancelled run.
func checkRetry(b tab) {
	b.open("course=1&step=6&answers=0")
	b.eval(`window.realFetch = fetch, window.fetch = () => Promise.reject(new TypeError("Failed to fetch"))`)
	b.click("#cut-power")
	b.await(isInView("error"))
	require.Contains(b.t, b.text("error"), "Could not download the simulator")

	// The download waits, so that every click on Cancel finds its request unfinished.
	b.eval(`window.fetch = name => new Promise(resolve => window.resume = () => resolve(realFetch.call(window, name)))`)
	cancel := func() {
		b.await(isInView("cancel"))
		b.click("#cancel")
	}
	b.click("#cut-power")
	cancel()
	for range 2 {
		b.click(`header [href="#demo=torn-page"]`)
		cancel()
	}
	shown := b.eval("picker.value")
	for range 2 {
		b.eval(`picker.value = "#demo=gossip-gap", picker.onchange()`)
		cancel()
		require.Equal(b.t, shown, b.eval("picker.value"))
	}
	b.click("#cut-power")
	cancel()

	b.eval(`resume(), window.fetch = realFetch`)
	b.click("#cut-power")
	b.await(`document.getElementById("step-kind").textContent === "The write survived. "`)
	require.Contains(b.t, b.text("step-note"), "No acknowledged commit was lost.")
}

func checkBackAndProgress(b tab) {
	write := fmt.Sprintf("follow=%d&plan=%s", courseTime, url.QueryEscape(firstStopOn("local")))
	for _, address := range []string{write, "demo=gossip-gap", "course=2"} {
		b.open(address)
		var sentences []string
		for range 2 {
			sentences = append(sentences, b.sentence())
			b.key("n")
		}
		for i := range sentences {
			b.navigate("history.back()")
			b.settle()
			require.Equal(b.t, sentences[len(sentences)-1-i], b.sentence(), address)
		}
	}

	const done = `[...document.querySelectorAll('#course [title="Done"]')].map(stop => stop.ariaLabel)`
	require.Empty(b.t, b.eval(done))
	b.open("course=2&step=99&answers=1")
	b.key("n")
	b.reload()
	require.Equal(b.t, "Group commit", b.eval(done))
}

func checkTerms(b tab) {
	b.open("course=1")
	require.Contains(b.t, b.text("terms"), "LSNlog sequence number")

	// The first stop's steps, and a power cut there, use terms of later stops.
	b.key("n")
	require.Contains(b.t, b.text("step-terms"), "Image: ")
	b.open("course=1&step=11&answers=1,0")
	b.key("c")
	require.Contains(b.t, b.sentence(), "full-page image")
	b.key("n")
	require.Contains(b.t, b.text("step-terms"), "Sector: the 512 bytes")

	b.startPlan(header + "local/register ops=40\nseed 1\n")
	b.settle()
	require.Contains(b.t, b.text("wal"), "LSN: log sequence number")
}

func checkGap(b tab) {
	plan := gapPlan("quorum.past=256KiB")
	b.open(fmt.Sprintf("follow=%d&scene=answer&plan=%s", 320*time.Millisecond, url.QueryEscape(plan)))
	require.Equal(b.t, "gap", b.eval(`[...document.querySelectorAll("#picture .on-missing")].map(label => label.textContent)`))
	b.audit("auditLayout")

	b.open(fmt.Sprintf("follow=%d&scene=gap&plan=%s", courseTime, url.QueryEscape(plan)))
	_, written, _ := strings.Cut(b.text("title"), " writes ")
	require.Contains(b.t, b.eval(`[...document.querySelectorAll("#picture text")].map(label => label.textContent).join(" ")`), written+" (overwritten)")
	require.Positive(b.t, b.count("#picture .box-missing"))
	b.audit("auditLayout")
}

func checkEdits(b tab) {
	b.startPlan(header + "local/register ops=40\nseed 1\n")
	b.settle()
	edited := b.plan() + "at 20ms for 5ms pause db"
	b.eval(`plan.focus(), plan.selectionStart = plan.value.length`)
	b.do(chromedp.KeyEvent("at 20ms for 5ms pause db"))

	b.eval(`document.getElementById("switch-fpw").click()`)
	b.settle()
	require.Equal(b.t, edited, b.plan())
	b.open("course=1")
	b.navigate("history.back()")
	b.reload()
	require.Equal(b.t, edited, b.plan())
	require.Equal(b.t, "true", b.eval("draft.checkVisibility()"))

	b.press("#run", kb.Enter)
	b.requireNativeHash()
	require.Contains(b.t, b.plan(), "pause db")
	require.Equal(b.t, "false", b.eval("draft.checkVisibility()"))

	ran := b.plan()
	b.press("#plan", "x")
	b.press("#discard", kb.Enter)
	b.reload()
	require.Equal(b.t, ran, b.plan())
}

// checkRefusedPlans runs plans from the editor, which is at the end of the document.
func checkRefusedPlans(b tab) {
	for plan, want := range map[string]string{
		"local/register\nseed 1\nat 1ms kill nobody": "plan:4",
		"quorum/register ops=1000000\nseed 1":        "at most 50,000 operations",
		"quorum/register\nseed 1\nat 1h kill db":     "at most 120 simulated seconds",
		"local/tpcb measure=on\nseed 1":              "keeps no history",
		"local/tpcb soak=on\nseed 1":                 "keeps no history",
	} {
		b.eval(`plan.value = %q`, header+plan)
		b.press("#run", kb.Enter)
		require.Contains(b.t, b.text("error"), want)
		b.await(isInView("error") + " && " + isInView("plan"))
		require.Equal(b.t, "true", b.eval(`plan.getBoundingClientRect().top - error.getBoundingClientRect().bottom < 30`))
	}
}

func checkHeadline(b tab) {
	const noLoss, powerCut = "No acknowledged commit was lost.", "seed 1\nat 100ms for 60ms power-off db-m\n"
	b.startPlan(header + "local/register think=10ms\n" + powerCut)
	b.settle()
	require.Contains(b.t, b.text("statement"), noLoss)

	b.startPlan(header + "local/register think=10ms\nconfig synchronous-commit=off\n" + powerCut)
	b.settle()
	require.Contains(b.t, b.text("statement"), "lost in a recovery")
	require.NotContains(b.t, b.text("story"), noLoss)

	b.startPlan(ineffectivePlan)
	b.settle()
	require.Contains(b.t, b.text("notes"), "Steps that had no effect")
}

// checkBeforeAndAfter leaves the comparison of an incident with its fix for a statement, and returns to it.
func checkBeforeAndAfter(b tab) {
	before := b.text("statement")
	if b.count("#timeline .marker") > 0 {
		b.click("#next-statement")
		require.NotContains(b.t, b.text("statement"), "Before: ")
		b.click("#to-headline")
	}
	require.Equal(b.t, before, b.text("statement"))
	require.Regexp(b.t, "^After: .", b.text("statement-details"))
}
