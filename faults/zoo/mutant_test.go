package zoo

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"
	"github.com/stretchr/testify/require"
)

const mutatedFile = "engine/p/p.go"

// TestMutants has these commands: "source" sets the file; "mutants" lists its mutants and
// checks that each compiles and survives saving; "probes" shows where a bug's branch probes go.
func TestMutants(t *testing.T) {
	root := t.TempDir()
	require.NoError(t, os.MkdirAll(filepath.Join(root, "engine/p"), 0o700))
	datadriven.RunTest(t, "testdata/mutants", func(t *testing.T, d *datadriven.TestData) (out string) {
		switch d.Cmd {
		case "source":
			require.NoError(t, os.WriteFile(filepath.Join(root, mutatedFile), []byte(d.Input+"\n"), 0o600))
		case "mutants":
			population, err := FindMutants(root, "./engine/p/...", mutatedFile)
			require.NoError(t, err)
			all := population.Sample(1000, 1)
			require.Equal(t, all[:7], population.Sample(7, 1))
			require.NotEqual(t, all, population.Sample(1000, 2))
			for _, m := range all {
				saved, err := Parse("saved", m.BugFile())
				require.NoError(t, err)
				require.Equal(t, probed(t, root, m.Bug), probed(t, root, saved))
				out += fmt.Sprintf("%s: %s\n", m.Name, m.After)
			}
		case "probes":
			b, err := Parse("bug", "edit "+mutatedFile+"\n<<<<\n"+d.Input+"\n>>>>\n")
			require.NoError(t, err)
			previous := ""
			for line := range strings.Lines(probed(t, root, b)) {
				if strings.Contains(line, "Reached[0]") || strings.Contains(line, "(0") {
					out += strings.TrimSpace(previous) + " | " + strings.TrimSpace(line) + "\n"
				}
				previous = line
			}
		}
		return out
	})
	for _, name := range []string{"sim", "engine/none", "../engine", "engine/host"} {
		_, err := FindMutants(root, name)
		require.ErrorContains(t, err, "not a package or file of the engine")
	}
}

// probed returns the source with a bug and its probes, which must type-check.
func probed(t *testing.T, root string, b Bug) string {
	overlay, _, err := Sources(root, b)
	require.NoError(t, err)
	require.NoError(t, AddProbes(root, overlay, []Bug{b}))
	var probes importedPackage
	for _, name := range []string{strings.TrimPrefix(ProbePackage, "tornpage/") + "/probe.go", mutatedFile} {
		fset := token.NewFileSet()
		file, err := parser.ParseFile(fset, name, overlay[name], 0)
		require.NoError(t, err, overlay[name])
		probes.pkg, err = (&types.Config{Importer: probes}).Check(name, fset, []*ast.File{file}, nil)
		require.NoError(t, err, overlay[name])
	}
	return overlay[mutatedFile]
}

type importedPackage struct{ pkg *types.Package }

func (p importedPackage) Import(string) (*types.Package, error) { return p.pkg, nil }
