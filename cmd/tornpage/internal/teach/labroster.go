package teach

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"tornpage/experiments/labs"
	"tornpage/internal/crash"
	"tornpage/internal/format"
	"tornpage/internal/outfile"
)

// maxNesting is how many levels below a student's folder the Go files may be.
const maxNesting = 3

var archiveSuffix = regexp.MustCompile(`(?i)\.(zip|tar|tgz|tar\.(gz|bz2|xz|zst)|7z|rar)$`)

// roster is the contents of a folder of submissions. Each entry is a student, or is ignored.
type roster struct {
	students []student
	ignored  []string
}

// student is a subfolder of a class, or a loose file that looks like somebody's work.
type student struct {
	name, path string
	isFolder   bool
	sourceDirs []string // the outermost folders with Go files, at or below path
	archives   []string // those seen while looking for sourceDirs
	err        error    // from reading the folders
}

// readRoster returns the students in dir, or nil if dir is to be graded as one submission.
// In that case, ambiguous reports that its subfolders also look like a class.
func readRoster(dir string, entries []os.DirEntry, f gradeFlags) (r *roster, ambiguous bool) {
	hasGoFiles := slices.ContainsFunc(entries, isGoFile)
	_, err := labs.Identify(dir)
	namesLab := err == nil

	r = &roster{}
	if !hasGoFiles || !namesLab {
		r = listStudents(dir, entries, f.plans)
	}
	withSources := 0
	for _, s := range r.students {
		withSources += min(len(s.sourceDirs), 1)
	}

	switch {
	case f.csv != "" && (hasGoFiles && withSources == 0 || len(r.students) == 0):
		abs, _ := filepath.Abs(dir) // only for the name
		return &roster{students: []student{readStudent(filepath.Base(abs), dir)}}, false
	case f.csv != "":
		return r, false
	case hasGoFiles || namesLab || len(r.students) < 2:
		return nil, withSources > 1
	case f.results != "":
		// An autograder needs one grade, even from a student who uploads a folder for each lab.
		return nil, withSources > 1
	}
	return r, false
}

// listStudents sorts the entries of dir into a roster. The folder of --plans may be among them.
func listStudents(dir string, entries []os.DirEntry, plansDir string) *roster {
	r := &roster{}
	for _, entry := range entries {
		name, path := entry.Name(), filepath.Join(dir, entry.Name())
		info, err := os.Stat(path)
		isArchive := archiveSuffix.MatchString(name)

		switch {
		case isMetadata(name), plansDir != "" && outfile.Same(path, plansDir):
			r.ignored = append(r.ignored, name)
		case err != nil || info.IsDir():
			r.students = append(r.students, readStudent(name, path))
		case isGoFile(entry), isArchive && !isDir(archiveSuffix.ReplaceAllString(path, "")):
			r.students = append(r.students, student{name: name, path: path})
		default:
			r.ignored = append(r.ignored, name)
		}
	}
	return r
}

func readStudent(name, path string) student {
	s := student{name: name, path: path, isFolder: true}
	s.search(path, 0)
	return s
}

// search looks for Go files in dir, and below it if it has none. It follows no symbolic
// link, because one could point at another student's work.
func (s *student) search(dir string, depth int) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		s.err = err
		return
	}
	if slices.ContainsFunc(entries, isGoFile) {
		s.sourceDirs = append(s.sourceDirs, dir)
		return
	}

	for _, entry := range entries {
		path := filepath.Join(dir, entry.Name())
		switch {
		case isMetadata(entry.Name()):
		case entry.IsDir() && depth < maxNesting:
			s.search(path, depth+1)
		case archiveSuffix.MatchString(path):
			s.archives = append(s.archives, path)
		}
	}
}

// submission returns the folder to grade, or what the instructor must do first.
func (s student) submission(lab labs.Lab) (string, error) {
	forLab := slices.DeleteFunc(slices.Clone(s.sourceDirs), func(dir string) bool { return labNamedIn(dir) != lab.Name })
	switch {
	case !s.isFolder && archiveSuffix.MatchString(s.name):
		return "", errors.New("unpack this archive into a folder")
	case !s.isFolder:
		return "", errors.New("move this file into its student's folder")
	case len(forLab) == 1:
		return forLab[0], nil
	case len(s.sourceDirs) == 1:
		return s.sourceDirs[0], nil
	case len(s.sourceDirs) > 1:
		return "", fmt.Errorf("keep only one of the folders %s", s.describe(s.sourceDirs...))
	case s.err != nil:
		return "", s.err
	case len(s.archives) > 0:
		return "", fmt.Errorf("unpack %s", s.describe(s.archives...))
	}
	return s.path, nil // an empty submission, which earns no points
}

// describe lists paths relative to the student's folder.
func (s student) describe(paths ...string) string {
	var names []string
	for _, path := range paths {
		relative, _ := filepath.Rel(s.path, path) // search built path from s.path
		names = append(names, displayName(filepath.ToSlash(relative)))
	}
	return format.List(names)
}

// assignedLab returns the lab that most students name. One lab applies to the whole
// class, so that nobody can choose an easier one.
func (r *roster) assignedLab() (labs.Lab, error) {
	votes, voters := map[string]int{}, 0
	for _, s := range r.students {
		named := map[string]bool{}
		for _, dir := range s.sourceDirs {
			named[labNamedIn(dir)] = true
		}
		delete(named, "")

		for name := range named {
			votes[name]++
			voters++
		}
	}

	if voters == 1 {
		return labs.Lab{}, errors.New("only one submission names its lab")
	}
	for name, count := range votes {
		if 2*count > voters {
			return labs.Find(name)
		}
	}
	if voters == 0 {
		return labs.Lab{}, errors.New("no submission names its lab in a lab.txt")
	}
	return labs.Lab{}, fmt.Errorf("the submissions name different labs: %s", format.List(slices.Sorted(maps.Keys(votes))))
}

// labNamedIn returns the name of the lab that was started in dir, or "".
func labNamedIn(dir string) string {
	lab, _ := labs.Identify(dir)
	return lab.Name
}

func isGoFile(entry os.DirEntry) bool {
	name := entry.Name()
	return !entry.IsDir() && !isMetadata(name) && strings.HasSuffix(name, ".go") && !strings.HasSuffix(name, "_test.go")
}

// isMetadata reports whether a name comes from a tool, such as git, an archiver or "lab start".
func isMetadata(name string) bool {
	return strings.HasPrefix(name, ".") || name == "__MACOSX" || name == "testkit"
}

func isDir(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.IsDir()
}

// displayName quotes a file name that has control characters, or is not UTF-8.
func displayName(name string) string { return crash.Name(name).String() }
