// Package shelltest crash-tests a program that shell commands run and check. It is
// the implementation of "tornpage crash".
package shelltest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"tornpage/internal/crash"
	"tornpage/internal/crash/trace"
	"tornpage/internal/format"
	"tornpage/internal/pass"
)

// Options describes a crash test.
type Options struct {
	Dir     string // the initial files; it is only read
	Run     string // the workload
	Check   string // may be "" if Protocol is set
	Recover string // if set, this command is recorded on crash images and crashed in turn

	crash.Promises // with AtomicOnly, what the workload prints is not an acknowledgement

	Model      crash.Model // the harshest one to try
	SectorSize int64
	Fault      crash.Fault
	Images     int
	Seed       uint64
	Jobs       int
	Budget     time.Duration // for the search and the reduction; 0 is unlimited
	Timeout    time.Duration // of one check; 0 adapts to the check's speed
	RunTimeout time.Duration // of the workload; 0 is unlimited
	Protocol   bool          // fills Report.Protocol

	// Stage is called when a stage begins, with its number of steps or -1. The stage
	// calls step after each, and done at its end.
	Stage func(name string, steps int) (step, done func())
	Warn  func(message string)
}

// Report is the result of a crash test.
type Report struct {
	Dir         string           `json:"dir,omitzero"`
	Run         string           `json:"run,omitzero"`
	Check       string           `json:"check,omitzero"`
	SectorSize  int64            `json:"sector_size"`
	Seed        uint64           `json:"seed,omitzero"`
	Operations  int              `json:"operations"`
	Acks        int              `json:"acknowledgements"`
	Images      int              `json:"images"`
	Failed      int              `json:"failed"`
	Models      []crash.Coverage `json:"models"`
	Faults      int              `json:"runs_with_error,omitzero"`
	Recoveries  int              `json:"crashed_recoveries,omitzero"`
	Incomplete  bool             `json:"incomplete,omitzero"` // a warning says what the test cannot see
	OutOfTime   bool             `json:"out_of_time"`
	Interrupted bool             `json:"interrupted"`
	Seconds     float64          `json:"seconds"`
	Findings    []*Finding       `json:"findings"`
	Ungrouped   int              `json:"failed_with_unknown_cause,omitzero"`
	Controls    []crash.Control  `json:"controls,omitempty"`     // only after a search without failures
	Gaps        pass.Gaps        `json:"inconclusive,omitempty"` // why the controls allow no pass
	Warnings    []string         `json:"warnings,omitempty"`
	Remarks     []string         `json:"notes,omitempty"` // sentences about the recording
	Protocol    []crash.Event    `json:"protocol,omitempty"`

	// SeenAt is the value that $TORNPAGE_DIR had.
	SeenAt string `json:"-"`
}

// Finding is a cause of failures, with a reduced example.
type Finding struct {
	Message string `json:"message"` // see messageOf
	Output  string `json:"output"`  // the end of what the check printed
	crash.Explanation
	Images      int             `json:"images"`
	Symptoms    []crash.Symptom `json:"messages"`
	OtherPlaces []*crash.Place  `json:"other_places,omitempty"` // with the same mechanism
	Reduced     bool            `json:"reduced"`
	Repeatable  bool            `json:"repeatable"`
	File        string          `json:"file,omitzero"` // where the caller has saved it

	Image crash.Image `json:"-"`
	// Unshown points to the most frequent Symptoms with which Image does not fail. Each needs a file of its own.
	Unshown []*crash.Symptom `json:"-"`
}

// UndamagedError means that the check fails although no crash has happened.
type UndamagedError struct {
	When string
	*CheckError
}

func (e *UndamagedError) Error() string {
	return fmt.Sprintf("the check fails on the undamaged directory, %s: %s%s", e.When, e.Status, indented(e.Output))
}

// ErrWorkload is wrapped by the error about a workload that failed or did nothing.
var ErrWorkload = errors.New("the workload")

// ErrRunTimeout is wrapped by the error about a workload that did not end.
var ErrRunTimeout = errors.New("the workload did not end")

// InputError means that the directory cannot be tested.
type InputError struct{ error }

// session is one call of Run.
type session struct {
	Options
	*workspace
	report  *Report
	ctx     context.Context
	survey  *crash.Survey
	isBlind bool // the test cannot see every failure, however many images it checks
}

// Run records the workload and searches its crash images. When ctx is cancelled during
// the search, it returns what it has found so far.
func Run(ctx context.Context, o Options) (*Report, error) {
	began := time.Now()
	if err := trace.Probe(); err != nil {
		return nil, err
	}
	s := &session{Options: o, report: &Report{Dir: o.Dir, Run: o.Run, Check: o.Check, SectorSize: o.SectorSize, Seed: o.Seed, Findings: []*Finding{}}}
	s.report.Models = []crash.Coverage{}
	initial, copied, err := crash.Load(ctx, o.Dir)
	if err != nil {
		return nil, InputError{fmt.Errorf("cannot copy %s: %w", o.Dir, err)}
	}
	initial.SectorSize = o.SectorSize
	for _, link := range copied {
		s.warn("the symbolic link %v leads out of the directory, so the commands get a copy of its target instead", crash.Name(link))
	}
	for _, name := range slices.Sorted(maps.Keys(initial.DroppedXattrs)) {
		s.warn("the copies lack the extended attribute %q of %v; only user attributes and ACLs are copied", name, initial.DroppedXattrs[name])
	}
	if s.workspace, err = newWorkspace(o.Dir, o.Check, "", o.Jobs, o.Timeout); err != nil {
		return nil, err
	}
	defer s.close()
	s.ignoresOutput = o.AtomicOnly
	s.report.SeenAt = s.slots[0].dir()
	var abort context.CancelCauseFunc
	s.ctx, abort = context.WithCancelCause(ctx)
	defer abort(nil)
	s.survey = &crash.Survey{Model: o.Model, Seed: o.Seed, Jobs: o.Jobs, Check: func(job int, img crash.Image) error {
		failure, err := s.check(s.ctx, job, img)
		if err != nil {
			abort(err)
		} else if failure != nil {
			return failure
		}
		return nil
	}}
	if err := s.test(initial); err != nil {
		return nil, err
	} else if ctx.Err() == nil && s.ctx.Err() != nil {
		return nil, context.Cause(s.ctx)
	}
	s.report.Interrupted, s.report.Seconds = ctx.Err() != nil, time.Since(began).Seconds()
	return s.report, nil
}

