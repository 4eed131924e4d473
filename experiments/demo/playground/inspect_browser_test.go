//go:build full

package playground

import (
	"fmt"
	"net/url"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
	"github.com/stretchr/testify/require"

	"tornpage/engine/page"
)

// press sends keys to an element, and waits for what they start.
func (b tab) press(selector, keys string) {
	b.eval(`document.querySelector(%q).focus()`, selector)
	b.do(chromedp.KeyEvent(keys))
	b.awaitIdle()
}

func (b tab) count(selector string) int {
	n, err := strconv.Atoi(b.eval(`document.querySelectorAll(%q).length`, selector))
	require.NoError(b.t, err)
	return n
}

func (b tab) awaitCauses() { b.await(`document.getElementById("reruns").textContent === ""`) }

// requireNativeSectors compares the sectors drawn for db's data file with those of a native run.
func (b tab) requireNativeSectors(r inspectedRun) {
	var id page.ID
	var number int
	_, err := fmt.Sscanf(b.eval(`document.getElementById("pages").value`)+" "+b.text("page-position"), "%d/%d %d", &id.Rel, &id.Block, &number)
	require.NoError(b.t, err)

	file := r.steps("db-m", id)[number-1].Page.File
	written := slices.DeleteFunc(slices.Clone(file.Writes), func(write int) bool { return write == 0 })
	drawn := b.eval(`[...document.querySelectorAll('#page [data-place="file"] .on-write')].map(t => t.textContent).join(" ")`)
	require.Equal(b.t, fmt.Sprint(written), "["+drawn+"]")
	require.Equal(b.t, strings.Count(fmt.Sprint(file.Sectors), "bad"), b.count(`#page [data-place="file"] .foreign`))
	require.Contains(b.t, b.text("page"), file.Check)
}

// checkTornPage cuts the power with the mouse, opens a torn page, and steps to its repair.
func checkTornPage(b tab, design string) {
	scenario := design + "/register think=10ms"
	r := tearingRun(b.t, scenario)
	b.startPlan(fmt.Sprintf("%s%s\nseed %d\n", header, scenario, r.Result.Plan.Seed))
	b.awaitIdle()
	b.click(`[data-target="db"]`)
	b.eval(`(input => { input.value = 60; input.dispatchEvent(new Event("input", { bubbles: true })); })(document.getElementById("fault-duration"))`)
	b.click("#fault-add")
	b.awaitIdle()
	b.awaitCauses()
	require.Equal(b.t, r.Hash, b.text("hash"))
	require.Contains(b.t, b.text("timeline"), "torn by the power cut")

	b.t.Log(b.text("status")) // the time of the first selection, with its rerun
	b.click("#pages option")
	b.awaitIdle()
	require.Contains(b.t, b.text("page-event"), "tears the page")
	b.requireNativeSectors(r)
	require.Contains(b.t, b.text("page"), "✗")

	for !strings.Contains(b.text("page-event"), "is repaired") {
		require.Zero(b.t, b.count(`#page-forward[aria-disabled="true"]`), "the page is never repaired")
		b.click("#page-forward")
	}
	b.requireNativeSectors(r)

	// The address leads back to the same step.
	position := b.text("page-position")
	b.await(fmt.Sprintf(`location.hash.endsWith("step=%s")`, strings.Fields(position)[0]))
	b.do(chromedp.Reload())
	b.awaitIdle()
	require.Equal(b.t, position, b.text("page-position"))
}

// checkDeltaChain follows a page on a pageserver, by keyboard alone.
func checkDeltaChain(b tab) {
	plan := header + "lake/register think=10ms\nseed 1\n"
	b.startPlan(plan)
	b.awaitIdle()
	for b.eval(`document.getElementById("server").value`) != "ps1" {
		b.press("#server", kb.ArrowDown)
	}
	b.do(chromedp.KeyEvent(kb.Tab+kb.Tab), chromedp.KeyEvent(kb.ArrowDown))
	b.awaitIdle()

	var id page.ID
	_, err := fmt.Sscanf(b.eval(`document.getElementById("pages").value`), "%d/%d", &id.Rel, &id.Block)
	require.NoError(b.t, err)
	b.press("#timeline", kb.Home)
	longest := 0
	for _, step := range inspectPlan(b.t, plan).steps("ps1-m", id)[:10] {
		b.press("#pages", "]")
		require.Equal(b.t, step.Text, b.text("page-event"))
		require.Equal(b.t, step.Chain.Deltas, b.count("#page .chain .applied"))
		longest = max(longest, step.Chain.Deltas)
	}
	require.Greater(b.t, longest, 3)
}

// checkStory goes from the sentences of an incident to its page, by keyboard alone.
func checkStory(b tab) {
	plan, err := os.ReadFile("../../../docs/incidents/torn-by-kill.plan")
	require.NoError(b.t, err)
	b.navigate(fmt.Sprintf(`location.hash = "plan=%s"`, url.QueryEscape(string(plan))))
	b.awaitIdle()
	b.press("#statement-page", kb.Enter)
	require.Contains(b.t, b.text("page-event"), "The kill tears the page")

	b.awaitCauses()
	native := inspectPlan(b.t, string(plan))
	native.Tell(native.scenario, true)
	b.click(`[data-kind="headline"] circle`)
	require.Contains(b.t, b.text("page-event"), "fails its checksum")
	b.requireStatements(native.Story)

	require.NotContains(b.t, b.text("timeline"), "400 ms")
	b.press("#timeline", "0")
	require.Contains(b.t, b.text("timeline"), "400 ms")
	for _, size := range slices.Backward(windowSizes) {
		b.do(chromedp.EmulateViewport(size[0], size[1]))
		b.await(`document.getElementById("page").viewBox.baseVal.width === document.getElementById("page").parentElement.clientWidth`)
		b.audit("auditLayout")
	}
}

func checkReadView(b tab) {
	b.startPlan(header + "streaming/register think=10ms\nconfig standby.sync=off\nseed 1\nat 80ms for 100ms cut db -> db2\n")
	b.awaitIdle()
	require.Regexp(b.t, `db2 reads as of LSN 0/\w+\. Acknowledged commits beyond`, b.text("wal"))
	require.Greater(b.t, b.count("#wal .unseen"), 1, "the legend has one")
	require.Positive(b.t, b.count(`#wal [data-commits="1"]`))
}
