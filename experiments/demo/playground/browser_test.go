//go:build full

package playground

import (
	"bytes"
	"context"
	_ "embed"
	"fmt"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/input"
	"github.com/chromedp/cdproto/log"
	"github.com/chromedp/cdproto/runtime"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"tornpage/experiments"
	"tornpage/experiments/demo"
	"tornpage/experiments/demo/playground/internal/simulate"
	"tornpage/experiments/demo/playground/internal/tradeoff"
	"tornpage/experiments/demo/recording"
	"tornpage/experiments/harness/bundle"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/internal/browsertest"
	"tornpage/faults"
)

// tab drives the viewer. Any console message or exception fails the test.
type tab struct {
	t   testing.TB
	ctx context.Context
}

func newTab(t testing.TB) tab {
	ctx := browsertest.Start(t)
	require.NoError(t, chromedp.Listen(ctx, func(event any) {
		switch e := event.(type) {
		case *runtime.EventConsoleAPICalled:
			t.Errorf("console: %s", e.Args[0].Value)
		case *runtime.EventExceptionThrown:
			t.Errorf("exception: %v", e.ExceptionDetails.Exception)
		case *log.EventEntryAdded:
			t.Errorf("browser log: %s", e.Entry.Text)
		}
	}))
	_, err := chromedp.Call(ctx, log.Enable, cdp.Empty{})
	require.NoError(t, err)
	b := tab{t, ctx}
	b.do(chromedp.EmulateViewport(1280, 900))
	return b
}

func (b tab) do(actions ...chromedp.Action[chromedp.Void]) {
	b.t.Helper()
	require.NoError(b.t, chromedp.Do(b.ctx, actions...))
}

func (b tab) eval(format string, args ...any) string {
	b.t.Helper()
	value, err := chromedp.Run(b.ctx, chromedp.Evaluate[string]("String("+fmt.Sprintf(format, args...)+")"))
	require.NoError(b.t, err)
	return value
}

func (b tab) await(condition string) {
	b.t.Helper()
	_, err := chromedp.Run(b.ctx, chromedp.Poll[bool](condition, chromedp.WithPollingTimeout(5*time.Minute), chromedp.WithPollingInterval(50*time.Millisecond)))
	require.NoError(b.t, err, condition)
}

func (b tab) awaitIdle()            { b.await(`document.getElementById("cancel").hidden`) }
func (b tab) click(selector string) { b.do(chromedp.Click(chromedp.CSS(selector))) }
func (b tab) text(id string) string { return b.eval(`document.getElementById(%q).textContent`, id) }
func (b tab) plan() string          { return b.eval(`document.getElementById("plan").value`) }

// navigate runs an expression that changes the address, and waits until the viewer has reacted.
func (b tab) navigate(expression string) {
	b.eval(`window.moved = false, addEventListener("hashchange", () => moved = true), %s`, expression)
	b.await("moved")
}

func (b tab) startPlan(plan string) {
	b.navigate(fmt.Sprintf(`location.hash = "at=100000000&plan=%s"`, url.QueryEscape(plan)))
}

// commitsAt jumps forward by keyboard until a time has passed, and returns the commits shown.
func (b tab) commitsAt(at time.Duration) int {
	b.eval(`(() => {
		const slider = document.getElementById("timeline");
		while (slider.ariaValueNow < Math.min(%d, slider.ariaValueMax - 1))
			slider.dispatchEvent(new KeyboardEvent("keydown", {key: "ArrowRight", shiftKey: true, bubbles: true}));
	})()`, at)
	n, err := strconv.Atoi(b.text("commits"))
	require.NoError(b.t, err)
	return n
}

