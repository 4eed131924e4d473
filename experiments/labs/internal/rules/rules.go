// Package rules checks that a lab solution reaches the world only through its
// host.Machine. Code that passes cannot exit the process, open files, read the
// clock or keep data across a simulated crash.
//
// Unlike tornvet, which catches accidents in trusted code, it works from a list of
// what is allowed and has no directive that excuses a line.
package rules

import (
	"context"
	"fmt"
	"go/ast"
	"go/importer"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"maps"
	"os"
	"os/exec"
	"path"
	"slices"
	"strconv"
	"strings"

	"tornpage/internal/gocmd"
)

// logPackage would solve two labs, so only provided files may import it.
const logPackage = "tornpage/experiments/labs/recordlog"

// pageCheckerType could make a torn page look whole, so only provided files may use it.
const pageCheckerType = "tornpage/experiments/labs/kit.PageChecker"

// allowed maps each importable package to its usable functions; nil means all.
var allowed = map[string][]string{
	"bytes": nil, "cmp": nil, "container/heap": nil, "container/list": nil, "encoding/binary": nil, "errors": nil,
	"hash/fnv": nil, "math": nil, "math/bits": nil, "slices": nil, "sort": nil, "strconv": nil, "strings": nil,
	"tornpage/engine/host": nil, "tornpage/experiments/labs/kit": nil, logPackage: nil,

	"fmt":        {"Errorf", "Sprint", "Sprintf", "Sprintln", "Appendf", "Fprintf", "Print", "Printf", "Println"},
	"hash/crc32": {"ChecksumIEEE", "NewIEEE"}, // tables are shared and writable
	"io":         {"ReadAll", "ReadFull", "NewSectionReader", "NewOffsetWriter"},
	"maps":       {"Clone", "Copy", "Equal", "Keys", "Values"},
	"time":       {},
}

// Checker type-checks solutions and applies the rules.
type Checker struct {
	fset     *token.FileSet
	importer types.Importer
}

// NewChecker loads the allowed packages as the module in dir resolves them. withLog
// includes package recordlog, which a student's module has only if the lab needs it.
func NewChecker(ctx context.Context, dir string, withLog bool) (*Checker, error) {
	args := append([]string{"list", "-export", "-f", "{{.ImportPath}} {{.Export}}"}, slices.Sorted(maps.Keys(allowed))...)
	args = slices.DeleteFunc(args, func(arg string) bool { return arg == logPackage && !withLog })
	var out, stderr strings.Builder
	cmd := exec.CommandContext(ctx, "go", args...)
	cmd.Dir, cmd.Stdout, cmd.Stderr = dir, &out, &stderr
	cmd.Env = append(cmd.Environ(), "GOWORK=off")
	if err := gocmd.Run(cmd); err != nil {
		return nil, fmt.Errorf("go list: %w\n%s", err, &stderr)
	}
	exports := map[string]string{}
	for line := range strings.Lines(out.String()) {
		name, file, _ := strings.Cut(strings.TrimSpace(line), " ")
		exports[name] = file
	}
	fset := token.NewFileSet()
	lookup := func(name string) (io.ReadCloser, error) { return os.Open(exports[name]) }
	return &Checker{fset, importer.ForCompiler(fset, "gc", lookup)}, nil
}

// Check returns the compile errors and rule violations of a package, each with its
// position. provided lists the paths of the files that the course supplies.
func (c *Checker) Check(sources Sources, provided []string) []string {
	p := &pass{fset: c.fset, info: &types.Info{Uses: map[*ast.Ident]types.Object{}, Types: map[ast.Expr]types.TypeAndValue{}}}
	var files []*ast.File
	isProvided := map[*ast.File]bool{}
	for _, name := range slices.Sorted(maps.Keys(sources)) {
		file, err := parser.ParseFile(c.fset, name, sources[name], parser.SkipObjectResolution)
		if err != nil {
			return []string{err.Error()}
		}
		files = append(files, file)
		trusted := slices.ContainsFunc(provided, func(file string) bool { return path.Base(file) == name })
		isProvided[file] = trusted
		for _, spec := range file.Imports {
			imported, _ := strconv.Unquote(spec.Path.Value)
			if _, ok := allowed[imported]; !ok || imported == logPackage && !trusted {
				p.report(spec, "import %q is not allowed in a lab; see GUIDE.md", imported)
			}
		}
	}
	if p.problems == nil {
		config := types.Config{Importer: c.importer, Error: func(err error) { p.problems = append(p.problems, err.Error()) }}
		if _, err := config.Check("lab", c.fset, files, p.info); err == nil {
			for _, file := range files {
				p.inProvided = isProvided[file]
				ast.PreorderStack(file, nil, p.visit)
			}
		}
	}
	return p.problems[:min(len(p.problems), 20)]
}

