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

// Marks returns the names of the Sometimes and Reachable assertions in a program's source, sorted.
// The SDK cannot list them: without Antithesis's instrumentor, it reports only those that run.
// Assertions whose message is not a string literal are not found.
func Marks(ctx context.Context, dir, pkg string, test bool, tags []string) (marks []string, err error) {
	list := exec.CommandContext(ctx, "go", "list", "-deps", fmt.Sprint("-test=", test), "-buildvcs=false",
		"-tags", strings.Join(tags, ","), "-json=Dir,GoFiles,Imports", pkg)
	var stderr bytes.Buffer
	list.Dir, list.Env, list.Stderr = dir, append(list.Environ(), "CGO_ENABLED=0"), &stderr
	out, err := list.Output()
	if err != nil {
		return nil, fmt.Errorf("cannot list the packages of %s: %w\n%s", pkg, err, &stderr)
	}
	for packages := json.NewDecoder(bytes.NewReader(out)); packages.More(); {
		var p struct {
			Dir              string
			GoFiles, Imports []string
		}
		if err := packages.Decode(&p); err != nil {
			return nil, err
		}
		if !slices.Contains(p.Imports, assertPackage) {
			continue
		}
		for _, name := range p.GoFiles {
			file, err := parser.ParseFile(token.NewFileSet(), filepath.Join(p.Dir, name), nil, parser.SkipObjectResolution)
			if err != nil {
				return nil, err
			}
			marks = append(marks, marksIn(file)...)
		}
	}
	slices.Sort(marks)
	return slices.Compact(marks), nil
}

func marksIn(file *ast.File) (marks []string) {
	i := slices.IndexFunc(file.Imports, func(spec *ast.ImportSpec) bool { return spec.Path.Value == strconv.Quote(assertPackage) })
	if i < 0 {
		return nil
	}
	imported := "assert"
	if alias := file.Imports[i].Name; alias != nil {
		imported = alias.Name
	}
	for node := range ast.Preorder(file) {
		call, ok := node.(*ast.CallExpr)
		if !ok || len(call.Args) < 2 || !callsMark(call, imported) {
			continue
		}
		// In every function of the SDK, the message precedes the details.
		if literal, ok := call.Args[len(call.Args)-2].(*ast.BasicLit); ok {
			message, _ := strconv.Unquote(literal.Value)
			marks = append(marks, MarkName(message))
		}
	}
	return marks
}

func callsMark(call *ast.CallExpr, imported string) bool {
	function, ok := call.Fun.(*ast.SelectorExpr)
	if !ok {
		return false
	}
	pkg, ok := function.X.(*ast.Ident)
	return ok && pkg.Name == imported && (strings.HasPrefix(function.Sel.Name, "Sometimes") || function.Sel.Name == "Reachable")
}
