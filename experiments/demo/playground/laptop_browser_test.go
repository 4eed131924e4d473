//go:build full

package playground

import (
	"fmt"
	"net/url"
	"path/filepath"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// TestSmallLaptopsInChromium does what a student would, in two small windows.
func TestSmallLaptopsInChromium(t *testing.T) {
	b, dir := newTab(t), t.TempDir()
	site, err := buildSite()
	require.NoError(t, err)
	require.NoError(t, site.Write(dir))
	t.Log("bytes of the first download:", len(site[indexFile])+len(site["tornpage-core.wasm.gz"]))
	b.do(chromedp.Navigate("file://" + filepath.Join(dir, indexFile)))

	checks := []struct {
		name  string
		check func(tab)
	}{{"zone down", checkZoneDown}, {"own quorum", checkOwnQuorum}, {"edits and errors", checkEditsAndErrors}, {"incidents", checkIncidentTimelines}}

	for _, size := range [][2]int64{{1280, 800}, {1024, 700}} {
		b.do(chromedp.EmulateViewport(size[0], size[1]))
		for _, c := range checks {
			t.Run(fmt.Sprint(c.name, size), func(t *testing.T) { c.check(tab{t, b.ctx}) })
		}
	}
}

func (b tab) openPlan(plan string) { b.open("plan=" + url.QueryEscape(plan)) }

func (b tab) openIncident(title string) {
	b.navigate(fmt.Sprintf(`[...incident.options].find(o => o.text.startsWith(%q)).selected = true, incident.onchange()`, title))
	b.settle()
}

func (b tab) assertWholeStatement() {
	assert.Equal(b.t, "true", b.eval(`(p => p.scrollHeight <= p.clientHeight + 1)(statement.parentElement)`), b.text("story"))
}

// assertOneRow checks that the visible children of an element do not wrap.
func (b tab) assertOneRow(selector string) {
	const spread = `(boxes => Math.max(...boxes.map(b => b.top)) < Math.min(...boxes.map(b => b.bottom)) && boxes.every(b => b.right <= innerWidth))`
	const boxes = `[...document.querySelector(%q).children].filter(e => e.checkVisibility() && e.id !== "activity").map(e => e.getBoundingClientRect())`
	assert.Equal(b.t, "true", b.eval(spread+"("+boxes+")", selector), selector)
}

func checkZoneDown(b tab) {
	b.openPlan(menuPlan("local", "", ""))
	b.assertOneRow("header")

	for _, design := range []string{"quorum", "mirrored"} {
		b.openPlan(menuPlan(design, "", ""))
		b.audit("auditLayout")
		assert.Equal(b.t, "true", b.eval(`[...document.querySelectorAll("#cluster .zone-label text")].every(label => {
			const { left, right, top, bottom } = label.getBoundingClientRect();
			return [left + 1, (left + right) / 2, right - 1].every(x => document.elementFromPoint(x, (top + bottom) / 2).parentElement === label.parentElement);
		})`), "no link covers a zone's label")
	}

	b.eval(`[...document.querySelectorAll("#cluster .zone-label")].find(label => label.textContent === "zone b").id = "b"`)
	b.click("#b")
	require.Contains(b.t, b.text("fault-title"), "Break zone b")
	b.click("#fault-add")
	b.settle()
	b.awaitCauses()
	require.Regexp(b.t, `^Commits paused for \S+ A commit needs 4 copies`, b.text("statement"))
	require.Contains(b.t, b.text("statement-details"), "continued in one zone")
	require.Contains(b.t, b.text("about"), "mirrored.degrade")
	b.assertWholeStatement()
	b.audit("auditOneScreen")

	b.click(`#timeline .marker[data-kind="resumed"]:not(.outside) circle`)
	require.Contains(b.t, b.text("cluster"), "stale volume")
	for range b.count("#timeline .marker") {
		b.press("#timeline", "p")
		b.assertWholeStatement()
	}
}

func checkOwnQuorum(b tab) {
	b.open("course=5&step=6&answers=1")
	b.audit("auditLayout")

	b.eval(`JSON.parse(data.textContent).course.forEach(({ title }) => localStorage["tornpage.done." + title] = "yes")`)
	defer b.eval(`localStorage.clear()`)
	b.open("course=4&step=99&answers=0,1")
	b.assertOneRow("#course")
	b.click("#cut-power")

	choose := func(write, read int) {
		b.eval(`document.getElementById("quorum-write").value = %d, document.getElementById("quorum-read").value = %d, quorum.oninput()`, write, read)
	}
	choose(4, 3)
	require.Contains(b.t, b.text("quorum-facts"), "New commits go on without: any 2 nodes; any 1 zone")
	b.await(isInView("quorum-hunt"))
	if b.eval("innerWidth") != "1024" { // the searches are slow, so they run only in the smaller window
		b.eval("quorum.close()")
		return
	}

	b.click("#quorum-hunt")
	b.await(`document.getElementById("quorum-result").textContent.includes("no commit was lost")`)
	b.await(isInView("quorum-hunt"))

	choose(3, 3)
	require.Contains(b.t, b.text("quorum-facts"), "can lose acknowledged commits")
	b.click("#quorum-hunt")
	b.await(`!quorum.open`)
	b.requireNativeHash()
	require.Contains(b.t, b.text("about"), "write quorum 3/6, read quorum 3/6")
	require.Contains(b.t, b.text("statement"), "lost")
	b.assertWholeStatement()
	b.audit("auditLayout")
}

func checkEditsAndErrors(b tab) {
	b.openPlan(menuPlan("quorum", "", ""))
	b.press("#plan", "nonsense")
	b.press("#run", kb.Enter)
	b.await(isInView("error"))

	b.openIncident("MariaDB")
	require.NotContains(b.t, b.plan(), "nonsense")
	title := b.text("title")
	b.press("#run", kb.Enter)
	require.Equal(b.t, title, b.text("title"))

	b.openPlan(menuPlan("quorum", "", ""))
	require.Contains(b.t, b.plan(), "nonsense", "the edit has stayed with its plan")
	b.press("#run", kb.Enter)
	b.press("#discard", kb.Enter)
	require.Equal(b.t, "true", b.eval("error.hidden"))

	b.openPlan(header + "ndb/register ops=40\nseed 1\n")
	b.navigate(`follow.click()`)
	b.do(chromedp.Reload())
	b.await(`hash.textContent !== "" && !error.hidden`)
	require.Contains(b.t, b.text("error"), "no acknowledged write can be followed")
	require.Contains(b.t, b.plan(), "ndb/register")
}

func checkIncidentTimelines(b tab) {
	for title, step := range map[string]string{"pgpool-II": "cut proxy1", "Aurora: clients reconnect": "switchover db2", "MariaDB": "kill db"} {
		b.openIncident(title)
		b.navigate(`fix.click()`)
		b.settle()
		assert.Contains(b.t, b.text("timeline"), step)
		assert.NotContains(b.t, b.text("story"), "This did not happen")
		b.assertWholeStatement()
		b.audit("auditLayout")
	}
}
