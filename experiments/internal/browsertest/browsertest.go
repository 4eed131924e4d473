//go:build full

// Package browsertest starts a headless browser for tests of HTML output. It and those tests
// have the build tag "full", so that the quick tier does not compile chromedp.
package browsertest

import (
	"context"
	"os"
	"os/exec"
	"testing"

	"github.com/chromedp/chromedp"

	"tornpage/internal/testtier"
)

// chromiumEnv names the browser, or is "required": then a missing one fails the
// tests instead of skipping them.
const chromiumEnv = "TORNPAGE_CHROMIUM"

// Start starts Chromium, or skips the test if there is none or the tier is quick.
// Only the flag -timeout limits the browser's life, since a test that compiles WebAssembly takes long on a busy machine.
func Start(t testing.TB) context.Context {
	t.Helper()
	testtier.FullOnly(t)
	path := os.Getenv(chromiumEnv)
	for _, name := range []string{"chromium", "chromium-browser", "google-chrome"} {
		if path != "" && path != "required" {
			break
		}
		if found, err := exec.LookPath(name); err == nil {
			path = found
		}
	}
	if path == "required" {
		t.Fatalf("%s=required, and there is no Chromium; apt-get install chromium", chromiumEnv)
	}
	if path == "" {
		t.Skipf("no Chromium; install it (apt-get install chromium), or name one in %s", chromiumEnv)
	}
	opts := append(chromedp.DefaultExecAllocatorOptions[:], chromedp.ExecPath(path), chromedp.NoSandbox)
	ctx, cancel := chromedp.NewExecAllocator(context.Background(), opts...)
	t.Cleanup(cancel)
	ctx, cancel = chromedp.NewContext(ctx)
	t.Cleanup(cancel)
	return ctx
}
