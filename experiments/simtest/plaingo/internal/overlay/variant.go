//go:build linux && (amd64 || arm64)

package overlay

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"

	"tornpage/experiments/simtest/plaingo/internal/instrument"
	"tornpage/internal/outfile"
)

// Variant is a way to build the user's own packages. The ordinary build has none, and stays the same to the
// byte: pauses of goroutines depend on the addresses of code, and saved plans must keep their schedules.
type Variant struct {
	CoverMode string // as for go build -covermode; "": no coverage
	Preempt   bool   // with the points of instrument.Source
	Delay     bool   // with those of instrument.DelaySource
}

// ErrNoOwnPackages says that a Variant would not differ, because all of a program comes from the module cache.
var ErrNoOwnPackages = errors.New("the program has no packages outside the module cache")

// ownPackage is the part of the output of "go list" that a Variant needs.
type ownPackage struct {
	ImportPath, Dir string
	Standard        bool
	GoFiles         []string
}

// simulatorModule is the import path of this module, followed by a slash.
var simulatorModule, _, _ = strings.Cut(reflect.TypeFor[Variant]().PkgPath(), "experiments/simtest/")

// ownPackages lists the packages of a program whose source the user edits. Those of the simulator count only as the target itself.
func (t *Toolchain) ownPackages(ctx context.Context, target Target) (own []ownPackage, err error) {
	text, err := output(t.command(ctx, target, "list", "-deps", fmt.Sprint("-test=", target.Test), "-json=ImportPath,Dir,Standard,GoFiles"))
	if err != nil {
		return nil, err
	}

	for decoder := json.NewDecoder(bytes.NewReader(text)); decoder.More(); {
		var p ownPackage
		if err := decoder.Decode(&p); err != nil {
			return nil, err
		}
		p.ImportPath, _, _ = strings.Cut(p.ImportPath, " ") // a test's copy of a package
		isDependency := p.Standard || t.inModuleCache(p.Dir) || strings.Contains(p.Dir, "/vendor/")
		isSimulator := strings.HasPrefix(p.ImportPath, simulatorModule) && !isWithin(p.Dir, filepath.Join(target.Dir, target.Package))
		if !isDependency && !isSimulator && !strings.HasSuffix(p.ImportPath, ".test") {
			own = append(own, p)
		}
	}
	if len(own) == 0 {
		return nil, ErrNoOwnPackages
	}
	return own, nil
}

// isWithin reports whether dir is root, or a folder below it that is not internal to the simulator.
func isWithin(dir, root string) bool {
	rest, ok := strings.CutPrefix(dir+"/", root+"/")
	return ok && !strings.HasPrefix(rest, "internal/")
}

// variantFlags returns the flags of "go build" for a variant of the program in file.
func (t *Toolchain) variantFlags(ctx context.Context, target Target, file string) ([]string, error) {
	own, err := t.ownPackages(ctx, target)
	if err != nil {
		return nil, err
	}
	if target.Variant.Preempt || target.Variant.Delay {
		edit := instrument.Source
		if target.Variant.Delay {
			edit = func(name string, source []byte) ([]byte, error) { return instrument.DelaySource(name, source, true) }
		}
		overlayFile, err := t.writePreemptOverlay(own, file+".src", edit)
		return []string{"-overlay", overlayFile}, err
	}

	var paths []string
	for _, p := range own {
		paths = append(paths, strings.TrimSuffix(p.ImportPath, "_test"))
	}
	slices.Sort(paths)
	return []string{"-covermode", target.Variant.CoverMode, "-coverpkg", strings.Join(slices.Compact(paths), ",")}, nil
}

// writePreemptOverlay writes instrumented copies of the packages to a folder, and returns an overlay that has them too.
func (t *Toolchain) writePreemptOverlay(own []ownPackage, dir string, edit func(name string, source []byte) ([]byte, error)) (string, error) {
	var overlay struct{ Replace map[string]string }
	text, err := os.ReadFile(t.overlayFile())
	if err == nil {
		err = errors.Join(json.Unmarshal(text, &overlay), os.MkdirAll(dir, 0o755))
	}
	if err != nil {
		return "", err
	}

	for _, p := range own {
		for _, name := range p.GoFiles {
			original := filepath.Join(p.Dir, name)
			source, err := os.ReadFile(original)
			if err == nil {
				source, err = edit(original, source)
			}
			if err == nil && source != nil {
				overlay.Replace[original] = filepath.Join(dir, digest(original)+".go")
				err = os.WriteFile(overlay.Replace[original], source, 0o644)
			}
			if err != nil {
				return "", err
			}
		}
	}

	file := filepath.Join(dir, "overlay.json")
	if text, err = json.Marshal(overlay); err != nil {
		return "", err
	}
	return file, outfile.WriteBytes(file, text)
}
