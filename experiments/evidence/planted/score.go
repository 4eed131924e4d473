package planted

import (
	"context"
	"crypto/sha256"
	"fmt"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"tornpage/experiments/harness/resume"
	"tornpage/experiments/harness/search"
	"tornpage/faults/zoo"
)

// Scoring is a run of the scoreboard.
type Scoring struct {
	Bugs    []zoo.Bug
	Trials  int                   // of each bug, over disjoint ranges of seeds
	Jobs    int                   // trials at a time; below 1: one
	With    func(zoo.Bug) Program // the program with a bug
	Without Program
	Shrink  bool            // also look for the smallest plan, once a bug
	Journal *resume.Journal // has the trials of an earlier run; nil: none are kept
	Step    func()          // if set, called after every trial, by one goroutine at a time

	// From is added to every seed.
	From uint64
	// Strategy draws the plans for bugs without hints; nil: the default.
	Strategy search.Strategy
	// CPU, if not 0, ends a trial once its runs have taken so much CPU time.
	CPU time.Duration
	// AnyFailure also ends a trial at an engine assertion, a panic, a hang or exhausted
	// memory, if the plan passes without the bug. Trial.Found then has that kind.
	AnyFailure bool
}

// Run scores all bugs. Beside an error are the trials that had ended.
func (s Scoring) Run(ctx context.Context) ([]zoo.Score, error) {
	jobs := max(1, s.Jobs)
	hunters := make(chan *hunter, jobs)
	shared := &survey{}
	for range jobs {
		h := &hunter{without: process{program: s.Without}, survey: shared, strategy: s.Strategy, cpu: s.CPU, anyFailure: s.AnyFailure}
		defer h.Close()
		hunters <- h
	}
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(jobs)
	var one sync.Mutex
	trials := make([]zoo.Trial, len(s.Bugs)*s.Trials)
	for i := range trials {
		b, trial := s.Bugs[i/s.Trials], i%s.Trials
		group.Go(func() error {
			if ctx.Err() != nil {
				return context.Cause(ctx)
			}
			h := <-hunters
			defer func() { hunters <- h }()
			t, err := s.trial(ctx, h, b, trial)
			if err != nil {
				return err
			}
			one.Lock()
			defer one.Unlock()
			trials[i] = t
			if s.Step != nil {
				s.Step()
			}
			return nil
		})
	}
	err := group.Wait()
	scores := make([]zoo.Score, len(s.Bugs))
	for i, b := range s.Bugs {
		ended := slices.DeleteFunc(trials[i*s.Trials:(i+1)*s.Trials:(i+1)*s.Trials], func(t zoo.Trial) bool { return t.Seeds == 0 })
		scores[i] = zoo.Score{Bug: b, Trials: ended}
	}
	return scores, err
}

// trial takes a trial from the journal, or runs it.
func (s Scoring) trial(ctx context.Context, h *hunter, b zoo.Bug, trial int) (zoo.Trial, error) {
	sum := sha256.Sum256(fmt.Append(nil, b)) // a bug that was changed is run again
	name := fmt.Sprintf("%s %x trial %d", b.Name, sum[:4], trial)
	if s.Strategy != nil && len(b.Hunts) == 0 {
		name += " " + s.Strategy.Name()
	}
	if s.CPU > 0 || s.From > 0 {
		name += fmt.Sprintf(" for %v from %d", s.CPU, s.From)
	}
	if s.AnyFailure {
		name += " any failure"
	}
	return resume.Once(s.Journal, name, func() (zoo.Trial, error) {
		h.use(s.With(b))
		t, err := h.Trial(ctx, b, s.From+rangeOf(trial))
		if err == nil && s.Shrink && trial == 0 && !t.Escaped() {
			t.Small, err = h.Shrink(ctx, t.Found)
		}
		return t, err
	})
}