func (s *session) warn(format string, args ...any) {
	message := fmt.Sprintf(format, args...)
	if slices.Contains(s.report.Warnings, message) {
		return
	}
	s.report.Warnings = append(s.report.Warnings, message)
	s.Warn(message)
}

func (s *session) test(initial *crash.Recording) error {
	if err := s.checkUndamaged(initial.Initial(), "before the workload"); err != nil {
		return err
	}
	began, counter := time.Now(), s.Fault.Counter()
	r, result, err := s.recordWorkload(initial, counter)
	if err != nil {
		return err
	}
	runTimeout := 10*time.Second + 5*time.Since(began)
	final := r.Final()
	s.report.Operations, s.report.Acks = r.Len()-len(final.Acked), len(final.Acked)
	if s.Protocol {
		s.report.Protocol = r.Protocol(s.Model)
	}
	if s.Options.Check == "" {
		return nil
	}
	s.notePaths(r)
	if err := s.checkUndamaged(final, "after the complete workload"); err != nil {
		return err
	}
	if spot := result.DescribeOutsideData(); spot != "" {
		s.warnBlind(spot)
	}
	var faults []crash.Fault
	if s.Fault.Kind != "" {
		if faults, err = s.Fault.Positions(counter.Calls, max(1, min(maxVariants, s.Images/10)), s.Seed); err != nil {
			return InputError{err}
		}
	}
	s.adaptTimeout()
	if err := s.tryInParallel(r); err != nil {
		return err
	}
	if err := s.search(r, faults, runTimeout); err != nil {
		return err
	}
	if s.report.Failed == 0 && s.ctx.Err() == nil {
		s.runControls(r)
	} else if s.ctx.Err() == nil {
		if failure, _ := s.check(s.ctx, 0, final); failure != nil {
			s.warn("after the search, the check also fails on the undamaged directory (%v), "+
				"so its other failures may not be due to crashes", failure)
		}
	}
	s.report.Incomplete = s.isBlind
	for i := range s.report.Models {
		c := &s.report.Models[i]
		c.Exhaustive, c.Incomplete = c.Exhaustive && !s.isBlind, s.isBlind
	}
	return nil
}

// tryInParallel checks the final image together with one that has lost all acknowledged work. If either
// verdict differs from the one that it gets alone, the checks share a port or a file, and the search uses one job.
func (s *session) tryInParallel(r *crash.Recording) error {
	if s.survey.Jobs == 1 {
		return nil
	}
	_, done := s.Stage("checking the undamaged directory", -1)
	defer done()

	images := []crash.Image{r.Initial(), r.Final()}
	images[0].Acked = images[1].Acked
	var failures [2]*CheckError
	var errs [2]error
	var jobs sync.WaitGroup
	for job, img := range images {
		jobs.Go(func() { failures[job], errs[job] = s.check(s.ctx, job, img) })
	}
	jobs.Wait()

	alone, err := s.check(s.ctx, 0, images[0])
	if err = cmp.Or(errs[0], errs[1], err); err != nil {
		return err
	}
	if failures[1] != nil || (failures[0] == nil) != (alone == nil) {
		s.survey.Jobs, s.survey.Interference = 1, cmp.Or(failures[1], failures[0], alone)
	}
	return nil
}

func (s *session) checkUndamaged(img crash.Image, when string) error {
	if s.Options.Check == "" {
		return nil
	}
	_, done := s.Stage("checking the undamaged directory", -1)
	defer done()
	failure, err := s.check(s.ctx, 0, img)
	if failure != nil {
		return &UndamagedError{when, failure}
	}
	return err
}

func (s *session) recordWorkload(initial *crash.Recording, counter *crash.Injector) (*crash.Recording, trace.Result, error) {
	_, done := s.Stage("recording the workload", -1)
	r, result, err := s.record(s.ctx, initial, s.Run, counter, s.RunTimeout)
	done()
	output := indented(crash.Printable(result.Output))
	for _, note := range result.Notes {
		output += "\nNote: " + note
	}
	switch {
	case result.TimedOut && s.ctx.Err() == nil:
		return nil, result, fmt.Errorf("%w within %s, and was killed after %s%s", ErrRunTimeout, format.Duration(s.RunTimeout),
			format.Plural(r.Len(), "operation"), output)
	case err != nil:
		return nil, result, fmt.Errorf("cannot record the workload: %w", err)
	case result.Failed():
		return nil, result, fmt.Errorf("%w failed with %s%s", ErrWorkload, result.Status(), output)
	case !r.ChangesFiles():
		return nil, result, fmt.Errorf("%w changed no file in $TORNPAGE_DIR before it exited%s", ErrWorkload, output)
	}
	s.report.Remarks = result.Notes
	if s.AtomicOnly {
		s.report.Remarks = append(s.report.Remarks, "Durability was not tested, because --atomic-only is set.")
	}
	s.warnAboutRecording(result)
	return r, result, nil
}