// requireNativeHash checks the browser's trace hash against a native run of the plan shown.
func (b tab) requireNativeHash() {
	b.t.Helper()
	b.awaitIdle()
	require.Equal(b.t, "true", b.eval(`document.getElementById("error").hidden`), b.text("error"))
	plan, err := faults.Parse("plan", b.plan())
	require.NoError(b.t, err)
	native, err := experiments.Run(plan, run.Options{})
	require.NoError(b.t, err)
	require.Equal(b.t, fmt.Sprintf("%016x", native.Hash), b.text("hash"))
}

// buildSite builds one site for all tests.
var buildSite = sync.OnceValues(func() (Site, error) { return Build(context.Background(), "../../..", func() {}) })

func TestPlaygroundInChromium(t *testing.T) {
	b := newTab(t)
	site, err := buildSite()
	require.NoError(t, err)
	assert.Less(t, len(site[indexFile])+len(site["tornpage-core.wasm.gz"]), 7_500_000, "bytes of the first download")

	dir := t.TempDir()
	require.NoError(t, site.Write(dir))
	b.do(chromedp.Navigate("file://" + filepath.Join(dir, indexFile)))
	t.Run("course", func(t *testing.T) { checkCourse(tab{t, b.ctx}) })
	for _, design := range followedDesigns {
		t.Run("a write on "+design, func(t *testing.T) { checkPowerCuts(tab{t, b.ctx}, design) })
	}

	b.navigate(`location.hash = "course=1"`)
	b.settle()
	b.navigate(`document.getElementById("free").click()`)
	b.requireNativeHash()
	require.Equal(t, "quorum/register", b.text("title"))
	require.Equal(t, "true", b.eval(`document.querySelector('[data-target="s6"]').getBoundingClientRect().bottom < innerHeight`),
		"the free playground opens on the clickable cluster")
	require.Equal(t, "true", b.eval(`document.getElementById("picker").length <= 30`))
	t.Run("defaults", func(t *testing.T) { checkDefaults(tab{t, b.ctx}) })
	t.Run("zone plus one node", func(t *testing.T) { checkQuorumLoss(tab{t, b.ctx}) })

	listener, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	go func() { assert.NoError(t, site.Serve(t.Context(), listener)) }()
	b.do(chromedp.Navigate("http://" + listener.Addr().String()))
	t.Run("retry", func(t *testing.T) { checkRetry(tab{t, b.ctx}) }) // before anything has downloaded the simulator
	t.Run("back and progress", func(t *testing.T) { checkBackAndProgress(tab{t, b.ctx}) })
	t.Run("terms", func(t *testing.T) { checkTerms(tab{t, b.ctx}) })
	t.Run("gap", func(t *testing.T) { checkGap(tab{t, b.ctx}) })
	t.Run("edits", func(t *testing.T) { checkEdits(tab{t, b.ctx}) })
	t.Run("refused plans", func(t *testing.T) { checkRefusedPlans(tab{t, b.ctx}) })
	t.Run("headline", func(t *testing.T) { checkHeadline(tab{t, b.ctx}) })
	t.Run("cancel", func(t *testing.T) { checkCancel(tab{t, b.ctx}) })
	t.Run("untrusted text", func(t *testing.T) { checkUntrustedText(tab{t, b.ctx}) })
	t.Run("trade-off", func(t *testing.T) { checkTradeoff(tab{t, b.ctx}) })
	t.Run("incidents", func(t *testing.T) { checkIncidents(tab{t, b.ctx}) })
	t.Run("crowded plan", func(t *testing.T) { checkCrowdedPlan(tab{t, b.ctx}) })
	for _, design := range []string{"local", "doublewrite", "streaming"} {
		t.Run("torn page on "+design, func(t *testing.T) { checkTornPage(tab{t, b.ctx}, design) })
	}
	t.Run("delta chain", func(t *testing.T) { checkDeltaChain(tab{t, b.ctx}) })
	t.Run("story", func(t *testing.T) { checkStory(tab{t, b.ctx}) })
	t.Run("read view", func(t *testing.T) { checkReadView(tab{t, b.ctx}) })
	for _, d := range demo.All() {
		if d.Lab != "" {
			continue
		}
		b.navigate(fmt.Sprintf(`location.hash = "demo=%s"`, d.Name))
		b.explore()
		b.requireNativeHash()
		require.Equal(t, d.Title, b.text("title"))
	}
}

