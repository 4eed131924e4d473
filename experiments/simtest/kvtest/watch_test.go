package kvtest_test

import (
	"flag"
	"fmt"
	"runtime"
	"strings"
	"testing"
)

// watched is a test that may fail without failing the test that watches it.
type watched struct {
	testing.TB
	name       string
	logs       []string
	statements []string // what only -v logs
	errors     []string // of Fatalf too
	skipped    bool
	attrs      map[string]string
}

// watch runs a test under a name, with flags of this package.
func watch(t *testing.T, name string, f func(t testing.TB), flags ...string) *watched {
	t.Helper()
	for _, f := range append([]string{"seed=", "seeds=", "for=", "plan=", "report=", "shrink=", "nearby=", "strategy=swarm"}, flags...) {
		key, value, _ := strings.Cut(f, "=")
		old := flag.Lookup("tornpage." + key).Value.String()
		if err := flag.Set("tornpage."+key, value); err != nil {
			t.Fatal(err)
		}
		defer flag.Set("tornpage."+key, old)
	}
	w := &watched{TB: t, name: name, attrs: map[string]string{}}
	ended := make(chan struct{})
	go func() { // Fatalf and Skipf end it
		defer close(ended)
		f(w)
	}()
	<-ended
	return w
}

func (w *watched) Name() string                 { return w.name }
func (w *watched) Helper()                      {}
func (w *watched) Attr(key, value string)       { w.attrs[key] = value }
func (w *watched) Logf(format string, a ...any) { w.Log(fmt.Sprintf(format, a...)) }
func (w *watched) Error(args ...any)            { w.errors = append(w.errors, fmt.Sprint(args...)) }
func (w *watched) Errorf(f string, args ...any) { w.Error(fmt.Sprintf(f, args...)) }
func (w *watched) Fatal(args ...any)            { w.Error(args...); runtime.Goexit() }
func (w *watched) Fatalf(f string, args ...any) { w.Errorf(f, args...); runtime.Goexit() }
func (w *watched) Skipf(f string, args ...any) {
	w.skipped = true
	w.Logf(f, args...)
	runtime.Goexit()
}

func (w *watched) Log(args ...any) {
	if text := fmt.Sprint(args...); strings.HasPrefix(text, "what happened in seed") {
		w.statements = append(w.statements, text)
	} else {
		w.logs = append(w.logs, text)
	}
}
