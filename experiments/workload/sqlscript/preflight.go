package sqlscript

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"tornpage/engine/buffer"
	"tornpage/engine/compute"
	"tornpage/engine/compute/computetest"
	"tornpage/engine/db"
	"tornpage/engine/host"
	"tornpage/engine/pgwire"
	"tornpage/engine/sql"
	"tornpage/experiments/scenario"
	"tornpage/experiments/workload/internal/script"
	"tornpage/sim"
)

const notSupported, syntaxError, limitExceeded = "0A000", "42601", "54000"

// preflightKey is everything that the result of a preflight depends on.
type preflightKey struct {
	config
	measured bool
	offers   scenario.Features
	timeout  time.Duration // 0 unless the script calls pg_sleep
}

// preflights holds a func() error for each preflightKey, since every seed has the same files.
var preflights sync.Map

// preflight tries the user's files on a scratch database, so that their mistakes are refused
// before the run and not taken for failures of the design. The error lists them all.
func (w *workload) preflight() error {
	if w.env.BulkLoad { // it has only sql.init, and the run that needs the data has tried all files
		return nil
	}
	key := preflightKey{w.config, w.env.Mode == scenario.Measured, w.env.Offers, 0}
	if w.callsSleep() {
		key.timeout = w.env.Settings.Timeout
	}
	result, _ := preflights.LoadOrStore(key, sync.OnceValue(func() error {
		r := &rehearsal{workload: w, blockers: slices.Clone(w.parseErrors)}
		if err := onScratchDatabase(r.loadAndSurvey); err != nil || r.loaded {
			return cmp.Or(err, r.refusal())
		}
		return cmp.Or(onScratchDatabase(r.surveyWithoutData), r.refusal())
	}))
	return result.(func() error)()
}

func (w *workload) callsSleep() bool {
	return slices.ContainsFunc(w.script.Statements(), func(text string) bool { return strings.Contains(strings.ToLower(text), "pg_sleep") })
}

// refuseIfUnsupported refuses the run for a blocker that only its data revealed, such as
// an unsupported function in a branch of a trigger, or for one of the further SQLSTATEs. It returns err.
func (w *workload) refuseIfUnsupported(err error, further ...string) error {
	located, ok := errors.AsType[*script.LineError](err)
	isUsersChoice := ok && (!strings.HasPrefix(located.File, builtinPrefix) || strings.Contains(err.Error(), loadTooLarge))
	if isUsersChoice && w.env.Refusal == nil && hasState(err, append(further, notSupported, syntaxError)...) {
		w.env.Refusal = (&rehearsal{workload: w, blockers: []*script.LineError{located}}).refusal()
	}
	return err
}

// onScratchDatabase runs f in a simulation of its own, with an empty database in memory.
func onScratchDatabase(f func(host.Machine, db.Backend) error) error {
	result := errors.New("trying the SQL files did not finish: a statement waits for ever")
	var world *sim.World
	world, err := sim.New(sim.Config{MaxEvents: 1 << 62, Machines: []sim.Machine{{Name: "m", Zone: "a"}},
		Hosts: []sim.Host{{Name: "db", Machine: "m", Boot: func(m host.Machine) {
			cfg := compute.Config{Relational: true, Pool: buffer.Config{Frames: 1024}, Writer: buffer.WriterConfig{Delay: -1}}
			database, err := compute.Open(m, new(computetest.Mem).Boot(m), cfg)
			if err == nil {
				err = f(m, database)
			}
			result = err
			world.Stop()
		}}}})
	if err != nil {
		return err
	}
	defer world.Close()
	world.BootAll()
	world.Run(7 * 24 * time.Hour)
	if failure := world.Failure(); failure != nil {
		return failure
	}
	return result
}

// rehearsal collects the blockers: the lines that keep the files from running.
type rehearsal struct {
	*workload
	blockers  []*script.LineError
	loadError error // why sql.init failed, if no line is to blame
	loaded    bool  // sql.init ran to its end, with all its data
	// incomplete says that a table or column may be missing because of an earlier error.
	incomplete bool
}

