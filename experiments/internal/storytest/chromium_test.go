//go:build full

package storytest

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/log"
	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/cdproto/runtime"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
	"github.com/stretchr/testify/require"

	"tornpage/experiments/harness/shrink"
	"tornpage/experiments/harness/story"
	"tornpage/experiments/internal/browsertest"
)

// complaints are what a browser finds wrong with a page, and all that the page
// loads beside itself.
type complaints struct {
	sync.Mutex
	all []string
}

func (c *complaints) hear(event any) {
	text := ""
	switch e := event.(type) {
	case *runtime.EventConsoleAPICalled:
		text = fmt.Sprintf("console: %v %s", e.Type, e.Args[0].Value)
	case *runtime.EventExceptionThrown:
		text = fmt.Sprintf("exception: %s %v", e.ExceptionDetails.Text, e.ExceptionDetails.Exception)
	case *log.EventEntryAdded:
		text = fmt.Sprintf("log: %v %s", e.Entry.Level, e.Entry.Text)
	case *network.EventRequestWillBeSent:
		if !strings.HasPrefix(e.Request.URL, "file://") || !strings.HasSuffix(e.DocumentURL, e.Request.URL) {
			text = "load: " + e.Request.URL
		}
	case *network.EventLoadingFailed:
		text = "failed: " + e.ErrorText
	}
	if text != "" {
		c.Lock()
		c.all = append(c.all, text)
		c.Unlock()
	}
}

// open shows a story from a file.
func open(t *testing.T, tab context.Context, s *story.Story) *complaints {
	t.Helper()
	file := filepath.Join(t.TempDir(), "report.html")
	require.NoError(t, os.WriteFile(file, []byte(page(t, s)), 0o600))
	return openFile(t, tab, file)
}

func openFile(t *testing.T, tab context.Context, file string) *complaints {
	t.Helper()
	c := &complaints{}
	require.NoError(t, chromedp.Listen(tab, c.hear))
	_, err := chromedp.Call(tab, network.Enable, network.EnableParams{})
	require.NoError(t, err)
	_, err = chromedp.Call(tab, log.Enable, cdp.Empty{})
	require.NoError(t, err)
	do(t, tab, chromedp.EmulateViewport(1280, 900), chromedp.Navigate("file://"+file), chromedp.WaitVisible(chromedp.CSS("footer")))
	return c
}

func do(t *testing.T, tab context.Context, steps ...chromedp.Action[chromedp.Void]) {
	t.Helper()
	require.NoError(t, chromedp.Do(tab, steps...))
}

// script runs one in the page and gives its value.
func script[T any](t *testing.T, tab context.Context, text string) T {
	t.Helper()
	v, err := chromedp.Run(tab, chromedp.Evaluate[T](text))
	require.NoError(t, err, text)
	return v
}

func TestTimelineOpensAtTheJump(t *testing.T) {
	tab := browsertest.Start(t)
	s := *tell(t, lying)
	decisive := s.Told[1].Event
	before, after := shrink.ChancePoint{Event: decisive - 1}, shrink.ChancePoint{Event: decisive, Failed: 12}
	s.Chance = &shrink.Chance{Forks: 12, Points: []shrink.ChancePoint{before, after}, Before: before, After: after}

	open(t, tab, &s)
	requireState(t, tab, decisive)
	require.Equal(t, 2, script[int](t, tab, `document.querySelectorAll("#chance circle").length`))
}

// Promises T3 and T5.
func TestInChromium(t *testing.T) {
	ctx := browsertest.Start(t)
	for _, one := range plans[:3] {
		t.Run(one.name, func(t *testing.T) {
			s := tell(t, one.text)
			tab, cancel := chromedp.NewContext(ctx)
			defer cancel()
			c := open(t, tab, s)
			last := s.Told[len(s.Told)-1].Event
			requireState(t, tab, last)

			do(t, tab, chromedp.Click(chromedp.CSS(".told li:nth-child(2) a")))
			requireState(t, tab, s.Told[1].Event)
			do(t, tab, chromedp.KeyEvent("n"))
			requireState(t, tab, s.Told[2].Event)
			do(t, tab, chromedp.KeyEvent("p"), chromedp.KeyEvent("p"))
			requireState(t, tab, s.Told[0].Event)
			do(t, tab, chromedp.KeyEvent(kb.ArrowRight), chromedp.KeyEvent(kb.ArrowLeft))
			requireState(t, tab, s.Told[0].Event)
			do(t, tab, chromedp.Click(chromedp.CSS("#next")))
			requireState(t, tab, s.Told[1].Event)
			script[string](t, tab, fmt.Sprintf(`location.hash = "#event=%d"`, last-1))
			requireState(t, tab, last-1)

			script[int](t, tab, `document.querySelectorAll("details").forEach((d) => d.open = true), 1`)
			do(t, tab, chromedp.SendKeys(chromedp.CSS("#find"), "power-off"))
			require.Regexp(t, `^[1-9]\d* lines$`, script[string](t, tab, `document.getElementById("found").textContent`))
			requirePicture(t, tab, s)
			requireReadable(t, tab)
			c.Lock()
			defer c.Unlock()
			require.Empty(t, c.all)
		})
	}
}

