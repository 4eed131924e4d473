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

	"tornpage/internal/outfile"
)

// Variant is a way to build the user's own packages. The ordinary build has none, because pauses of
// goroutines depend on the addresses of code, and a plan must replay alike with and without coverage.
type Variant struct {
	CoverMode    string // as for go build -covermode; "": no coverage
	Delay        bool   // with the points of instrument.DelaySource, also in the whole module of the main package
	DelayImports bool   // Delay also applies to the modules that the target's test files import

	// DelayPackages are the patterns of further packages for Delay. Spaces separate them, so that a Variant is comparable.
	DelayPackages string
}

// ErrNoOwnPackages says that a Variant would not differ, because it applies to none of a program's packages.
var ErrNoOwnPackages = errors.New("the program has no packages outside the module cache")

// Package is the part of the output of "go list" that a Variant needs.
type Package struct {
	ImportPath, Name, Dir     string
	Standard, DepOnly         bool
	GoFiles                   []string
	TestImports, XTestImports []string
	Module                    module

	isDependency bool // the user does not edit its source
	inTarget     bool // it is in or below the folder of the target
}

// simulatorModule is the import path of this module, followed by a slash.
var simulatorModule, _, _ = strings.Cut(reflect.TypeFor[Variant]().PkgPath(), "experiments/simtest/")

// Packages lists all packages of a program. The target's Dir must be absolute.
func (t *Toolchain) Packages(ctx context.Context, target Target) (all []Package, err error) {
	const fields = "-json=ImportPath,Name,Dir,Standard,DepOnly,GoFiles,TestImports,XTestImports,Module"
	text, err := output(t.command(ctx, target, "list", "-deps", fmt.Sprint("-test=", target.Test), fields))
	if err != nil {
		return nil, err
	}

	for decoder := json.NewDecoder(bytes.NewReader(text)); decoder.More(); {
		var p Package
		if err := decoder.Decode(&p); err != nil {
			return nil, err
		}
		p.ImportPath, _, _ = strings.Cut(p.ImportPath, " ") // a test's copy of a package
		p.isDependency = p.Standard || t.inModuleCache(p.Dir) || strings.Contains(p.Dir, "/vendor/")
		p.inTarget = isWithin(p.Dir, filepath.Join(target.Dir, target.Package))
		if !strings.HasSuffix(p.ImportPath, ".test") { // the generated main package of a test
			all = append(all, p)
		}
	}
	return all, nil
}

// ownPackages lists the packages of a program whose source the user edits. Those of the simulator count only as the target itself.
func (t *Toolchain) ownPackages(ctx context.Context, target Target) ([]Package, error) {
	all, err := t.Packages(ctx, target)
	if err != nil {
		return nil, err
	}

	own := slices.DeleteFunc(all, func(p Package) bool {
		isSimulator := strings.HasPrefix(p.ImportPath, simulatorModule) && !p.inTarget
		return p.isDependency || isSimulator
	})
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

// variantFlags returns the flags of "go build" for a variant of a program, and writes the files that they name to dir.
func (t *Toolchain) variantFlags(ctx context.Context, target *Target, dir string) ([]string, error) {
	if target.Variant.Delay {
		return t.delayFlags(ctx, target, dir)
	}

	own, err := t.ownPackages(ctx, *target)
	if err != nil {
		return nil, err
	}

	var paths []string
	for _, p := range own {
		paths = append(paths, strings.TrimSuffix(p.ImportPath, "_test"))
	}
	slices.Sort(paths)
	return []string{"-covermode", target.Variant.CoverMode, "-coverpkg", strings.Join(slices.Compact(paths), ",")}, nil
}

// sourceOverlay is the overlay of the standard library, extended by edited files of one program.
type sourceOverlay struct {
	Replace map[string]string
	dir     string // holds the edited files
}

func (t *Toolchain) newSourceOverlay(dir string) (*sourceOverlay, error) {
	text, err := os.ReadFile(t.overlayFile())
	if err != nil {
		return nil, err
	}
	overlay := &sourceOverlay{dir: dir}
	return overlay, errors.Join(json.Unmarshal(text, overlay), os.MkdirAll(dir, 0o755))
}

// edit replaces a file with what change makes of it, unless that is nil.
func (o *sourceOverlay) edit(file string, change func(file string, source []byte) ([]byte, error)) error {
	source, err := os.ReadFile(file)
	if err == nil {
		source, err = change(file, source)
	}
	if err != nil || source == nil {
		return err
	}
	return o.replace(file, source)
}

func (o *sourceOverlay) replace(file string, text []byte) error {
	o.Replace[file] = filepath.Join(o.dir, digest(file)+filepath.Ext(file))
	return os.WriteFile(o.Replace[file], text, 0o644)
}

// write returns the file for the flag -overlay.
func (o *sourceOverlay) write() (string, error) {
	text, err := json.Marshal(o)
	if err != nil {
		return "", err
	}
	file := filepath.Join(o.dir, "overlay.json")
	return file, outfile.WriteBytes(file, text)
}
