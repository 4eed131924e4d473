//go:build linux && (amd64 || arm64) && !tornpage_guest

package plaingo

import (
	"fmt"
	"io"
	"sync"
	"time"

	"tornpage/internal/format"
)

// progressInterval is the real time between two lines of progress.
const progressInterval = 30 * time.Second

// progress tells the user what a long test is doing. The zero value means that it builds the programs.
type progress struct {
	mu   sync.Mutex
	runs int
}

// startRun counts a run of a plan. Repeating a plan and shrinking it are runs too.
func (p *progress) startRun() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.runs++
}

func (p *progress) String() string {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.runs == 0 {
		return "building the programs"
	}
	return format.Plural(p.runs, "run") + " started"
}

// report writes a line at each interval until stop is called. It does not use t.Log, which prints nothing without -v.
func (p *progress) report(w io.Writer, test string, interval time.Duration) (stop func()) {
	began, ticker, done := time.Now(), time.NewTicker(interval), make(chan struct{})
	go func() {
		defer ticker.Stop()
		for {
			select {
			case <-done:
				return
			case <-ticker.C:
				fmt.Fprintf(w, "%s after %v: %v\n", test, time.Since(began).Round(time.Second), p)
			}
		}
	}()
	return func() { done <- struct{}{} }
}
