package zoo

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"go/build"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
)

// Operator is a kind of mechanical edit.
type Operator string

// The operators; operators.go defines where each applies.
const (
	DropSync        Operator = "drop-sync"
	DropRecheck     Operator = "drop-recheck"
	DropEpoch       Operator = "drop-epoch"
	NegateCondition Operator = "negate"
	MoveBound       Operator = "move-bound"
)

// Operators returns all operators, in the order in which a sample takes them.
func Operators() []Operator {
	return []Operator{DropSync, DropRecheck, DropEpoch, NegateCondition, MoveBound}
}

// Mutant is a Bug that an Operator made. It may be harmless.
type Mutant struct {
	Bug
	Operator      Operator
	File          string // below the module's root, with slashes
	Line          int
	Function      string
	Before, After string // the changed expression or statement, on one line
}

// Package returns the directory of the mutated file.
func (m Mutant) Package() string { return path.Dir(m.File) }

// BugFile returns the mutant in the format of Parse.
func (m Mutant) BugFile() string {
	e := m.Edits[0]
	return fmt.Sprintf("bug %s\norigin %s in %s, line %d\n\nedit %s\n%s\n%s\n%s\n%s\n%s\n",
		m.Name, m.Operator, m.Function, m.Line, e.File, openOld, e.Old, openNew, e.New, endNew)
}

// IsEnginePackage reports whether a directory below the module's root holds database code
// that a hunt could run. That leaves out the machine interface, assertions and test helpers.
func IsEnginePackage(dir string) bool {
	return within(dir, "engine") && !within(dir, "engine/host") && dir != "engine/invariant" &&
		!strings.HasSuffix(dir, "test") && !strings.Contains(dir, "/testdata")
}

func within(name, dir string) bool { return name == dir || strings.HasPrefix(name, dir+"/") }

// Population is every mutant of some part of the engine.
type Population struct {
	sites map[Operator][]site
}

// FindMutants lists the mutants of the named directories and files of a checkout, such as
// engine/quorum with the packages below it. Without names it takes the whole engine.
func FindMutants(root string, names ...string) (*Population, error) {
	if len(names) == 0 {
		names = []string{"engine"}
	}
	p, seen, tree := &Population{map[Operator][]site{}}, map[string]bool{}, os.DirFS(root)
	for _, typed := range names {
		name := strings.TrimPrefix(path.Clean(strings.TrimSuffix(filepath.ToSlash(typed), "/...")), "tornpage/")
		found := false
		err := fs.WalkDir(tree, name, func(file string, _ fs.DirEntry, err error) error {
			if err != nil || !isEngine(file) || !IsEnginePackage(path.Dir(file)) || strings.HasSuffix(file, "_test.go") {
				return err
			}
			if found = true; seen[file] {
				return nil
			}
			seen[file] = true
			return p.addFile(root, file)
		})
		if !found {
			return nil, fmt.Errorf("%q is not a package or file of the engine, such as engine/btree", typed)
		} else if err != nil {
			return nil, err
		}
	}
	return p, nil
}

func (p *Population) addFile(root, file string) error {
	// The platform is fixed, so that a sample is the same on every machine.
	platform := build.Context{GOOS: "js", GOARCH: "wasm", Compiler: "gc"}
	if ok, err := platform.MatchFile(filepath.Join(root, path.Dir(file)), path.Base(file)); !ok {
		return err
	}
	src, err := os.ReadFile(filepath.Join(root, file))
	if err != nil || strings.Contains("\n"+string(src), "\n//go:build ") {
		return err
	}
	r, err := newRewriter(file, string(src))
	if err != nil {
		return err
	}
	for _, s := range r.sites() {
		p.sites[s.operator] = append(p.sites[s.operator], s)
	}
	return nil
}

// Size returns the number of places at which an operator applies.
func (p *Population) Size(o Operator) int { return len(p.sites[o]) }

// Sample draws n mutants without replacement, or all if there are fewer. The operators take
// turns, since negations would otherwise outnumber the rest. A larger sample of the same
// seed starts with the smaller one.
func (p *Population) Sample(n int, seed uint64) (sample []Mutant) {
	var queues [][]site
	for _, o := range Operators() {
		queue := slices.Clone(p.sites[o])
		for i := range queue {
			queue[i].rank = fmt.Sprintf("%x", sha256.Sum256(fmt.Append(nil, seed, " ", queue[i].name())))
		}
		slices.SortFunc(queue, func(a, b site) int { return cmp.Compare(a.rank, b.rank) })
		queues = append(queues, queue)
	}
	for turn := 0; len(sample) < n && len(queues) > 0; turn++ {
		queues = slices.DeleteFunc(queues, func(q []site) bool { return len(q) <= turn })
		for _, q := range queues {
			if m, ok := q[turn].mutant(); ok && len(sample) < n {
				sample = append(sample, m)
			}
		}
	}
	return sample
}

// name is unique among mutants, and can be that of a file.
func (s site) name() string {
	at := s.source.tf.Position(s.pos)
	file := strings.ReplaceAll(strings.TrimSuffix(strings.TrimPrefix(s.source.name, "engine/"), ".go"), "/", "-")
	return fmt.Sprintf("%s-%d-%d-%s", strings.Replace(file, "internal-", "", 1), at.Line, at.Column, s.operator)
}

// mutant returns the site's edit with enough lines around it to be unique in its file.
// It fails in a function whose whole body occurs twice.
func (s site) mutant() (Mutant, bool) {
	r, src := s.source, s.source.src
	first, last := r.at(s.function.Body.Lbrace)+1, r.at(s.function.Body.Rbrace)
	from, to := s.from, s.to
	for step := 0; ; step++ {
		from = max(first, strings.LastIndexByte(src[:from], '\n')+1)
		if end := strings.IndexAny(src[to:last], "\r\n"); end >= 0 {
			to += end
		} else {
			to = last
		}
		if strings.Count(src, src[from:to]) == 1 {
			break
		} else if from == first && to == last {
			return Mutant{}, false
		} else if from > first && (step%2 == 0 || to == last) {
			from--
		} else {
			to++
		}
	}
	oneLine := func(code string) string { return strings.Join(strings.Fields(code), " ") }
	m := Mutant{Operator: s.operator, File: r.name, Line: r.tf.Line(s.pos), Function: s.function.Name.Name,
		Before: oneLine(src[s.from:s.to]), After: oneLine(s.text)}
	m.Bug = Bug{Name: s.name(), Edits: []Edit{{File: r.name, Old: src[from:to], New: apply(src, from, to, []change{s.change})}}}
	m.complete()
	return m, true
}
