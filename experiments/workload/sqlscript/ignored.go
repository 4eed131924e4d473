package sqlscript

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync"

	"tornpage/engine/db"
	"tornpage/engine/host"
	"tornpage/engine/pgwire"
	"tornpage/engine/sql"
	"tornpage/experiments/scenario"
	"tornpage/experiments/workload/internal/script"
)

// ignoredWarnings holds a func() []string for each file, since many plans share one.
var ignoredWarnings sync.Map

func inputWarnings(v *scenario.Values) []string {
	return slices.Concat(describeIgnored(v), describeQuotedVariable(v))
}

// describeQuotedVariable warns of text such as ':name' in sql.script, which means something else to pgbench.
func describeQuotedVariable(v *scenario.Values) []string {
	w := &workload{config: readConfig(v)}
	if w.quotedVariables != "warn" {
		return nil
	}
	w.quotedVariables = "replace" // so that the parser finds them
	file, err := w.readScript("script", w.scriptFile)
	if err != nil {
		return nil
	}
	names := []string{"scale", "client_id", "default_seed"}
	defined, _ := parseDefinitions(w.definitions) // the run reports the error
	for _, kv := range defined {
		names = append(names, kv.Key)
	}
	line, name := file.QuotedUse(names...)
	if line == 0 {
		return nil
	}
	const format = "%s:%d: :%s is inside quotes and stays as it is, but pgbench would replace it; " +
		"choose with --set sql.quoted-variables=replace or =keep"
	return []string{fmt.Sprintf(format, w.scriptFile.Path(), line, name)}
}

// describeIgnored returns one warning that counts the statements of sql.init that are
// accepted without effect, or nil if there are none.
func describeIgnored(v *scenario.Values) []string {
	w := &workload{config: readConfig(v)}
	w.defined, _ = parseDefinitions(w.definitions) // the run reports the error
	describe, _ := ignoredWarnings.LoadOrStore(w.initFile, sync.OnceValue(func() []string {
		counts := w.countIgnored()
		var kinds []string
		for _, command := range slices.Sorted(maps.Keys(counts)) {
			kinds = append(kinds, fmt.Sprintf("%s (%d)", command, counts[command]))
		}
		if kinds == nil {
			return nil
		}
		return []string{fmt.Sprintf("%s: accepted without effect: %s; see engine/sql/README.md", w.initFile.Path(), strings.Join(kinds, ", "))}
	}))
	return describe.(func() []string)()
}

// enablesIgnoring matches a statement that SQL ignores, or that lets it ignore later ones.
var enablesIgnoring = regexp.MustCompile(`(?is)^(/\*.*?\*/\s*)*(comment|(create|drop)\s+extension|set\s.*check_function_bodies)\b`)

// countIgnored runs sql.init without its data on a scratch database. It leaves errors to the preflight.
func (w *workload) countIgnored() (counts map[string]int) {
	file, err := w.readScript("init", w.initFile)
	if err != nil || !slices.ContainsFunc(file.Statements(), enablesIgnoring.MatchString) {
		return nil
	}
	_ = onScratchDatabase(func(m host.Machine, database db.Backend) error {
		s, err := openDirect(m, sql.Local(database), func(*db.Stmt) error { return nil })
		if err == nil {
			w.newInterpreter(m, 0, nil).Survey(file, func(st script.Statement, _ script.Site) *pgwire.Result {
				result, _ := s.execWithoutData(st)
				return result
			})
			counts = s.Ignored()
		}
		return err
	})
	return counts
}
