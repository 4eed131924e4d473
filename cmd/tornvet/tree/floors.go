package tree

import (
	"fmt"
	"strconv"
	"strings"
)

// floors is rule T1, from the bottom up: a package imports only its own floor and lower ones.
// The longest pattern that fits a package decides on which floor it is.
var floors = [...][]string{
	foundation: {
		".", "docs/...", "internal/...", "model/...",
		"engine/host/...", "engine/page", "engine/wal/...", "engine/errkind", "engine/invariant",
	},
	parts: {"engine/...", "sim/...", "checkers/...", "faults/..."},
	harness: {
		"experiments/harness/...", "experiments/crashtest",
		"experiments/simtest/kvtest/...", "experiments/simtest/plaingo/...", "experiments/simtest/internal/...",
	},
	designs:  {"experiments/scenario/...", "experiments/design/...", "experiments/workload/..."},
	database: {"experiments/dbrun/..."},
	uses:     {"experiments/..."},
	evidence: {"experiments/evidence/..."},
	programs: {"cmd/...", "experiments/examples/..."},
}

const (
	foundation = iota
	parts
	harness // it links no database, so that a test of a user's own code neither downloads nor compiles one
	designs
	database
	uses
	evidence
	programs
)

// floorOf returns the floor of a folder, or -1.
func floorOf(dir string) int {
	floor, longest := -1, ""
	for i, patterns := range floors {
		for _, pattern := range patterns {
			if covers(pattern, dir) && len(pattern) > len(longest) {
				floor, longest = i, pattern
			}
		}
	}
	return floor
}

// Imports reports imports that break T1, and packages that are on no floor.
func (t *Tree) Imports() (found []string) {
	for _, f := range t.Go {
		if floorOf(f.Dir) < 0 {
			found = append(found, fmt.Sprintf("%s: %s is on no floor; move it, or add it to cmd/tornvet/tree/floors.go", f.Path, f.Dir))
			continue
		}

		for _, spec := range f.AST.Imports {
			imported, _ := strconv.Unquote(spec.Path.Value) // the parser has accepted it
			dir, isOwn := strings.CutPrefix(imported, module+"/")
			if !isOwn {
				continue
			}
			if breach := checkImport(f.Dir, dir, f.Test); breach != "" {
				found = append(found, fmt.Sprintf("%s:%d: imports %s, %s", f.Path, t.line(spec.Pos()), imported, breach))
			}
		}
	}
	return found
}

// checkImport says why a file in the folder from may not import the folder to, or returns "".
func checkImport(from, to string, isTest bool) string {
	if isTest && (from == to || testMayImport(from, to)) {
		return ""
	}
	if a := layerOf(from); a != nil && !a.allows(to) {
		return fmt.Sprintf("which breaks the arrow from %s to %s: %s", a.from, a.targets(), a.why)
	}

	switch {
	case floorOf(to) > floorOf(from):
		return "which is on a higher floor; see cmd/tornvet/tree/floors.go"
	case floorOf(from) == harness && floorOf(to) == parts && covers("engine/...", to):
		return "but the harness must not link the database"
	}
	return ""
}

// testMayImport has what test files may import besides. The harness's tests get nothing more,
// because "go mod tidy" makes users download what they need.
func testMayImport(from, to string) bool {
	switch {
	case to == "internal/testtier" || to == "internal/pgtest":
		return true
	case covers("engine/...", from): // an engine test runs the engine on the simulated machine
		return covers("engine/...", to) || covers("sim/...", to)
	}
	return floorOf(from) > harness && covers("experiments/...", to)
}
