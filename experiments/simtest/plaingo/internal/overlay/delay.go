//go:build linux && (amd64 || arm64)

package overlay

import (
	"context"
	"fmt"
	"go/version"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"tornpage/experiments/simtest/plaingo/internal/instrument"
	"tornpage/internal/suggest"
)

// systemCallModule gets no delays, for the same reason as package syscall: its callers
// hold pointers in integers, and some run where a goroutine must not block.
const systemCallModule = "golang.org/x/sys"

// matches reports whether a pattern of Variant.DelayPackages selects the package. A module's path
// selects all of its packages, but not those of nested modules. A path that ends in "/..." selects both.
func (p Package) matches(pattern string) bool {
	if root, ok := strings.CutSuffix(pattern, "/..."); ok {
		return strings.HasPrefix(p.ImportPath+"/", root+"/")
	}
	return pattern == p.ImportPath || !p.Standard && pattern == p.Module.Path
}

// canDelay reports whether the package may get delay points.
func (p Package) canDelay() bool {
	isSimulator := p.Module.Path+"/" == simulatorModule && !p.inTarget
	return !p.Standard && !isSimulator && p.Module.Path != systemCallModule
}

// CheckDelayPattern returns an error unless a pattern adds delays to one of the packages.
func (t *Toolchain) CheckDelayPattern(pattern string, packages []Package) error {
	var modules []string
	isExcluded := false
	for _, p := range packages {
		switch {
		case !p.canDelay():
			isExcluded = isExcluded || p.matches(pattern)
		case p.matches(pattern):
			return nil
		default:
			modules = append(modules, p.Module.Path)
		}
	}

	root := strings.TrimSuffix(pattern, "/...")
	_, err := os.Stat(filepath.Join(t.root, "src", root))
	isStandard := root == "std" || err == nil && filepath.IsLocal(root) && !strings.HasPrefix(root, ".")
	if isStandard || isExcluded {
		return fmt.Errorf("%q cannot be delayed: the standard library, %s and tornpage never are. Name the packages that call it instead",
			pattern, systemCallModule)
	}

	slices.Sort(modules)
	return fmt.Errorf("%q matches no package that a server imports%s\n"+
		"Use an import path, a module path, or a path followed by /... as \"go list -deps\" prints it for a server's package",
		pattern, suggest.DidYouMean(root, slices.Compact(modules)))
}

// delayedPackages selects the user's own packages, those in the module of the main package, and those that the variant names.
func delayedPackages(all []Package, v Variant) (delayed []Package) {
	main, patterns := mainPackage(all), strings.Fields(v.DelayPackages)
	for _, p := range all {
		if v.DelayImports && p.canDelay() && slices.Contains(slices.Concat(main.TestImports, main.XTestImports), p.ImportPath) {
			patterns = append(patterns, p.Module.Path)
		}
	}

	for _, p := range all {
		if p.canDelay() && (!p.isDependency || p.Module.Path == main.Module.Path || slices.ContainsFunc(patterns, p.matches)) {
			delayed = append(delayed, p)
		}
	}
	return delayed
}

// mainPackage returns the package that was listed, as opposed to its dependencies.
func mainPackage(all []Package) Package {
	return all[slices.IndexFunc(all, func(p Package) bool { return !p.DepOnly })]
}

// placePrefix returns what stands before a file's name in the places of a package: nothing for
// package main, and otherwise its name. If another package has that name and
// one of its files too, it is as much of the import path as tells them apart.
func placePrefix(p Package, all []Package) string {
	rivals := slices.DeleteFunc(slices.Clone(all), func(other Package) bool {
		sharesFile := slices.ContainsFunc(other.GoFiles, func(name string) bool { return slices.Contains(p.GoFiles, name) })
		return other.ImportPath == p.ImportPath || other.Name != p.Name || !sharesFile
	})
	if len(rivals) == 0 {
		return strings.TrimPrefix(p.Name+"/", "main/")
	}

	folders := strings.Split(p.ImportPath, "/")
	for i := len(folders) - 2; i > 0; i-- {
		suffix := strings.Join(folders[i:], "/")
		if !slices.ContainsFunc(rivals, func(other Package) bool { return strings.HasSuffix("/"+other.ImportPath, "/"+suffix) }) {
			return suffix + "/"
		}
	}
	return p.ImportPath + "/"
}

// delayFlags writes instrumented copies of source files to dir, and returns the flags of "go build" that use them.
// If the go command would run inside the module cache, it moves the target to a copy of that module.
func (t *Toolchain) delayFlags(ctx context.Context, target *Target, dir string) ([]string, error) {
	all, err := t.Packages(ctx, *target)
	if err != nil {
		return nil, err
	}
	delayed := delayedPackages(all, target.Variant)
	if len(delayed) == 0 {
		return nil, ErrNoOwnPackages
	}

	overlay, err := t.newSourceOverlay(dir)
	if err != nil {
		return nil, err
	}
	if err := t.useModuleCopies(ctx, target, delayed, overlay); err != nil {
		return nil, err
	}

	for _, p := range delayed {
		hasGenerics := version.Compare("go"+p.Module.GoVersion, "go1.18") >= 0
		prefix := placePrefix(p, delayed)
		addPoints := func(file string, source []byte) ([]byte, error) {
			return instrument.DelaySource(prefix, file, source, hasGenerics)
		}
		for _, name := range p.GoFiles {
			if p.isDependency && strings.Contains(name, ".pb.") { // generated for protocol buffers: much code, and no shared state
				continue
			}
			if err := overlay.edit(filepath.Join(t.outsideModuleCache(p.Dir), name), addPoints); err != nil {
				return nil, err
			}
		}
	}

	file, err := overlay.write()
	return []string{"-overlay", file}, err
}

// Statements describes the delay points of a program. It leaves out what it cannot read, because the build reports that.
func (t *Toolchain) Statements(ctx context.Context, target Target) (all []instrument.Statement) {
	packages, err := t.Packages(ctx, target)
	if err != nil {
		return nil
	}

	delayed := delayedPackages(packages, target.Variant)
	for _, p := range delayed {
		for _, name := range p.GoFiles {
			source, _ := os.ReadFile(filepath.Join(p.Dir, name))
			all = append(all, instrument.Statements(placePrefix(p, delayed), name, source)...)
		}
	}
	return all
}