func checkQuorumLoss(b tab) {
	const ms = time.Millisecond
	const durableLSN = `document.querySelector('#wal [data-lsn="durable"]').textContent`
	b.startPlan("tornpage plan 1\nscenario quorum/register ops=300 writes=100 think=4ms\nconfig pool.pages=64\nseed 1\n")
	b.awaitIdle()

	// Both faults last from 100 to 160 ms. One is added by keyboard and one by mouse.
	b.eval(`document.getElementById("fault-duration").value = 60`)
	b.eval(`document.querySelector('[data-target="zone c"]').focus()`)
	// Unlike a keyboard, KeyEvent would also type into the dialog that the key opens.
	_, err := chromedp.Call(b.ctx, input.DispatchKeyEvent, input.DispatchKeyEventParams{Type: "keyDown", Key: "Enter"})
	require.NoError(b.t, err)
	b.do(chromedp.KeyEvent(kb.Tab), chromedp.KeyEvent(kb.Enter))
	b.awaitIdle()
	require.Contains(b.t, b.plan(), "zone c down")
	withoutZone := b.text("hash")
	b.click(`[data-target="s2"]`)
	b.click("#fault-add")
	b.requireNativeHash()
	require.Equal(b.t, "s2,s3,s6,s9", b.eval(`[...document.querySelectorAll(".node.down")].map(n => n.dataset.target).sort()`))
	require.Contains(b.t, b.text("summary"), "checks passed")

	stopped, durable := b.commitsAt(105*ms), b.eval(durableLSN)
	require.Positive(b.t, stopped)
	require.Equal(b.t, stopped, b.commitsAt(145*ms))
	require.Equal(b.t, durable, b.eval(durableLSN))
	require.Greater(b.t, b.commitsAt(220*ms), stopped)

	b.navigate("history.back()")
	b.awaitIdle()
	require.Equal(b.t, withoutZone, b.text("hash"))
	require.Less(b.t, b.commitsAt(105*ms), b.commitsAt(145*ms), "four nodes keep committing")
}

// explore skips a demo's predictions, and waits for the panels of its run.
func (b tab) explore() {
	b.awaitIdle()
	b.eval(`document.getElementById("hash").textContent = ""`)
	b.click("#unlock")
	b.await(`document.getElementById("hash").textContent !== ""`)
}

// checkTradeoff moves a slider by keyboard, compares the result with a native prediction, and follows a link to a run.
func checkTradeoff(b tab) {
	b.navigate(`location.hash = "tradeoff=fpw&data=1024&checkpoint=256&device=2&order=0"`)
	b.eval(`document.getElementById("slider-order").focus()`)
	b.do(chromedp.KeyEvent(kb.ArrowRight))
	b.await(`location.hash.endsWith("order=1")`)
	rows, err := tradeoff.Predict(tradeoff.Sliders{DataMiB: 1024, CheckpointMiB: 256, Device: 2, KeyOrder: 1})
	require.NoError(b.t, err)
	for i, row := range rows {
		cell := func(column int) string {
			return b.eval(`document.getElementById("protections").rows[%d].cells[%d].querySelector("b")?.textContent ?? ""`, i, column)
		}
		for column, want := range []float64{row.WALBytes, row.DataWriteBytes} {
			shown, err := strconv.ParseFloat(strings.ReplaceAll(cell(column+1), ",", ""), 64)
			require.NoError(b.t, err)
			require.InDelta(b.t, want, shown, 0.01*want, row.Label)
		}

		var change string // a change within the model's error is not shown
		if row.ThroughputChange != nil {
			change = strings.Replace(fmt.Sprintf("%+.0f%%", *row.ThroughputChange), "-", "−", 1)
		}
		require.Equal(b.t, change, cell(3), row.Label)
	}
	hasAnswer := slices.ContainsFunc(rows, func(row tradeoff.Row) bool { return row.ThroughputChange != nil })
	require.Equal(b.t, strconv.FormatBool(hasAnswer), b.eval(`document.getElementById("throughput-column").checkVisibility()`))
	for _, size := range slices.Backward(windowSizes) {
		b.do(chromedp.EmulateViewport(size[0], size[1]))
		b.audit("auditLayout")
	}
	b.navigate(`document.querySelector("#protections tr:last-child a").click()`)
	b.requireNativeHash()
	require.Contains(b.t, b.text("summary"), "failed")
}

