package bundle

import (
	"fmt"
	"runtime"
	"runtime/debug"
	"strings"

	"tornpage/internal/program"
)

// Environment is what a run was built from, as far as the program knows. Empty
// fields are not known: a test binary has no commit.
type Environment struct {
	Module   string // the program's main module
	Tornpage string // the version of tornpage in it
	Commit   string // of the main module
	Modified bool   // its files differed from the commit
	Go       string
	Arch     string
	Replay   string // the command that runs FILE again; "": tornpage replay FILE
}

// Here is the environment of this program.
func Here() Environment {
	e := Environment{Go: runtime.Version(), Arch: runtime.GOARCH}
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return e
	}
	e.Module, e.Tornpage = info.Main.Path, program.Version()
	if program.IsExtended() && program.Path() != "" {
		e.Replay = "go run " + program.Path() + " replay FILE"
	}
	for _, s := range info.Settings {
		switch s.Key {
		case "vcs.revision":
			e.Commit = s.Value
		case "vcs.modified":
			e.Modified = s.Value == "true"
		}
	}
	return e
}

// SameCode reports whether both are known to be built from the same source.
// Without a commit, or with files changed since, nothing is known.
func (e Environment) SameCode(o Environment) bool {
	return e.Commit != "" && !e.Modified && !o.Modified && e.Commit == o.Commit && e.Module == o.Module && e.Tornpage == o.Tornpage
}

// String is the environment in one line: "commit 1a2b3c4d5e6f, go1.26.8 on amd64".
func (e Environment) String() string {
	commit := "no commit known"
	if e.Commit != "" {
		commit = "commit " + e.Commit[:min(12, len(e.Commit))]
	}
	if e.Modified {
		commit += " with changes"
	}
	return fmt.Sprintf("%s, %s on %s", commit, e.Go, e.Arch)
}

// fields are the section's lines, in their order.
func (e *Environment) fields() []field {
	return []field{
		{"module", &e.Module}, {"tornpage", &e.Tornpage}, {"commit", &e.Commit}, {"go", &e.Go}, {"arch", &e.Arch},
		{"replay", &e.Replay},
	}
}

type field struct {
	key   string
	value *string
}

// modifiedWord stands behind a commit whose files were changed.
const modifiedWord = " modified"

func (e Environment) text() string {
	var b strings.Builder
	if e.Modified && e.Commit != "" {
		e.Commit += modifiedWord
	}
	for _, f := range e.fields() {
		if *f.value != "" {
			fmt.Fprintf(&b, "%-9s %s\n", f.key, oneLine(*f.value))
		}
	}
	return b.String()
}

func parseEnvironment(s *section) (Environment, error) {
	var e Environment
	for number, line := range s.lines() {
		key, value, _ := strings.Cut(line, " ")
		to := (*string)(nil)
		for _, f := range e.fields() {
			if f.key == key {
				to = f.value
			}
		}
		value = oneLine(value)
		if to == nil || *to != "" || value == "" {
			return e, s.errorf(number, "%.60q: expected module, tornpage, commit, go, arch and replay, once each, with a value", line)
		}
		*to = value
	}
	e.Commit, e.Modified = strings.CutSuffix(e.Commit, modifiedWord)
	return e, nil
}
