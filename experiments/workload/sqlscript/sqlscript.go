package sqlscript

import (
	"embed"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"tornpage/engine/db"
	"tornpage/engine/host"
	"tornpage/engine/pgwire"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/scenario"
	"tornpage/experiments/workload/internal/oltp"
	"tornpage/experiments/workload/internal/script"
	"tornpage/experiments/workload/pgrand"
	"tornpage/faults"
)

//go:embed builtin
var builtin embed.FS

// builtinPrefix begins the name of a built-in file in errors.
const builtinPrefix = "the built-in sql."

// Workload returns the workload "sql".
func Workload() scenario.Workload {
	settings := scenario.Declare(readConfig)
	return scenario.Workload{
		Name: "sql", About: "your own schema and pgbench script, over the PostgreSQL protocol",
		Requires: scenario.Tables, Settings: settings, Params: oltp.Params("80", settings), NoRequiredMarks: true, ChecksAsyncCommits: true,
		New: newDriver, Benchmark: newBenchmark, InputWarnings: inputWarnings,
		Measured: []faults.KV{{Key: "sql.protocol", Value: "simple"}}, // for the CPU cost model, whose default is prepared
		Profile:  faults.Profile{Config: []faults.Dim{faults.Vary("synchronous-commit", "off")}},
	}
}

type config struct {
	initFile, scriptFile, checkFile scenario.File
	scale                           int64
	prepared                        bool
	definitions                     string
	quotedVariables                 string // warn, keep or replace
	schema                          string // of an application
}

func readConfig(v *scenario.Values) config {
	return config{
		initFile:   v.Param("sql.init", "SQL that creates and fills the tables; a script on pgbench's own tables needs none").File(),
		scriptFile: v.Param("sql.script", "one transaction, in pgbench's script syntax").Runtime().File(),
		checkFile:  v.Param("sql.check", "queries that must return only true after the final recovery").Runtime().File(),
		scale:      v.Param("sql.scale", "value of the variable :scale").Sometimes("2").Int(1, 1, 1<<31),
		definitions: v.Param("sql.define", "variables for the SQL files, which -D NAME=VALUE sets").
			Text(noDefinitions, "NAME=VALUE,NAME=VALUE,..."),
		quotedVariables: v.Param("sql.quoted-variables", "what to do with :name inside quotes in sql.script: replace it as pgbench does, keep it, or keep it and warn").
			Runtime().Choice("replace", "warn", "keep", "replace"),
		prepared: v.Param("sql.protocol", "how the script's statements are sent, like pgbench -M").Sometimes("prepared").
			Runtime().Choice("simple", "simple", "prepared") == "prepared",
	}
}

// workload is what checked and measured runs share.
type workload struct {
	config
	env                 *scenario.Env
	init, script, check *script.Script
	parseErrors         []*script.LineError
	started, completed  int64       // runs of the script by all clients
	defined             []faults.KV // by sql.define
	failures            int         // consecutive runs of the script that did not commit
	writes              run.Writes
	isAuditing          bool // what an invariant writes is no work of the clients

	statements []statement     // of a checked run, in the order in which they ended
	committed  map[string]bool // by application_name: a commit is not acknowledged yet; nil for a script

	// What attribute needs:
	runs       []scriptRun
	isControl  bool
	attributed bool
}

func (w *workload) hasOwnScript() bool {
	return w.initFile != scenario.BuiltinFile || w.scriptFile != scenario.BuiltinFile
}

var namesPgbenchTable = regexp.MustCompile(`(?i)\bpgbench_(accounts|branches|history|tellers)\b`)

// needsPgbenchTables reports whether the tables of "pgbench -i" stand in for a missing sql.init.
func (w *workload) needsPgbenchTables() bool {
	return w.initFile == scenario.BuiltinFile && slices.ContainsFunc(w.script.Statements(), namesPgbenchTable.MatchString)
}

func newWorkload(env *scenario.Env) (w *workload, err error) {
	w = &workload{config: readConfig(env.Values), env: env, check: &script.Script{}}
	if w.defined, err = parseDefinitions(w.definitions); err != nil {
		return nil, scenario.InputError{Err: err}
	}
	if w.init, err = w.readScript("init", w.initFile); err != nil {
		return nil, err
	}
	if w.script, err = w.readScript("script", w.scriptFile); err != nil {
		return nil, err
	}
	if w.needsPgbenchTables() {
		if w.init, err = w.readScript("pgbench", scenario.BuiltinFile); err != nil {
			return nil, err
		}
	}
	env.SetsAsyncCommit = slices.ContainsFunc(slices.Concat(w.init.Statements(), w.script.Statements()), func(text string) bool {
		return strings.Contains(strings.ToLower(text), "synchronous_commit")
	})
	if !w.hasOwnScript() && w.checkFile == scenario.BuiltinFile {
		w.check, err = w.readScript("check", w.checkFile)
		return w, err
	}
	if w.checkFile != scenario.BuiltinFile {
		if w.check, err = w.readScript("check", w.checkFile); err != nil {
			return nil, err
		}
	}
	return w, w.preflight()
}

