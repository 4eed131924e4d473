package docs_test

import (
	"maps"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

var codeSpan = regexp.MustCompile("`([^`]+)`")

// listedFolders returns the folders that the tables of a section name, by their paths from the module root.
// A column "Folders" holds whole paths, and a column such as "In `engine`" holds paths below that folder.
func listedFolders(t *testing.T, file, heading string) map[string]bool {
	page, err := os.ReadFile(file)
	require.NoError(t, err)
	text, err := section(strings.ReplaceAll(string(page), "\r", ""), heading)
	require.NoError(t, err)

	folders := map[string]bool{}
	for _, row := range tableRows(text) {
		for i, column := range row.header {
			parent, isSubfolder := strings.CutPrefix(column, "In ")
			if column == "Folders" {
				parent = ""
			} else if !isSubfolder {
				continue
			}

			for _, name := range codeSpan.FindAllStringSubmatch(row.cells[i], -1) {
				folders[path.Join(strings.Trim(parent, "`"), name[1])] = true
			}
		}
	}
	return folders
}

const experimentsReadme = "../experiments/README.md"

func TestEveryFolderIsDescribed(t *testing.T) {
	listed := listedFolders(t, "architecture.md", "Folders")
	maps.Copy(listed, listedFolders(t, experimentsReadme, "Folders"))
	delete(listed, "experiments") // each of its subfolders needs a row

	unlisted := map[string]bool{}
	for name := range readTree(t, ".go") {
		pkg := path.Dir(filepath.ToSlash(name))
		if pkg == "." || pkg == "experiments" {
			continue // The root package has no code. A sentence describes the other one.
		}

		folder := pkg
		for folder != "." && !listed[folder] {
			folder = path.Dir(folder)
		}
		if folder == "." {
			unlisted[pkg] = true
		}
	}
	assert.Empty(t, unlisted, "add these packages to the folders in architecture.md or experiments/README.md")
}

func TestArchitectureFoldersExist(t *testing.T) {
	for _, table := range [][2]string{{"architecture.md", "Folders"}, {experimentsReadme, "Folders"}} {
		for folder := range listedFolders(t, table[0], table[1]) {
			assert.DirExists(t, filepath.Join("..", folder), "%s lists it under %q", table[0], table[1])
		}
	}
}