// checkIncidents chooses each incident in the menu on a laptop, and tries its fix.
func checkIncidents(b tab) {
	b.do(chromedp.EmulateViewport(1366, 768))
	defer b.do(chromedp.EmulateViewport(1280, 900))

	incidents, err := readIncidents("../../..")
	require.NoError(b.t, err)
	require.NotEmpty(b.t, incidents)
	for _, in := range incidents {
		b.navigate(fmt.Sprintf(`[...incident.options].find(o => o.text === %q).selected = true, incident.onchange()`, in.Title))
		b.requireNativeHash()
		b.awaitCauses()
		require.Equal(b.t, in.Title, b.text("title"))
		require.Len(b.t, strings.Split(b.text("about"), ". "), 2, "sentences of the lesson")
		b.audit("auditOneScreen")

		broken, statement, moment := b.text("hash"), b.text("statement"), b.text("clock")
		require.Equal(b.t, decisiveMoment(b.t, in), moment)
		if strings.Contains(statement, "were lost") {
			require.NotContains(b.t, b.text("verdict"), "passed")
		}

		b.navigate(`document.getElementById("fix").click()`)
		b.requireNativeHash()
		require.NotEqual(b.t, broken, b.text("hash"))
		require.Contains(b.t, in.Plan, "# outcome: "+b.text("about"))
		require.Regexp(b.t, "^(✓ All|! Commits lost, as designed)", b.text("verdict"))
		require.Equal(b.t, strings.Contains(in.Title, "MySQL Cluster"), strings.Contains(b.text("verdict"), "Commits lost"), "only NDB loses commits in the final power cut")
		require.NotEqual(b.t, "0", b.text("commits"), "the fix opens on a cluster at work")
		require.Regexp(b.t, "^Before: .", b.text("statement"))
		require.Regexp(b.t, "^After: .", b.text("statement-details"))
		if strings.Contains(in.Plan, "# decisive: lost-commits") {
			require.Equal(b.t, "After: No acknowledged commit was lost.", b.text("statement-details"), "unacknowledged commits may still be lost")
		}
		require.NotEqual(b.t, b.text("statement")[len("Before: "):], b.text("statement-details")[len("After: "):])
		require.Empty(b.t, b.text("notes"), "the faults take effect")
		b.audit("auditOneScreen")
		checkBeforeAndAfter(b)
	}

	// A link of an earlier release has the same plan, with only its title and source as comments.
	b.startPlan("# Aurora: a lagging replica restarts\n# https://repost.aws\n" + header + "quorum/register\nseed 1\nat 200ms for 600ms cut db -> replica\n")
	b.awaitIdle()
	require.Equal(b.t, "Aurora: a lagging replica restarts", b.text("title"))
}

// decisiveMoment returns the clock in the middle of the statement that an incident's plan names.
func decisiveMoment(t testing.TB, in incident) string {
	lines := simulate.Run(simulate.Request{Input: []byte(in.Plan), Tell: true}).Recording.Story
	i := slices.IndexFunc(lines, func(l recording.Line) bool { return strings.Contains(in.Plan, "# decisive: "+l.Kind+"\n") })
	require.GreaterOrEqual(t, i, 0, in.Title)
	return fmt.Sprintf("%.3f ms", float64(lines[i].At+max(lines[i].At, lines[i].Until))/2e6)
}