// readScript adds errors in the file's backslash commands to w.parseErrors.
func (w *workload) readScript(role string, file scenario.File) (*script.Script, error) {
	if file == scenario.BuiltinFile {
		text, _ := builtin.ReadFile("builtin/" + role + ".sql")
		return script.Parse(builtinPrefix+role, string(text))
	}
	text, err := file.Read()
	if format := archiveFormat(text); format != "" {
		err = fmt.Errorf("%s is in pg_dump's %s format; convert it to SQL with: pg_restore -f dump.sql %[1]s", file.Path(), format)
	}
	if err != nil {
		return nil, fmt.Errorf("sql.%s: %w", role, err)
	}
	dialect := script.Psql
	if role == "script" && w.quotedVariables == "replace" {
		dialect = script.Pgbench
	}
	s, errs := script.ParseAll(file.Path(), text, dialect)
	if w.parseErrors = append(w.parseErrors, errs...); errs == nil && len(s.Statements()) == 0 {
		return nil, errors.New(file.Path() + " has no SQL statement")
	}
	return s, nil
}

// archiveFormat names the format of a dump that only pg_restore can read, or returns "".
func archiveFormat(contents string) string {
	const tarMagicOffset = 257
	switch {
	case strings.HasPrefix(contents, "PGDMP"):
		return "custom"
	case strings.HasPrefix(contents[min(len(contents), tarMagicOffset):], "ustar") && strings.Contains(contents[:tarMagicOffset], "\x00"):
		return "tar"
	}
	return ""
}

// newInterpreter defines pgbench's automatic variables. None depends on the plan's
// seed, because all seeds share one bulk load.
func (w *workload) newInterpreter(m host.Machine, clientID int, exec func(script.Statement) (*pgwire.Result, error)) *script.Interpreter {
	in := &script.Interpreter{Exec: exec, Sleep: m.Sleep, Random: pgrand.New(0)}
	in.Set("scale", w.scale)
	in.Set("client_id", int64(clientID))
	in.Set("default_seed", 1)
	for _, kv := range w.defined {
		in.Define(kv.Key, kv.Value)
	}
	return in
}

func (w *workload) listen(m host.Machine, backend db.Backend) {
	cfg := pgwire.Config{SharedCatalog: w.env.Endpoints.SharedCatalog, AsyncCommit: w.env.Settings.AsyncCommit, OnWriteEnd: w.countWrite,
		CommitLevel: string(w.env.CommitLevel())}
	if w.env.Metrics != nil {
		cfg.WALDiffers = w.env.Metrics.WALDiffers
	}
	if w.committed != nil {
		cfg.OnCommit = func(application string) {
			w.committed[application] = true
			m.Mark(CommitMark)
		}
	}
	pgwire.Serve(m, pgwire.Port, backend, cfg)
}

// countWrite is sql.Config.OnWriteEnd. Only the server knows which statements write, and which rows a rollback took back.
func (w *workload) countWrite(isEffective bool) {
	isOutsideWindow := w.env.Mode == scenario.Measured && w.env.Metrics != nil && !w.env.Metrics.Active
	if isOutsideWindow || w.isAuditing {
		return
	}

	w.writes.Add(isEffective)
	w.env.Recorder.Note(writeNote, func() string { return strconv.FormatBool(isEffective) })
}

func newBenchmark(env *scenario.Env) (*scenario.Benchmark, error) {
	w, err := newWorkload(env)
	if err != nil {
		return nil, err
	}
	env.Recorder.Writes = &w.writes
	env.OnServe(func(m host.Machine, backend db.Backend) { w.listen(m, env.TrackSessions(m, backend)) })
	b := &scenario.Benchmark{
		Types: []string{"script"}, Load: w.bulkLoad, Audit: w.audit,
		Bytes: 16 << 20, GrowthBytes: 200, // guesses; bulkLoad stops at the real limit
		Session: func(m host.Machine, router *scenario.Router, worker int) scenario.SessionTransaction {
			return w.newClient(m, router, worker).measure
		},
	}
	if w.needsPgbenchTables() {
		b.Bytes *= w.scale
		b.LoadReads = []string{"sql.script"}
	}
	return b, nil
}
