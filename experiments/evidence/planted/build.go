package planted

import (
	"context"
	"os"
	"path/filepath"

	"tornpage/faults/zoo"
)

// Build builds the one program that has all the bugs of the checkout at root.
// Which of them is on is decided when it starts.
func Build(ctx context.Context, root, program string, bugs []zoo.Bug) error {
	return buildBugs(ctx, root, program, "cmd/tornpage", bugs)
}

// BuildServer is like Build, but faster: its program has no command but Serve.
func BuildServer(ctx context.Context, root, program string, bugs []zoo.Bug) error {
	return buildBugs(ctx, root, program, serverDir, bugs)
}

func buildBugs(ctx context.Context, root, program, main string, bugs []zoo.Bug) error {
	overlay, err := zoo.Overlay(root, bugs)
	if err == nil {
		err = addProbes(root, overlay, bugs)
	}
	if err != nil {
		return err
	}
	return build(ctx, root, program, main, overlay)
}

// serverDir is the main package that only serves runs.
const serverDir = "experiments/evidence/planted/internal/server"

// addProbes instruments the edited packages and lets Serve read the probes.
func addProbes(root string, overlay map[string]string, bugs []zoo.Bug) error {
	err := zoo.AddProbes(root, overlay, bugs)
	overlay["experiments/evidence/planted/overlay_probes.go"] = "package planted\nimport `" + zoo.ProbePackage + "`\nfunc init() { takeProbes = probe.Take }\n"
	return err
}

// BuildEdit builds a program with one bug, whose edits may be anywhere in a
// file, and one without it. The checkout may have the bug already.
func BuildEdit(ctx context.Context, root, dir string, b zoo.Bug) (with, without Program, err error) {
	edited, original, err := zoo.Sources(root, b)
	if err != nil {
		return with, without, err
	}
	if err = addProbes(root, edited, []zoo.Bug{b}); err != nil {
		return with, without, err
	}
	for name := range original { // so that the compiler names the file
		edited[name] = "//line " + name + ":1\n" + edited[name]
	}
	with.Path, without.Path = filepath.Join(dir, "edited"), filepath.Join(dir, "plain")
	if err = build(ctx, root, with.Path, serverDir, edited); err == nil {
		err = build(ctx, root, without.Path, serverDir, original)
	}
	return with, without, err
}

func build(ctx context.Context, root, program, main string, overlay map[string]string) error {
	dir, err := os.MkdirTemp("", "tornpage-overlay")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	if program, err = filepath.Abs(program); err != nil {
		return err
	}
	args := []string{"-o", program}
	if main == serverDir {
		args = append(args, "-ldflags=-s -w") // nobody debugs it
	}
	return zoo.Go(ctx, root, dir, overlay, "build", append(args, "./"+main)...)
}