func TestPassingReportInChromium(t *testing.T) {
	tab := browsertest.Start(t)
	s := summarize(t, outage)
	c := open(t, tab, s)

	// The stall covers the time for which the server is down, and no commit is drawn in it.
	const measure = `(() => {
		const box = (selector) => document.querySelector(selector).getBoundingClientRect();
		const stall = box("#whole .stall"), down = box("#whole .off");
		const inside = [...document.querySelectorAll("#whole .rate")].map((bar) => bar.getBoundingClientRect())
			.filter((bar) => bar.left > down.left + 20 && bar.right < down.right);
		return [down.width, stall.width, inside.length];
	})()`
	got := script[[]float64](t, tab, measure)
	require.Greater(t, got[0], 100.0)
	require.InEpsilon(t, got[0], got[1], 0.2)
	require.Zero(t, got[2])

	require.NotEmpty(t, script[string](t, tab, `document.querySelector("#orders iframe").srcdoc`), "the picture loads by itself")
	requirePicture(t, tab, s)
	requireReadable(t, tab)
	c.Lock()
	defer c.Unlock()
	require.Empty(t, c.all)
}

// pagesEnv names a folder whose pages are opened, those that a hunt or the zoo
// left, say.
const pagesEnv = "TORNPAGE_PAGES"

// No page makes the browser complain.
func TestPages(t *testing.T) {
	ctx := browsertest.Start(t)
	dir := os.Getenv(pagesEnv)
	if dir == "" {
		dir = t.TempDir()
		for _, one := range plans[3:] {
			file := filepath.Join(dir, strings.ReplaceAll(one.name, "/", "-")+".html")
			require.NoError(t, os.WriteFile(file, []byte(page(t, tell(t, one.text))), 0o600))
		}
	}
	dir, err := filepath.Abs(dir)
	require.NoError(t, err)
	files, err := filepath.Glob(filepath.Join(dir, "*.html"))
	require.NoError(t, err)
	require.NotEmpty(t, files, dir)
	for _, file := range files {
		tab, cancel := chromedp.NewContext(ctx)
		c := openFile(t, tab, file)
		do(t, tab, chromedp.KeyEvent("n"), chromedp.KeyEvent("p"))
		c.Lock()
		require.Empty(t, c.all, file)
		c.Unlock()
		cancel()
	}
	t.Logf("%d pages without a complaint", len(files))
}

// requireState: the page shows the machines after that event.
func requireState(t *testing.T, tab context.Context, event uint64) {
	t.Helper()
	want := fmt.Sprintf(`document.getElementById("event").textContent.replaceAll(",", "") === "%d"`, event)
	_, err := chromedp.Run(tab, chromedp.Poll[bool](want))
	require.NoError(t, err, "event %d", event)
}

// requirePicture: porcupine's page runs within this one, under its policy. The
// sandbox is taken away for a moment, as nobody can look into it.
func requirePicture(t *testing.T, tab context.Context, s *story.Story) {
	t.Helper()
	if s.Picture == "" {
		return
	}
	script[int](t, tab, `(() => {
		const details = document.getElementById("orders"), frame = details.querySelector("iframe");
		frame.removeAttribute("sandbox");
		frame.srcdoc = frame.dataset.page;
		return 1;
	})()`)
	_, err := chromedp.Run(tab, chromedp.Poll[bool](`document.querySelector("#orders iframe").contentDocument?.querySelectorAll("#canvas rect").length > 0`))
	require.NoError(t, err)
}

// requireReadable holds every text against the ground that it stands on, by day
// and by night, and the page against a telephone's width.
func requireReadable(t *testing.T, tab context.Context) {
	t.Helper()
	contrast, err := os.ReadFile("testdata/contrast.js")
	require.NoError(t, err)
	for _, scheme := range []string{"light", "dark"} {
		_, err := chromedp.Call(tab, emulation.SetEmulatedMedia, emulation.SetEmulatedMediaParams{
			Features: []*emulation.MediaFeature{{Name: "prefers-color-scheme", Value: scheme}},
		})
		require.NoError(t, err)
		require.Empty(t, script[[]string](t, tab, string(contrast)), scheme)
	}
	do(t, tab, chromedp.EmulateViewport(400, 800))
	require.LessOrEqual(t, script[int](t, tab, "document.documentElement.scrollWidth"), 400)
}
