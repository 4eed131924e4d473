package zoo

import (
	"fmt"
	"go/ast"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
)

// ProbePackage is the import path of the package that AddProbes puts into an
// overlay. Its function Take returns the probes reached since the last call.
const ProbePackage = "tornpage/engine/planted/probe"

// leastStatements is the size from which a function counts as running its file.
// Smaller ones are mostly accessors, which a probe would keep from being inlined.
const leastStatements = 3

// AddProbes makes the packages that the bugs edit record which of their code
// runs. A probe is named after a file, if it is in any sizeable function of that
// file, or after a bug, if it is in a function that the bug edits. Each edited
// branch has one more; see Bug.RanEdit. Probes change neither behaviour nor line numbers.
func AddProbes(root string, overlay map[string]string, bugs []Bug) error {
	edited, err := editedFunctions(root, bugs)
	if err != nil {
		return err
	}
	if err := addSiblings(root, overlay, bugs); err != nil {
		return err
	}
	var names []string
	branches := map[editedBody][]change{}
	for i, b := range bugs {
		names = append(names, branchProbe(b.Name))
		if err := addBranchProbes(root, b, i, branches); err != nil {
			return err
		}
	}
	probe := func(name string) string {
		if !slices.Contains(names, name) {
			names = append(names, name)
		}
		return fmt.Sprintf("zooProbe.Reached[%d] = true;", slices.Index(names, name))
	}
	for _, file := range slices.Sorted(maps.Keys(overlay)) {
		r, err := newRewriter(file, overlay[file])
		if err != nil {
			return err
		}
		var changes []change
		for _, f := range r.functions() {
			text, at := "", r.at(f.Body.Lbrace)+1
			if len(f.Body.List) >= leastStatements {
				text = probe(file)
			}
			for _, bug := range edited[r.qualified(f)] {
				text += probe(bug)
			}
			if text != "" {
				changes = append(changes, change{at, at, text})
			}
			for _, c := range branches[editedBody{file, r.text(f.Body)}] {
				changes = append(changes, change{at - 1 + c.from, at - 1 + c.to, c.text})
			}
		}
		if at := r.at(r.file.Name.End()); changes != nil {
			changes = append(changes, change{at, at, fmt.Sprintf("; import zooProbe %q", ProbePackage)})
			overlay[file] = apply(r.src, 0, len(r.src), changes)
		}
	}
	overlay[strings.TrimPrefix(ProbePackage, "tornpage/")+"/probe.go"] = fmt.Sprintf(probeSource, len(names), names)
	return nil
}

const probeSource = `package probe

var Reached [%d]bool

func Set(i int) bool { Reached[i] = true; return true }

func SetUnless(i int, constant, value bool) bool {
	if value != constant {
		Reached[i] = true
	}
	return value
}

func Take() (reached []string) {
	for i, name := range %#v {
		if Reached[:][i] {
			reached = append(reached, name)
		}
	}
	clear(Reached[:])
	return reached
}
`

// editedFunctions maps the qualified name of a function to the bugs that edit it.
func editedFunctions(root string, bugs []Bug) (map[string][]string, error) {
	edited := map[string][]string{}
	for _, b := range bugs {
		_, original, err := Sources(root, b)
		if err != nil {
			return nil, err
		}
		for _, e := range b.Edits {
			r, err := newRewriter(e.File, original[e.File])
			if err != nil {
				return nil, err
			}
			from := strings.Index(r.src, e.Old)
			for _, f := range r.functions() {
				if from < r.at(f.End()) && r.at(f.Pos()) < from+len(e.Old) {
					edited[r.qualified(f)] = append(edited[r.qualified(f)], b.Name)
				}
			}
		}
	}
	return edited, nil
}

// addSiblings adds the other files of the edited packages to an overlay.
func addSiblings(root string, overlay map[string]string, bugs []Bug) error {
	for _, b := range bugs {
		for _, e := range b.Edits {
			entries, err := os.ReadDir(filepath.Join(root, path.Dir(e.File)))
			if err != nil {
				return err
			}
			for _, entry := range entries {
				file := path.Join(path.Dir(e.File), entry.Name())
				if overlay[file] != "" || !isEngine(file) || strings.HasSuffix(file, "_test.go") {
					continue
				}
				src, err := os.ReadFile(filepath.Join(root, file))
				if err != nil {
					return err
				}
				overlay[file] = string(src)
			}
		}
	}
	return nil
}

func (r *rewriter) functions() (all []*ast.FuncDecl) {
	for _, d := range r.file.Decls {
		if f, ok := d.(*ast.FuncDecl); ok && f.Body != nil {
			all = append(all, f)
		}
	}
	return all
}

// qualified names a function by file, receiver and name.
func (r *rewriter) qualified(f *ast.FuncDecl) string {
	if f.Recv == nil {
		return r.name + " " + f.Name.Name
	}
	return r.name + " " + r.text(f.Recv.List[0].Type) + "." + f.Name.Name
}

// Reach is how close a run came to the code that a bug edits.
type Reach int

// The values of Reach, the farthest first.
const (
	ReachedNothing Reach = iota
	ReachedPackage
	ReachedFile
	ReachedFunction
)

// Reach interprets the probes that a run reached.
func (b Bug) Reach(probes []string) (reach Reach) {
	for _, p := range probes {
		for _, e := range b.Edits {
			switch {
			case p == b.Name:
				return ReachedFunction
			case p == e.File:
				reach = ReachedFile
			case path.Dir(p) == path.Dir(e.File):
				reach = max(reach, ReachedPackage)
			}
		}
	}
	return reach
}