// checkCrowdedPlan runs a plan with many clients and faults from the editor, and opens its statements by keyboard.
func checkCrowdedPlan(b tab) {
	plan := header + "quorum/register clients=32 ops=12 think=20ms\nseed 1\n"
	for i := range 12 {
		plan += fmt.Sprintf("at %dms for 150ms kill s%d\n", 50+200*(i/6)+5*i, 1+i%6)
	}
	b.eval(`document.getElementById("plan").value = %q`, plan)
	b.click("#run")
	b.requireNativeHash()
	b.awaitCauses()
	for _, size := range [][2]int64{{1920, 1080}, {1366, 768}} {
		b.do(chromedp.EmulateViewport(size[0], size[1]))
		b.audit("auditOneScreen")
	}

	native := inspectPlan(b.t, plan)
	native.Tell(native.scenario, true)
	require.Equal(b.t, len(native.Story), b.count("#timeline .marker"))
	b.requireStatements(native.Story)
	b.do(chromedp.EmulateViewport(1280, 900))
}

// requireStatements steps through all statements by keyboard, and checks that they say what the lines say.
func (b tab) requireStatements(lines []recording.Line) {
	markers := b.count("#timeline .marker")
	b.press("#timeline", "n"+strings.Repeat("p", markers))

	var shown string
	for range markers {
		require.Equal(b.t, 1, b.count("#timeline .marker.open"))
		shown += b.text("story")
		b.press("#timeline", "n")
	}
	for _, line := range lines {
		if line.Kind == "headline" { // it is shown without the scenario, the seed and the check
			line.Text = strings.SplitN(line.Text, ": ", 3)[2]
		}
		for part := range strings.Lines(line.Text) {
			require.Contains(b.t, shown, strings.TrimSpace(part))
		}
	}
}

func checkCancel(b tab) {
	b.startPlan("tornpage plan 1\nscenario quorum/tpcc ops=20000\nseed 1\n")
	b.await(`document.getElementById("status").textContent.startsWith("Simulating")`)
	b.click("#cancel")
	require.Equal(b.t, "Cancelled", b.text("status"))
	b.startPlan("tornpage plan 1\nscenario local/bank ops=20\nseed 1\n")
	b.requireNativeHash()
}

func checkUntrustedText(b tab) {
	const markup = "</textarea><img/src=x>"
	b.startPlan("tornpage plan 1\nscenario local/register\nseed 1\nat 1ms " + markup)
	b.awaitIdle()
	require.Contains(b.t, b.text("error"), "textarea")
	require.Equal(b.t, "false", b.eval(`document.getElementById("verdict").checkVisibility()`), "the verdict is that of another plan")

	plan, err := faults.Parse("plan", "tornpage plan 1\nscenario local/register clients=1 ops=6 writes=100 think=20ms\nseed 2\n# "+markup+
		"\nat 10ms disk db-m/wal lost-sync\nat 200ms for 10ms power-off db-m\nat 300ms quiet\n")
	require.NoError(b.t, err)
	sc, err := experiments.Find(plan.Scenario)
	require.NoError(b.t, err)
	failure, _, err := bundle.Record(sc.Harness(), plan)
	require.NoError(b.t, err)
	b.eval(`(() => {
		const dataTransfer = new DataTransfer();
		dataTransfer.items.add(new File([%q], "lost.bundle"));
		document.dispatchEvent(new DragEvent("drop", {dataTransfer}));
	})()`, failure.Text())
	b.requireNativeHash()
	require.Contains(b.t, b.plan(), markup)
	require.Contains(b.t, b.text("notes"), "trace hash that the bundle recorded")
	require.Contains(b.t, b.text("verdicts"), "✗"+failure.Worst().Check)
	require.Equal(b.t, "0", b.eval("document.images.length"))
}

