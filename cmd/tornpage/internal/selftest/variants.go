package selftest

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"tornpage/cmd/tornpage/internal/app"
	"tornpage/cmd/tornpage/internal/source"
	"tornpage/experiments/harness/run"
	"tornpage/internal/gocmd"
	"tornpage/internal/program"
)

// variant is a way to build and run the tool that must change no hash.
type variant struct {
	name  string
	flags []string // of go build; nil and no env: the plain build
	env   []string // of go build
	run   []string // the environment of the run
}

// plain says whether the variant runs the plain build.
func (v *variant) plain() bool { return v.flags == nil && v.env == nil }

// variants are the differences that design asks to be none. The first is what
// the others are compared with.
var variants = []variant{
	{name: "GOMAXPROCS=1", run: []string{"GOMAXPROCS=1"}},
	{name: "GOMAXPROCS=2", run: []string{"GOMAXPROCS=2"}},
	{name: "GOGC=1", run: []string{"GOGC=1"}},
	{name: "GOGC=off", run: []string{"GOGC=off"}},
	{name: "-race", flags: []string{"-race"}, env: []string{"CGO_ENABLED=1"}},
	{name: "GOARCH=386", env: []string{"GOARCH=386", "CGO_ENABLED=0"}},
	{name: "optimisation off", flags: []string{"-gcflags=all=-N -l"}},
}

// buildDir returns the directory in which to build this program's variants.
func buildDir(ctx context.Context, a *app.App, dir string) (string, error) {
	if _, err := exec.LookPath("go"); err != nil {
		return "", app.Unknown(err, "put the go command on PATH, or use --same-binary")
	}
	if program.IsExtended() {
		return dir, nil // in the user's module
	}
	root, err := source.Find(ctx, cmp.Or(dir, a.Env(source.Env)))
	if err != nil {
		return "", app.Unknown(err, source.Hint+", or use --same-binary")
	}
	return root, nil
}

func mainPackage() string {
	if program.IsExtended() {
		return cmp.Or(program.Path(), ".")
	}
	return "tornpage/cmd/tornpage"
}

// errNotRun is why a variant could not be tried, which is no difference.
var errNotRun = errors.New("not run")

// build builds the tool into dir and gives the program.
func (v *variant) build(ctx context.Context, src, dir string) (string, error) {
	name := strings.Map(func(r rune) rune {
		if r == ' ' || r == '=' || r == '/' {
			return '-'
		}
		return r
	}, v.name)
	path := filepath.Join(dir, "tornpage-"+name)
	args := append([]string{"build", "-o", path}, v.flags...)
	c := exec.CommandContext(ctx, "go", append(args, mainPackage())...)
	c.Dir, c.Env = src, append(os.Environ(), v.env...)
	if out, err := gocmd.CombinedOutput(c); err != nil {
		return "", fmt.Errorf("%w: go build: %s", errNotRun, lastLine(out, err))
	}
	return path, nil
}

// builtVariant is a variant that was built.
type builtVariant struct {
	variant
	path string
	ctx  context.Context
}

// call runs a hidden command and gives its lines as words.
func (p *builtVariant) call(args ...string) ([]string, error) {
	c := exec.CommandContext(p.ctx, p.path, args...)
	c.Env = append(os.Environ(), p.run...)
	var stderr bytes.Buffer
	c.Stderr = &stderr
	out, err := c.Output()
	var ended *exec.ExitError
	switch {
	case err == nil:
	case errors.As(err, &ended):
		return nil, fmt.Errorf("%s: %s", p.name, lastLine(stderr.Bytes(), err))
	default: // it never began: a foreign architecture, say
		return nil, fmt.Errorf("%w: %w", errNotRun, err)
	}
	text := strings.TrimSuffix(string(out), "\n")
	if text == "" {
		return nil, nil
	}
	return strings.Split(text, "\n"), nil
}

// steps gives the running hashes of seeds, by seed.
func (p *builtVariant) steps(scenario string, seed, seeds, every uint64) (map[uint64][]run.Step, error) {
	lines, err := p.call("hashes", scenario, "--seed", fmt.Sprint(seed), "--seeds", fmt.Sprint(seeds), "--every", fmt.Sprint(every))
	if err != nil {
		return nil, err
	}
	all := map[uint64][]run.Step{}
	for _, l := range lines {
		var of uint64
		var s run.Step
		if _, err := fmt.Sscanf(l, "%d %d %x", &of, &s.Event, &s.Hash); err != nil {
			return nil, fmt.Errorf("%s: line %q of the hidden command hashes: %w", p.name, l, err)
		}
		all[of] = append(all[of], s)
	}
	return all, nil
}

// side is the program with one seed, for the search of a difference.
func (p *builtVariant) side(scenario string, seed uint64) run.Side {
	return run.Side{
		Name: p.name,
		Steps: func(every uint64) ([]run.Step, error) {
			all, err := p.steps(scenario, seed, 1, every)
			return all[seed], err
		},
		Events: func(from, to uint64) ([]string, error) {
			return p.call("events", scenario, "--seed", fmt.Sprint(seed), "--from", fmt.Sprint(from), "--to", fmt.Sprint(to))
		},
	}
}

// lastLine is the last line of a failed command's output, or its error.
func lastLine(out []byte, err error) string {
	lines := strings.Split(strings.TrimSpace(string(out)), "\n")
	if last := strings.TrimSpace(lines[len(lines)-1]); last != "" {
		return last
	}
	return err.Error()
}
