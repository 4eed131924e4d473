package assertion

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

// Module is the module path of the SDK.
const Module = "github.com/antithesishq/antithesis-sdk-go"

const assertPackage = Module + "/assert"

// Catalog lists the assertions of a program that some run must reach.
type Catalog struct {
	Marks  []string // the MarkName of each Sometimes and Reachable
	Always []string // the message of each Always. AlwaysOrUnreachable need not run.
}

// Merge adds the assertions of another catalog. The result is sorted, and has no duplicates.
func (c *Catalog) Merge(other Catalog) {
	union := func(a, b []string) []string { return slices.Compact(slices.Sorted(slices.Values(slices.Concat(a, b)))) }
	c.Marks, c.Always = union(c.Marks, other.Marks), union(c.Always, other.Always)
}

// Scan finds the assertions in a program's source.
// The SDK cannot list them: without Antithesis's instrumentor, it reports only those that run.
// Assertions whose message is not a string literal are not found.
func Scan(ctx context.Context, dir, pkg string, test bool, tags []string) (all Catalog, err error) {
	list := exec.CommandContext(ctx, "go", "list", "-deps", fmt.Sprint("-test=", test), "-buildvcs=false",
		"-tags", strings.Join(tags, ","), "-json=Dir,GoFiles,Imports", pkg)
	var stderr bytes.Buffer
	list.Dir, list.Env, list.Stderr = dir, append(list.Environ(), "CGO_ENABLED=0"), &stderr
	out, err := list.Output()
	if err != nil {
		return Catalog{}, fmt.Errorf("cannot list the packages of %s: %w\n%s", pkg, err, &stderr)
	}
	for packages := json.NewDecoder(bytes.NewReader(out)); packages.More(); {
		var p struct {
			Dir              string
			GoFiles, Imports []string
		}
		if err := packages.Decode(&p); err != nil {
			return Catalog{}, err
		}
		if !slices.Contains(p.Imports, assertPackage) {
			continue
		}
		for _, name := range p.GoFiles {
			file, err := parser.ParseFile(token.NewFileSet(), filepath.Join(p.Dir, name), nil, parser.SkipObjectResolution)
			if err != nil {
				return Catalog{}, err
			}
			all.Merge(scanFile(file))
		}
	}
	return all, nil
}

func scanFile(file *ast.File) (c Catalog) {
	i := slices.IndexFunc(file.Imports, func(spec *ast.ImportSpec) bool { return spec.Path.Value == strconv.Quote(assertPackage) })
	if i < 0 {
		return c
	}
	imported := "assert"
	if alias := file.Imports[i].Name; alias != nil {
		imported = alias.Name
	}
	for node := range ast.Preorder(file) {
		call, ok := node.(*ast.CallExpr)
		if !ok || len(call.Args) < 2 {
			continue
		}
		// In every function of the SDK, the message precedes the details.
		literal, ok := call.Args[len(call.Args)-2].(*ast.BasicLit)
		if !ok {
			continue
		}

		message, _ := strconv.Unquote(literal.Value)
		switch name := calledFunction(call, imported); {
		case strings.HasPrefix(name, "Sometimes") || name == "Reachable":
			c.Marks = append(c.Marks, MarkName(message))
		case strings.HasPrefix(name, "Always") && name != "AlwaysOrUnreachable":
			c.Always = append(c.Always, message)
		}
	}
	return c
}

// calledFunction returns the name of the function of an imported package that a call calls, or "".
func calledFunction(call *ast.CallExpr, imported string) string {
	function, ok := call.Fun.(*ast.SelectorExpr)
	if !ok {
		return ""
	}
	if pkg, ok := function.X.(*ast.Ident); !ok || pkg.Name != imported {
		return ""
	}
	return function.Sel.Name
}
