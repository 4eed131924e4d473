package labs

import (
	"errors"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"runtime"
	"strings"

	"golang.org/x/mod/modfile"

	"tornpage/experiments/labs/internal/rules"
	"tornpage/experiments/labs/internal/suite"
	"tornpage/internal/textin"
)

// Lab is one assignment.
type Lab = suite.Lab

// All returns the labs in course order. A lab's number is its index.
func All() []Lab { return suite.All() }

// Find returns a lab by name or number.
func Find(name string) (Lab, error) { return suite.Find(name) }

// Paths in a checkout.
const (
	skeletonsDir = "experiments/labs/testdata/skeletons"
	solutionsDir = "experiments/labs/testdata/solutions"
	docsDir      = "docs/labs"
)

// nameFile, in a student's directory, holds the name of the lab.
const nameFile = "lab.txt"

// Identify returns the lab that was started in dir.
func Identify(dir string) (Lab, error) {
	name := filepath.Join(dir, nameFile)
	if info, err := os.Lstat(name); err != nil || !info.Mode().IsRegular() || info.Size() > 256 {
		return Lab{}, fmt.Errorf("%q is not a lab directory: it has no valid %s", dir, nameFile)
	}
	data, err := os.ReadFile(name)
	if err != nil {
		return Lab{}, err
	}
	text, err := textin.Decode(string(data))
	if err != nil {
		return Lab{}, fmt.Errorf("%s: %w", name, err)
	}
	return Find(strings.TrimSpace(text))
}

// Course is the lab material of one checkout.
type Course struct{ root string }

// Open returns the course in the checkout at source. If source is empty, it looks
// above this program's source file, its executable and the current directory.
func Open(source string) (Course, error) {
	if source != "" {
		root, err := filepath.Abs(source)
		if err != nil || !isCheckout(root) {
			return Course{}, fmt.Errorf("%s is not a checkout of tornpage", source)
		}
		return Course{root}, nil
	}
	// Each path is skipped below if it is unknown.
	_, file, _, _ := runtime.Caller(0)
	executable, _ := os.Executable()
	current, _ := os.Getwd()
	for _, dir := range []string{file, executable, current} {
		for ; filepath.IsAbs(dir) && dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
			if isCheckout(dir) {
				return Course{dir}, nil
			}
		}
	}
	return Course{}, errors.New("the labs need a checkout of tornpage, and none was found")
}

func isCheckout(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, skeletonsDir))
	return err == nil
}

func (c Course) read(elements ...string) (string, error) {
	data, err := os.ReadFile(filepath.Join(c.root, filepath.Join(elements...)))
	return strings.ReplaceAll(string(data), "\r\n", "\n"), err
}

// load adds files below dir to sources, under their base names.
func (c Course) load(sources rules.Sources, dir string, files ...string) (err error) {
	for _, file := range files {
		if sources[path.Base(file)], err = c.read(dir, file); err != nil {
			return err
		}
	}
	return nil
}

// sources returns a lab's package with the exercises taken from dir.
func (c Course) sources(lab Lab, dir string) (rules.Sources, error) {
	sources := rules.Sources{}
	return sources, errors.Join(c.load(sources, dir, lab.Exercises...), c.load(sources, skeletonsDir, lab.Provided...))
}

// modulePath has a dot so that failure reports recognize a student's stack frames.
const modulePath = "example.org/lab"

func (c Course) module() (*modfile.File, error) {
	text, err := c.read("go.mod")
	if err != nil {
		return nil, err
	}
	return modfile.Parse("go.mod", []byte(text), nil)
}

func writeFiles(dir string, files rules.Sources) error {
	for name, text := range files {
		if err := os.MkdirAll(filepath.Join(dir, path.Dir(name)), 0o755); err != nil {
			return err
		}
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644); err != nil {
			return err
		}
	}
	return nil
}

// HintLevels is the number of hints per lab: questions, the approach, an outline.
const HintLevels = 3

const hintsFile = "hints.md"

func hintHeading(lab Lab, level int) string { return fmt.Sprintf("\n## %s %d\n", lab.Name, level) }

// Hint returns a lab's hint at a level from 1 to HintLevels.
func (c Course) Hint(lab Lab, level int) (string, error) {
	text, err := c.read(docsDir, hintsFile)
	if err != nil {
		return "", err
	}
	_, rest, found := strings.Cut(text, hintHeading(lab, level))
	if !found {
		return "", fmt.Errorf("lab %s has no hint at level %d", lab.Name, level)
	}
	hint, _, _ := strings.Cut(rest, "\n## ")
	return strings.TrimSpace(hint), nil
}