// loadAndSurvey runs sql.init as the run will, and then tries the other files.
func (r *rehearsal) loadAndSurvey(m host.Machine, database db.Backend) error {
	if len(r.parseErrors) > 0 {
		r.incomplete = true
		return nil
	}
	var err error
	if r.env.Mode != scenario.Measured {
		err = r.loadDurably(m, database)
	} else if err = r.loadUpTo(m, database, maxCheckedLoad); isTooLarge(err) {
		return nil // the study's own load finds errors in the rest of the data
	}
	if located, ok := errors.AsType[*script.LineError](err); ok {
		r.blockers = append(r.blockers, located)
	} else {
		r.loadError = err
	}
	if r.loaded, r.incomplete = err == nil, err != nil; !r.loaded {
		return nil
	}
	return r.surveyClientFiles(m, database)
}

// surveyWithoutData finds the further blockers of a sql.init that failed or is too large.
func (r *rehearsal) surveyWithoutData(m host.Machine, database db.Backend) error {
	s, err := openDirect(m, sql.Local(database), func(*db.Stmt) error { return nil })
	if err != nil {
		return err
	}
	r.newInterpreter(m, 0, nil).Survey(r.init, func(st script.Statement, site script.Site) *pgwire.Result {
		result, err := s.execWithoutData(st)
		if hasState(err, notSupported, syntaxError) && !r.surveyTable(s, st, site) {
			r.block(st, site, err)
		}
		r.incomplete = r.incomplete || err != nil && !hasState(err, "22", "23") || site.Guessed || site.Conditional
		return result
	})
	s.Close()
	return r.surveyClientFiles(m, database)
}

var (
	changesRows      = regexp.MustCompile(`(?is)^(/\*.*?\*/\s*)*(insert|update|delete)\b`)
	endsTransaction  = regexp.MustCompile(`(?is)^(/\*.*?\*/\s*)*(rollback|abort|savepoint|release)\b`)
	keepsDefinitions = regexp.MustCompile(`(?is)^(/\*.*?\*/\s*)*(select|insert|update|delete|begin|start|commit|end|rollback|savepoint|release)\b`)
)

// execWithoutData runs a statement in a transaction of its own. It only plans those that
// change rows, and passes only the first rows to COPY.
func (s directSession) execWithoutData(st script.Statement) (*pgwire.Result, error) {
	const copySample = 16 << 10
	if len(st.CopyData) > copySample {
		st.CopyData = st.CopyData[:strings.LastIndexByte(st.CopyData[:copySample], '\n')+1]
	}
	if changesRows.MatchString(st.Text) {
		if parsed, _ := sql.Parse(st.Text); len(parsed) <= 1 { // several statements cannot be prepared together
			_, err := s.Prepare("", st.Text, nil)
			return nil, err
		}
	}
	if endsTransaction.MatchString(st.Text) {
		_, err := sql.Parse(st.Text)
		return nil, err
	}
	result, err := s.exec(st)
	if s.Status() != 'I' {
		err = cmp.Or(err, s.query("COMMIT"))
	}
	return result, err
}

// surveyClientFiles tries each statement of sql.script and sql.check once.
func (r *rehearsal) surveyClientFiles(m host.Machine, database db.Backend) error {
	s, err := openDirect(m, sql.Local(database), func(st *db.Stmt) error {
		if st.Level != db.ReadCommitted && !r.env.Offers.Has(scenario.RepeatableRead) {
			return db.Errorf(db.CodeNotSupported, "", "this design has no %v", st.Level)
		}
		return nil
	})
	if err != nil {
		return err
	}
	defer s.Close()
	for _, file := range []*script.Script{r.script, r.check} {
		in, failed := r.newInterpreter(m, 0, nil), false
		if in.Parameters = r.prepared && file == r.script; file == r.check {
			in.Set("completed", 0)
			in.Set("started", 0)
		}
		defines := slices.ContainsFunc(file.Statements(), func(text string) bool { return !keepsDefinitions.MatchString(text) })
		in.Survey(file, func(st script.Statement, site script.Site) *pgwire.Result {
			start := m.Now()
			result, err := s.execLikeClient(st, in.Parameters)
			if took, limit := m.Now()-start, r.env.Settings.Timeout; file == r.script && !site.Guessed && limit > 0 && took >= limit {
				r.block(st, site, fmt.Errorf("the statement takes %v, and clients wait only %v; raise the setting timeout", took, limit))
			}
			// Class 42 has unknown names and mismatched types, which need not be this statement's fault.
			certain := !r.incomplete && !site.Conditional && !site.Guessed && !(failed && defines)
			if hasState(err, notSupported, syntaxError) || certain && hasState(err, "42", "3F") {
				r.block(st, site, err)
			}
			if failed = failed || err != nil; s.Status() == 'E' {
				_ = s.query("ROLLBACK") // a scratch database has no faults
			}
			return result
		})
		r.incomplete = r.incomplete || defines && (failed || s.Status() != 'I')
		_ = s.query("ROLLBACK")
	}
	return nil
}

