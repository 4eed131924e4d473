//go:build linux && (amd64 || arm64)

package overlay

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// module is a module as "go list" describes it. If it is replaced, Dir and GoMod are those of the replacement.
type module struct {
	Path, Version string
	Main          bool   // the go command runs in it, or in its workspace
	Dir, GoMod    string // empty if it is vendored
	GoVersion     string
}

// useModuleCopies makes a build take the packages that are in the module cache from copies of their
// modules, because an overlay may not replace files there. The replace directives exist only in the overlay.
func (t *Toolchain) useModuleCopies(ctx context.Context, target *Target, packages []Package, overlay *sourceOverlay) error {
	var replaced []module
	for _, p := range packages {
		if !t.inModuleCache(p.Dir) || slices.Contains(replaced, p.Module) {
			continue
		}
		if err := t.copyModule(p.Module); err != nil {
			return err
		}

		if p.Module.Main {
			target.Dir = t.outsideModuleCache(target.Dir)
		} else {
			replaced = append(replaced, p.Module)
		}
	}
	if len(replaced) == 0 {
		return nil
	}

	tool, file, err := t.findModuleFile(ctx, target.Dir)
	if err != nil {
		return err
	}

	// A directive with a version overrides the user's own without one, and conflicts with one that has it.
	// The new directives are text, because "go work edit -replace" takes the @ in a folder's name for a version.
	args := []string{tool, "edit", "-print"}
	var directives []byte
	for _, m := range replaced {
		args = append(args, "-dropreplace="+m.Path+"@"+m.Version)
		directives = fmt.Appendf(directives, "replace %s %s => %q\n", m.Path, m.Version, t.outsideModuleCache(m.Dir))
	}
	text, err := output(t.goCommand(ctx, target.Dir, append(args, file)...))
	if err != nil {
		return err
	}
	return overlay.replace(file, append(text, directives...))
}

// findModuleFile returns the file whose replace directives apply in dir, and the go subcommand that edits it.
// That is go.work, go.mod, or the file that -modfile names in GOFLAGS.
func (t *Toolchain) findModuleFile(ctx context.Context, dir string) (tool, file string, err error) {
	text, err := output(t.goCommand(ctx, dir, "env", "GOWORK"))
	if file = strings.TrimSpace(string(text)); err != nil || file != "" && file != "off" {
		return "work", file, err
	}

	text, err = output(t.goCommand(ctx, dir, "list", "-m", "-f", "{{.GoMod}}"))
	if file = strings.TrimSpace(string(text)); !filepath.IsAbs(file) {
		file = filepath.Join(dir, file)
	}
	return "mod", file, err
}

// outsideModuleCache returns the place of a folder in the copy of its module, or the folder itself if it needs no copy.
// The path still ends in the module's name and version, for the readers of stack traces.
func (t *Toolchain) outsideModuleCache(dir string) string {
	if !t.inModuleCache(dir) {
		return dir
	}
	return filepath.Join(t.Cache, "modules-"+digest(t.modCache), strings.TrimPrefix(dir, t.modCache))
}

// copyModule copies a module from the module cache, unless that was done before. The copy never changes,
// and appears at once, so all programs and test processes share it.
func (t *Toolchain) copyModule(m module) error {
	dir := t.outsideModuleCache(m.Dir)
	if _, err := os.Stat(dir); err == nil {
		return nil
	}
	if err := os.MkdirAll(filepath.Dir(dir), 0o755); err != nil {
		return err
	}
	partial, err := os.MkdirTemp(filepath.Dir(dir), "partial-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(partial)

	if err := os.CopyFS(partial, os.DirFS(m.Dir)); err != nil {
		return err
	}

	// A replacement needs a go.mod. For a module without one, the go command has generated it elsewhere.
	goMod, err := os.ReadFile(m.GoMod)
	if err == nil {
		err = os.WriteFile(filepath.Join(partial, "go.mod"), goMod, 0o644)
	}
	if err != nil {
		return err
	}

	if err := os.Rename(partial, dir); !errors.Is(err, fs.ErrExist) { // another process may have been faster
		return err
	}
	return nil
}
