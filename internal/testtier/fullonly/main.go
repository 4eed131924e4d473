// Command fullonly runs those tests of a test binary that the full tier changes. The others would only repeat the quick tier.
//
//	TORNPAGE_TESTS=full go test -exec fullonly ./...
//
// It reads the test files of the current folder. A test counts if it asks for the tier, can be skipped, or is in a file
// with the full tier's build tag, also through other declarations of those files. Names are compared without their types,
// so a doubtful test runs twice, and none is left out.
package main

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"log"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

func main() {
	pattern, err := selectTests(".")
	if err != nil {
		log.Fatal(err)
	}

	test := exec.Command(os.Args[1], append(os.Args[2:], "-test.run="+pattern)...)
	test.Stdout, test.Stderr = os.Stdout, os.Stderr
	if err := test.Run(); err != nil {
		log.Fatal(err)
	}
}

// tierNames make a declaration depend on the tier or on the installed programs.
var tierNames = []string{"Full", "FullOnly", "Pick", "Skip", "Skipf", "SkipNow", "pgtest", "browsertest", "exampletest"}

var (
	fullTag  = regexp.MustCompile(`(?m)^//go:build .*\b(full|browser)\b`)
	testName = regexp.MustCompile(`^(Test|Fuzz|Example)`)
)

// selectTests returns the pattern of the tests in a folder that depend on the tier.
func selectTests(dir string) (string, error) {
	uses, err := readUses(dir)
	if err != nil {
		return "", err
	}

	depends := slices.Clone(tierNames)
	if slices.Contains(uses["init"], "Rapid") { // it limits the properties in the quick tier
		depends = append(depends, "rapid")
	}
	for next := 0; next < len(depends); next++ {
		for name, used := range uses {
			if slices.Contains(used, depends[next]) && !slices.Contains(depends, name) {
				depends = append(depends, name)
			}
		}
	}

	if slices.Contains(depends, "init") || slices.Contains(depends, "TestMain") {
		return ".", nil
	}
	tests := slices.DeleteFunc(slices.Sorted(maps.Keys(uses)), func(name string) bool {
		return !testName.MatchString(name) || !slices.Contains(depends, name)
	})
	return fmt.Sprintf("^(%s)$", strings.Join(tests, "|")), nil
}

// readUses returns the identifiers that each function, method and variable of a folder's test files mentions.
func readUses(dir string) (map[string][]string, error) {
	files, err := filepath.Glob(filepath.Join(dir, "*_test.go"))
	if err != nil {
		return nil, err
	}

	uses := map[string][]string{}
	for _, name := range files {
		text, err := os.ReadFile(name)
		if err != nil {
			return nil, err
		}
		file, err := parser.ParseFile(token.NewFileSet(), name, text, parser.SkipObjectResolution)
		if err != nil {
			return nil, err
		}

		add := func(name *ast.Ident, declaration ast.Node) {
			for node := range ast.Preorder(declaration) {
				if used, ok := node.(*ast.Ident); ok {
					uses[name.Name] = append(uses[name.Name], used.Name)
				}
			}
			if fullTag.Match(text) {
				uses[name.Name] = append(uses[name.Name], "FullOnly")
			}
		}
		ast.Inspect(file, func(node ast.Node) bool {
			switch declaration := node.(type) {
			case *ast.FuncDecl:
				add(declaration.Name, declaration)
				return false
			case *ast.ValueSpec:
				for _, name := range declaration.Names {
					add(name, declaration)
				}
			}
			return true
		})
	}
	return uses, nil
}
