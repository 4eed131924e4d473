// Package coverage measures which statements of the engine tornpage commands run, with
// Go's own coverage instrumentation.
package coverage

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"

	"golang.org/x/tools/cover"

	"tornpage/internal/gocmd"
)

// Program is a tornpage executable that records its coverage. Build it, run any
// number of its Commands, and call Report.
type Program struct {
	root, dir string
}

// Build compiles the source at root. dir must be empty; the caller removes it afterwards.
func Build(ctx context.Context, root, dir string) (*Program, error) {
	p := &Program{root, dir}
	if err := os.Mkdir(p.counters(), 0o700); err != nil {
		return nil, err
	}
	// A program writes its counters only if its main package is instrumented.
	return p, p.runGo(ctx, "build", "-covermode=set", "-coverpkg=./engine/...,./cmd/tornpage", "-ldflags=-s -w", "-o", p.executable(), "./cmd/tornpage")
}

func (p *Program) executable() string { return filepath.Join(p.dir, "tornpage.exe") }
func (p *Program) counters() string   { return filepath.Join(p.dir, "counters") }

func (p *Program) runGo(ctx context.Context, args ...string) error {
	c := exec.CommandContext(ctx, "go", args...)
	c.Dir = p.root
	if out, err := gocmd.CombinedOutput(c); err != nil {
		return fmt.Errorf("go %s: %w\n%s", args[0], err, out)
	}
	return nil
}

// Command returns a command whose coverage is added when it exits.
func (p *Program) Command(ctx context.Context, args ...string) *exec.Cmd {
	c := exec.CommandContext(ctx, p.executable(), args...)
	c.Env = append(os.Environ(), "GOCOVERDIR="+p.counters())
	return c
}

// Report merges the coverage of the commands that have exited.
func (p *Program) Report(ctx context.Context) (*Report, error) {
	merged := filepath.Join(p.dir, "profile")
	if err := p.runGo(ctx, "tool", "covdata", "textfmt", "-i", p.counters(), "-o", merged); err != nil {
		return nil, err
	}
	files, err := cover.ParseProfiles(merged)
	if err != nil {
		return nil, err
	}
	return newReport(p.root, files)
}