// writeLectureFile runs a demo and returns the address of its file.
func writeLectureFile(t *testing.T, d demo.Demo) string {
	lesson, err := d.Run(nil)
	require.NoError(t, err)
	var page bytes.Buffer
	require.NoError(t, WriteLecture(&page, lesson))
	file := filepath.Join(t.TempDir(), d.Name+".html")
	require.NoError(t, os.WriteFile(file, page.Bytes(), 0o600))
	return "file://" + file
}

//go:embed testdata/audit.js
var auditScript string

// audit calls a function of testdata/audit.js, which must find no problem.
func (b tab) audit(function string) {
	b.t.Helper()
	b.eval(`(async () => { window.problems = null; %s; window.problems = await %s(); })()`, auditScript, function)
	b.await("problems !== null")
	assert.Empty(b.t, b.eval(`problems.join("\n")`), b.eval(`location.href + " at width " + innerWidth`))
}

// windowSizes are those of a small laptop and a small phone.
var windowSizes = [][2]int64{{1280, 720}, {375, 667}}

func TestEveryStepInChromium(t *testing.T) {
	b := newTab(t)
	_, err := chromedp.Call(b.ctx, emulation.SetEmulatedMedia, emulation.SetEmulatedMediaParams{
		Features: []*emulation.MediaFeature{{Name: "prefers-reduced-motion", Value: "reduce"}}})
	require.NoError(t, err)
	for _, d := range demo.All() {
		address := writeLectureFile(t, d)
		for _, size := range windowSizes {
			b.do(chromedp.EmulateViewport(size[0], size[1]), chromedp.Navigate(address))
			b.audit("auditLesson")
		}
	}
}

func TestLectureInChromium(t *testing.T) {
	b := newTab(t)
	d, err := demo.Find("gossip-gap")
	require.NoError(t, err)
	b.do(chromedp.Navigate(writeLectureFile(t, d) + "#step=99"))
	require.Equal(t, "Predict: ", b.text("step-kind"), "an address must not pass a prediction")

	const hasGap = `document.querySelector('#picture [data-log="s6"] .bad ~ .good') !== null`
	b.do(chromedp.KeyEvent("2"))
	require.Equal(t, "✗ The answer is “No”.", b.text("feedback"))
	b.do(chromedp.KeyEvent("n"))
	b.await(hasGap) // the step plays up to its moment
	b.do(chromedp.Reload())
	require.Contains(t, b.text("step-text"), "has a gap")

	b.click("#unlock")
	b.await(`document.getElementById("clock").textContent !== ""`)
	b.eval(`document.activeElement.blur()`)
	b.do(chromedp.KeyEvent(kb.ArrowLeft))
	before := b.text("clock")
	b.do(chromedp.KeyEvent(kb.ArrowRight), chromedp.KeyEvent(kb.ArrowLeft))
	require.Equal(t, before, b.text("clock"))
	b.do(chromedp.KeyEvent(" "))
	b.await(fmt.Sprintf(`document.getElementById("clock").textContent !== %q`, before))
	b.do(chromedp.KeyEvent(" "))
	require.Equal(t, "Play", b.text("play"))

	b.eval(`HTMLAnchorElement.prototype.click = () => {}, URL.createObjectURL = blob => blob.text().then(text => window.saved = text)`)
	b.eval(`document.querySelector('[data-download="picture"]').click()`)
	b.await(`Boolean(window.saved)`)
	require.Contains(t, b.eval(`new DOMParser().parseFromString(saved, "image/svg+xml").querySelector(".good").getAttribute("fill")`), "rgb(")

	b.eval(`document.getElementById("porcupine").open = true`)
	b.await(`document.querySelector("iframe")?.srcdoc.includes("Partitions")`)
}
