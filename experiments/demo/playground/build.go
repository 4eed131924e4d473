package playground

import (
	"bytes"
	"compress/gzip"
	"context"
	"encoding/base64"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"tornpage/experiments"
	"tornpage/experiments/demo"
	"tornpage/experiments/demo/playground/internal/tradeoff"
	"tornpage/internal/gocmd"
)

// simulators are the WebAssembly builds. The SQL parser is large, so the viewer
// downloads the second build only for a scenario that the first one lacks.
var simulators = [...]struct{ name, tags string }{{"tornpage-core", ""}, {"tornpage-sql", "tornpage_sql"}}

// manuals are the pages of docs that the plan's editor links to.
var manuals = []string{"plans", "settings", "glossary"}

// BuildSteps is how many times Build reports progress.
const BuildSteps = 1 + len(simulators)

// Build runs the demos and compiles the simulator in a checkout, with the go command on PATH.
func Build(ctx context.Context, checkout string, progress func()) (Site, error) {
	site := Site{}
	if err := site.addIndex(ctx, checkout); err != nil {
		return nil, err
	}
	for _, name := range manuals {
		text, err := os.ReadFile(filepath.Join(checkout, "docs", name+".md"))
		if err != nil {
			return nil, err
		}
		site[name+".txt"] = text // a browser would download Markdown instead of showing it
	}
	progress()
	for _, s := range simulators {
		if err := site.addSimulator(ctx, checkout, s.name, s.tags); err != nil {
			return nil, err
		}
		progress()
	}
	return site, nil
}

func (s Site) addIndex(ctx context.Context, checkout string) error {
	goroot, err := runGo(ctx, checkout, "env", "GOROOT")
	if err != nil {
		return err
	}
	// The support script must come from the toolchain that compiles the simulator.
	support, err := os.ReadFile(filepath.Join(goroot, "lib", "wasm", "wasm_exec.js"))
	if err != nil {
		return err
	}
	data := pageData{Worker: string(support) + readAssets("worker.js"), Quorums: describeQuorums()}
	if data.Tradeoff, err = tradeoff.NewPage(); err != nil {
		return err
	}
	if data.Incidents, err = readIncidents(checkout); err != nil {
		return err
	}
	if data.Course, err = runCourse(); err != nil {
		return err
	}
	for _, sc := range experiments.Scenarios() {
		data.Scenarios = append(data.Scenarios, sc.Name)
	}
	for _, d := range demo.All() {
		if err := ctx.Err(); err != nil {
			return err
		}
		if d.Lab != "" { // the browser could not simulate it
			continue
		}
		lesson, err := d.Run(nil)
		if err != nil {
			return err
		}
		data.Lessons = append(data.Lessons, lesson)
	}
	var page bytes.Buffer
	err = writePage(&page, data)
	s[indexFile] = page.Bytes()
	return err
}

func (s Site) addSimulator(ctx context.Context, checkout, name, tags string) error {
	dir, err := os.MkdirTemp("", "tornpage-play")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	file := filepath.Join(dir, name)

	// Without inlining outside the engine and the simulator, the download is about 400 kB smaller.
	if _, err := runGo(ctx, checkout, "build", "-trimpath", "-buildvcs=false", "-ldflags=-s -w", "-tags="+tags, "-o", file,
		"-gcflags=tornpage/experiments/...=-l", "-gcflags=tornpage/faults/...=-l", "./experiments/demo/playground/internal/wasm"); err != nil {
		return err
	}
	wasm, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	// The viewer decompresses, because many static hosts do not compress WebAssembly.
	var compressed bytes.Buffer
	w, _ := gzip.NewWriterLevel(&compressed, gzip.BestCompression) // it fails only for an invalid level
	if _, err := w.Write(wasm); err != nil {
		return err
	}
	if err := w.Close(); err != nil {
		return err
	}
	s[name+".wasm.gz"] = compressed.Bytes()
	// A page opened from a file cannot fetch other files, but it can load scripts.
	s[name+".js"] = []byte(`document.currentScript.base64 = "` + base64.StdEncoding.EncodeToString(compressed.Bytes()) + "\";\n")
	return nil
}

func runGo(ctx context.Context, checkout string, args ...string) (string, error) {
	var out, stderr strings.Builder
	c := exec.CommandContext(ctx, "go", args...)
	c.Dir, c.Stdout, c.Stderr = checkout, &out, &stderr
	c.Env = append(c.Environ(), "GOOS=js", "GOARCH=wasm")
	if err := gocmd.Run(c); err != nil {
		return "", fmt.Errorf("go %s: %w\n%s", args[0], err, &stderr)
	}
	return strings.TrimSpace(out.String()), nil
}
