package tree

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
)

// supportPage lists the supported packages, each as its folder between backquotes.
const supportPage = "docs/compatibility.md"

// mayChange is the sentence in the comment of every other importable package.
const mayChange = "This package is not supported API and may change in any release."

// Support reports importable packages that break T6: those that are neither listed nor marked, or both.
func (t *Tree) Support() (found []string) {
	for _, f := range t.Go {
		hasComment := f.AST.Doc != nil && strings.HasPrefix(f.AST.Doc.Text(), "Package ")
		if !hasComment || !importable(f) {
			continue
		}

		listed := bytes.Contains(t.Text[supportPage], []byte("`"+f.Dir+"`"))
		marked := strings.Contains(f.AST.Doc.Text(), mayChange)
		switch {
		case listed && marked:
			found = append(found, fmt.Sprintf("%s: the package is supported (%s), but says that it may change", f.Path, supportPage))
		case !listed && !marked:
			found = append(found, fmt.Sprintf("%s: the package is not in %s, so its comment must say: %s", f.Path, supportPage, mayChange))
		}
	}
	return found
}

// importable reports whether a user's program has a reason and the right to import the file's package.
// The examples are there to be copied, and the two guides hold no code.
func importable(f GoFile) bool {
	isGuide := f.Dir == "." || f.Dir == "docs" || covers("experiments/examples/...", f.Dir)
	return !f.Test && !isGuide && !slices.Contains(strings.Split(f.Dir, "/"), "internal")
}