func (s directSession) execLikeClient(st script.Statement, prepared bool) (*pgwire.Result, error) {
	if st.CopyData != "" {
		return nil, &sql.Error{Code: notSupported, Message: errCopyOutsideInit.Error()}
	} else if !prepared {
		return s.exec(st)
	}
	statement, err := s.Prepare("", st.Text, nil)
	if err != nil {
		return nil, err
	}
	params := make([]sql.Value, min(len(st.Params), len(statement.Params)))
	for i := range params {
		if st.Params[i] != nil && err == nil {
			params[i], err = statement.Params[i].Decode(st.Params[i], false)
		}
	}
	if err != nil {
		return nil, err
	}
	out := &collector{}
	out.Columns(statement.Columns)
	return &out.result, cmp.Or(s.Execute(statement, params, out), s.Sync())
}

// block records the error of a statement, at the line that the error points to.
func (r *rehearsal) block(st script.Statement, site script.Site, err error) {
	e := sql.AsError(err)
	if site.Guessed && e.Code == syntaxError && guessedValue.MatchString(e.Message) {
		return // the variable holds a name or a clause
	}
	// The run's own load has reported the statement's first line.
	r.blockers = slices.DeleteFunc(r.blockers, func(b *script.LineError) bool {
		return b.File == site.File && b.Line == site.Line && b.Err.Error() == err.Error()
	})
	if e.Code == syntaxError && strings.HasSuffix(e.Message, `near ":"`) {
		err = fmt.Errorf(`%w; if this is a variable, define it with \set or -D`, err)
	}
	before := []rune(st.Text)
	before = before[:min(len(before), max(0, e.Position-1))]
	r.blockers = append(r.blockers, &script.LineError{File: site.File, Line: site.Line + strings.Count(string(before), "\n"), Err: err})
}

var guessedValue = regexp.MustCompile(`near "(1|\$\d+)"`)

// refusal lists the blockers by file and line, or returns nil.
func (r *rehearsal) refusal() error {
	const maxRepeats = 20 // of one message
	files := []string{r.initFile.Path(), r.scriptFile.Path(), r.checkFile.Path()}
	slices.SortStableFunc(r.blockers, func(a, b *script.LineError) int {
		return cmp.Or(cmp.Compare(slices.Index(files, a.File), slices.Index(files, b.File)), cmp.Compare(a.Line, b.Line))
	})
	var lines, repeated []string
	if r.loadError != nil {
		lines = append(lines, r.loadError.Error())
	}
	counts := map[string]int{}
	for _, b := range r.blockers {
		if counts[b.Err.Error()]++; counts[b.Err.Error()] <= maxRepeats {
			lines = append(lines, b.Error())
		} else if counts[b.Err.Error()] == maxRepeats+1 {
			repeated = append(repeated, b.Err.Error())
		}
	}
	for _, message := range repeated {
		lines = append(lines, fmt.Sprintf("%d more lines: %s", counts[message]-maxRepeats, message))
	}
	if lines == nil {
		return nil
	}
	reason := errors.New("the SQL cannot run; docs/tools/sql.md describes the supported subset")
	tooLarge := isTooLarge(r.loadError) || len(r.blockers) == 1 && isTooLarge(r.blockers[0])
	if r.env.Mode != scenario.Measured && len(lines) == 1 && tooLarge {
		reason = scenario.ErrTooLargeToCheck
	}
	return scenario.InputError{Err: fmt.Errorf("%w:\n  %s", reason, strings.Join(lines, "\n  "))}
}
