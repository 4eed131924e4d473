package coverage

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/tools/cover"

	"tornpage/faults/zoo"
	"tornpage/internal/program"
)

// Report is the coverage of the packages that zoo.IsEnginePackage accepts.
type Report struct {
	Count
	Packages []Package  `json:"packages"`  // the least covered first
	NeverRun []Function `json:"never_run"` // the largest first
	files    []*cover.Profile
}

// Count is how many statements some code has, and how many of them ran.
type Count struct {
	Statements int     `json:"statements"`
	Run        int     `json:"statements_run"`
	Percent    float64 `json:"percent"`
}

func (c *Count) add(b cover.ProfileBlock) {
	if c.Statements += b.NumStmt; b.Count > 0 {
		c.Run += b.NumStmt
	}
	c.Percent = 100 * float64(c.Run) / float64(max(c.Statements, 1))
}

// Package is the coverage of one directory.
type Package struct {
	Name string `json:"name"`
	Count
}

// Function is a function or method that was never called.
type Function struct {
	Name       string `json:"name"`
	File       string `json:"file"`
	Line       int    `json:"line"`
	Statements int    `json:"statements"`
}

func newReport(root string, files []*cover.Profile) (*Report, error) {
	r := &Report{NeverRun: []Function{}}
	for _, f := range files {
		name := strings.TrimPrefix(f.FileName, program.Module+"/")
		dir := path.Dir(name)
		if !zoo.IsEnginePackage(dir) {
			continue
		}
		i := slices.IndexFunc(r.Packages, func(p Package) bool { return p.Name == dir })
		if i < 0 {
			i, r.Packages = len(r.Packages), append(r.Packages, Package{Name: dir})
		}
		for _, b := range f.Blocks {
			r.add(b)
			r.Packages[i].add(b)
		}
		if err := r.addFunctions(root, name, f.Blocks); err != nil {
			return nil, err
		}
		r.files = append(r.files, f)
	}
	if r.Statements == 0 {
		return nil, errors.New("the program recorded no coverage")
	}
	slices.SortStableFunc(r.Packages, func(a, b Package) int { return cmp.Compare(a.Percent, b.Percent) })
	slices.SortStableFunc(r.NeverRun, func(a, b Function) int { return b.Statements - a.Statements })
	return r, nil
}

// addFunctions lists the functions of a file in which no block ran.
func (r *Report) addFunctions(root, name string, blocks []cover.ProfileBlock) error {
	fset := token.NewFileSet()
	file, err := parser.ParseFile(fset, filepath.Join(root, name), nil, parser.SkipObjectResolution)
	if err != nil {
		return err
	}
	for _, d := range file.Decls {
		f, ok := d.(*ast.FuncDecl)
		if !ok {
			continue
		}
		var count Count
		first, last := fset.Position(f.Pos()).Line, fset.Position(f.End()).Line
		for _, b := range blocks {
			if first <= b.StartLine && b.EndLine <= last {
				count.add(b)
			}
		}
		if count.Run == 0 && count.Statements > 0 {
			receiver := ""
			if f.Recv != nil {
				receiver = strings.TrimPrefix(types.ExprString(f.Recv.List[0].Type), "*") + "."
			}
			r.NeverRun = append(r.NeverRun, Function{receiver + f.Name.Name, name, first, count.Statements})
		}
	}
	return nil
}

// WriteProfile writes the report's files in the format that "go tool cover" reads.
func (r *Report) WriteProfile(w io.Writer) error {
	out := bufio.NewWriter(w)
	fmt.Fprintln(out, "mode: set")
	for _, f := range r.files {
		for _, b := range f.Blocks {
			fmt.Fprintf(out, "%s:%d.%d,%d.%d %d %d\n", f.FileName, b.StartLine, b.StartCol, b.EndLine, b.EndCol, b.NumStmt, b.Count)
		}
	}
	return out.Flush()
}