type pass struct {
	fset       *token.FileSet
	info       *types.Info
	problems   []string
	inProvided bool // the file being visited is one that the course supplies
}

func (p *pass) report(n ast.Node, format string, args ...any) {
	p.problems = append(p.problems, fmt.Sprintf("%v: %s", p.fset.Position(n.Pos()), fmt.Sprintf(format, args...)))
}

const (
	mapOrder    = "map order differs between runs; use slices.Sorted(maps.Keys(m))"
	sharedState = "package variable %s would survive a simulated crash; use a struct field or a constant"
)

func (p *pass) visit(n ast.Node, parents []ast.Node) bool {
	switch n := n.(type) {
	case *ast.GoStmt, *ast.SelectStmt, *ast.ChanType:
		p.report(n, "goroutines and channels bypass the simulator; use Machine.Go and Machine.NewCond")
	case *ast.ValueSpec:
		if len(parents) == 2 && parents[1].(*ast.GenDecl).Tok == token.VAR {
			p.checkDeclaration(n)
		}
	case *ast.RangeStmt:
		if mayBeMap(p.info.TypeOf(n.X)) {
			p.report(n, mapOrder)
		}
		p.checkWrites(n.Key, n.Value)
	case *ast.AssignStmt:
		p.checkWrites(n.Lhs...)
	case *ast.UnaryExpr:
		if n.Op == token.AND {
			p.checkWrites(n.X)
		}
	case *ast.Ident:
		p.checkUse(n, parents)
	}
	return true
}

// mayBeMap reports whether t is a map, or a type parameter that admits one.
func mayBeMap(t types.Type) bool {
	switch t := t.Underlying().(type) {
	case *types.Map:
		return true
	case *types.Interface:
		return slices.ContainsFunc(slices.Collect(t.EmbeddedTypes()), mayBeMap)
	case *types.Union:
		return slices.ContainsFunc(slices.Collect(t.Terms()), func(term *types.Term) bool { return mayBeMap(term.Type()) })
	}
	return false
}

// checkDeclaration allows only package variables that cannot hold data: blank
// ones, error sentinels and empty structs such as binary.LittleEndian.
func (p *pass) checkDeclaration(spec *ast.ValueSpec) {
	for i, name := range spec.Names {
		stateless := i < len(spec.Values) && (p.calls(spec.Values[i], "errors.New") || isEmptyStruct(p.info.TypeOf(spec.Values[i])))
		if name.Name != "_" && !stateless {
			p.report(name, sharedState, name.Name)
		}
	}
}

func (p *pass) checkWrites(targets ...ast.Expr) {
	for _, target := range targets {
		if obj := p.object(target); isPackageLevel(obj) {
			p.report(target, sharedState, obj.Name())
		}
	}
}

func (p *pass) checkUse(id *ast.Ident, parents []ast.Node) {
	obj := p.info.Uses[id]
	if obj == types.Universe.Lookup("recover") {
		p.report(id, "recover would intercept a simulated crash; return an error instead of panicking")
	}
	if obj != nil && !p.inProvided && obj.Type().String() == pageCheckerType {
		p.report(id, "%s belongs to the tests, and is not allowed outside provided files", id.Name)
	}
	if !isPackageLevel(obj) || obj.Pkg().Path() == "lab" {
		return
	}
	name := obj.Pkg().Name() + "." + obj.Name()
	switch obj.(type) {
	case *types.Var:
		if obj.Type().String() != "error" && !isEmptyStruct(obj.Type()) {
			p.report(id, sharedState, name)
		}
	case *types.Func:
		if only := allowed[obj.Pkg().Path()]; only != nil && !slices.Contains(only, obj.Name()) {
			p.report(id, "%s is not allowed in a lab; see GUIDE.md", name)
		}
		// The innermost parents must be the selector, its call and the call of Sorted.
		if n := len(parents); (name == "maps.Keys" || name == "maps.Values") && !(p.calls(parents[n-2], name) && p.calls(parents[n-3], "slices.Sorted")) {
			p.report(id, mapOrder)
		}
	}
}

// object returns what a plain or qualified name refers to, or nil.
func (p *pass) object(e ast.Expr) types.Object {
	switch e := ast.Unparen(e).(type) {
	case *ast.Ident:
		return p.info.Uses[e]
	case *ast.SelectorExpr:
		return p.info.Uses[e.Sel]
	}
	return nil
}

func (p *pass) calls(n ast.Node, function string) bool {
	call, ok := n.(*ast.CallExpr)
	if !ok {
		return false
	}
	f, ok := p.object(call.Fun).(*types.Func)
	return ok && f.FullName() == function
}

func isPackageLevel(obj types.Object) bool {
	return obj != nil && obj.Pkg() != nil && obj.Parent() == obj.Pkg().Scope()
}

func isEmptyStruct(t types.Type) bool {
	s, ok := t.Underlying().(*types.Struct)
	return ok && s.NumFields() == 0
}
