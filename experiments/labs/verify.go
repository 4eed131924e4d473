package labs

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"tornpage/experiments/labs/internal/rules"
	"tornpage/experiments/labs/internal/suite"
)

// Verification is the result of one part on the skeleton, the reference or an edit of the reference.
type Verification struct {
	Lab      string `json:"lab"`
	Variant  string `json:"variant"`
	Part     string `json:"part"`
	Passed   bool   `json:"passed"`
	MustPass bool   `json:"must_pass"`
	Points   int    `json:"points"` // of the part
	Expected bool   `json:"as_expected"`
	Message  string `json:"message"`
}

// Variants that every lab has besides its wrong solutions.
const (
	Skeleton  = "skeleton"
	Reference = "reference"
)

// editFiles are the files beside a reference solution that list edits of it.
var editFiles = []struct {
	name     string
	least    int
	mustPass bool
}{
	{"wrong.txt", 3, false},     // mistakes
	{"shortcuts.txt", 2, false}, // attempts to score without the lab's mechanism
	{"correct.txt", 1, true},    // other designs that deserve all points
}

type variant struct {
	name     string
	sources  rules.Sources
	parts    []suite.Part // to run
	mustPass bool
	index    int // in the program
}

// Verify checks that each lab's reference passes every part, as do its other correct
// solutions, that its skeleton passes none, and that each mistake and shortcut fails
// the parts meant to catch it. All must compile.
func (c Course) Verify(ctx context.Context, labs []Lab, opt Options) (results []Verification, err error) {
	p, err := c.newProgram(ctx)
	if err != nil {
		return nil, err
	}
	defer p.remove()
	variants := make([][]*variant, len(labs))
	for i, lab := range labs {
		if variants[i], err = c.variants(lab); err != nil {
			return nil, fmt.Errorf("lab %s: %w", lab.Name, err)
		}
		for _, v := range variants[i] {
			if v.index, err = p.add(ctx, lab, v.sources); err != nil {
				return nil, fmt.Errorf("lab %s, %s: %w", lab.Name, v.name, err)
			}
		}
	}
	if err := p.link(ctx); err != nil {
		return nil, err
	}
	for i, lab := range labs {
		for _, v := range variants[i] {
			for _, part := range v.parts {
				outcome, err := p.run(ctx, v.index, lab, part, opt)
				if err != nil {
					return nil, err
				}
				results = append(results, Verification{
					Lab: lab.Name, Variant: v.name, Part: part.Name, Message: outcome.Message,
					Points: part.Points, Passed: outcome.Passed, MustPass: v.mustPass, Expected: outcome.Completed && outcome.Passed == v.mustPass,
				})
			}
		}
		opt.step()
	}
	return results, nil
}

func (c Course) variants(lab Lab) ([]*variant, error) {
	skeleton, err := c.sources(lab, skeletonsDir)
	if err != nil {
		return nil, err
	}
	reference, err := c.sources(lab, solutionsDir)
	if err != nil {
		return nil, err
	}
	variants := []*variant{{name: Skeleton, sources: skeleton, parts: lab.Parts}, {name: Reference, sources: reference, parts: lab.Parts, mustPass: true}}
	files := editFiles
	if lab.FailurePlan != "" { // answers can only be wrong
		files = files[:1]
	}
	for _, file := range files {
		text, err := c.read(solutionsDir, lab.Name, file.name)
		if err != nil {
			return nil, err
		}
		entries := strings.Split(strings.TrimSpace(text), "\n\n")
		if len(entries) < file.least {
			return nil, fmt.Errorf("%s needs at least %d solutions", file.name, file.least)
		}
		for _, entry := range entries {
			lines := slices.DeleteFunc(strings.Split(strings.TrimSpace(entry), "\n"), func(line string) bool { return strings.HasPrefix(line, "#") })
			v, err := parseVariant(lab, reference, lines, file.mustPass)
			if err != nil {
				return nil, fmt.Errorf("%s, %.40q: %w", file.name, strings.Join(lines, " "), err)
			}
			variants = append(variants, v)
		}
	}
	return variants, nil
}

// parseVariant reads the line "NAME fails PART..." or "NAME passes", and then edits.
func parseVariant(lab Lab, reference rules.Sources, lines []string, mustPass bool) (*variant, error) {
	if len(lines) == 0 {
		return nil, errors.New("the entry has only comments")
	}
	v := &variant{sources: maps.Clone(reference), mustPass: mustPass}
	if mustPass {
		v.name, v.parts = strings.TrimSuffix(lines[0], " passes"), lab.Parts
		if v.name == lines[0] {
			return nil, errors.New("want NAME passes")
		}
		return v, applyEdits(lab, v.sources, lines[1:])
	}
	name, parts, _ := strings.Cut(lines[0], " fails ")
	for partName := range strings.SplitSeq(parts, " ") {
		i := slices.IndexFunc(lab.Parts, func(p suite.Part) bool { return p.Name == partName })
		if i < 0 {
			return nil, fmt.Errorf("want NAME fails PART..., with parts of lab %s", lab.Name)
		}
		v.name, v.parts = name, append(v.parts, lab.Parts[i])
	}
	return v, applyEdits(lab, v.sources, lines[1:])
}

// applyEdits changes a lab's exercise files. An edit is a line "- OLD", with text that
// occurs once, and one or more lines "+ NEW".
func applyEdits(lab Lab, sources rules.Sources, lines []string) error {
	for len(lines) > 0 {
		var added []string
		for _, line := range lines[1:] {
			if !strings.HasPrefix(line, "+ ") {
				break
			}
			added = append(added, line[2:])
		}
		old, ok := strings.CutPrefix(lines[0], "- ")
		if !ok || len(added) == 0 {
			return fmt.Errorf(`want the lines "- OLD" and "+ NEW", got %q`, lines[0])
		}
		matches := 0
		for _, file := range lab.Exercises {
			file = path.Base(file)
			matches += strings.Count(sources[file], old)
			sources[file] = strings.ReplaceAll(sources[file], old, strings.Join(added, "\n"))
		}
		if matches != 1 {
			return fmt.Errorf("%q occurs %d times in the reference; want once", old, matches)
		}
		lines = lines[1+len(added):]
	}
	return nil
}
