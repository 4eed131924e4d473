// Package score saves the trials of the search benchmark, and turns them into tables with confidence intervals.
package score

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"sync"
)

// Side is one of the searches that the benchmark compares.
type Side struct {
	Name string // for the reader, such as a commit
	Code string // changes with anything that can change the search
}

// Mistake is a program with a bug that the searches must find.
type Mistake struct {
	Program, Name string
	Source        string // changes with the program's source
	HeldOut, Race bool
}

// Key identifies a trial. Trials with the same key differ only by the noise in their CPU time.
type Key struct {
	Code      string `json:"code"`
	Program   string `json:"program"`
	Mistake   string `json:"mistake"`
	Source    string `json:"source"`
	FirstSeed uint64 `json:"firstSeed"`
}

// NewKey returns the key of one side's search for a mistake.
func NewKey(side Side, m Mistake, firstSeed uint64) Key {
	return Key{Code: side.Code, Program: m.Program, Mistake: m.Name, Source: m.Source, FirstSeed: firstSeed}
}

// Trial is the result of one search for one mistake. Its times are CPU-seconds.
type Trial struct {
	Side string `json:"side"`
	Key
	Budget float64 `json:"budget"`
	Found  bool    `json:"found"` // within Budget
	CPU    float64 `json:"cpu"`
	Plans  int     `json:"plans"`

	// These describe the failing plan.
	Check    string   `json:"check,omitempty"`
	Strategy string   `json:"strategy,omitempty"`
	Comments []string `json:"comments,omitempty"`
}

func (t Trial) foundWithin(seconds float64) bool {
	return t.Found && t.CPU <= seconds
}

// Results holds trials. The zero value keeps them only in memory. Its methods may run concurrently.
type Results struct {
	mu     sync.Mutex
	trials map[Key][]Trial
	file   *os.File
}

// Open reads a file with one trial on each line, and appends later trials to it. It creates a missing file.
func Open(name string) (*Results, error) {
	file, err := os.OpenFile(name, os.O_RDWR|os.O_APPEND|os.O_CREATE, 0o644)
	if err != nil {
		return nil, err
	}

	r := &Results{}
	if err := r.read(file); err != nil {
		return nil, errors.Join(err, file.Close())
	}
	r.file = file
	return r, nil
}

func (r *Results) read(file *os.File) error {
	text, err := io.ReadAll(file)
	if err != nil {
		return err
	}

	number := 0
	for line := range bytes.Lines(text) {
		number++
		var trial Trial
		if json.Unmarshal(line, &trial) != nil || trial.Code == "" || !bytes.HasSuffix(line, []byte("\n")) {
			return fmt.Errorf("%s:%d: the line is not a complete trial; delete it, or name another file", file.Name(), number)
		}
		r.remember(trial)
	}
	return nil
}

func (r *Results) remember(trial Trial) {
	if r.trials == nil {
		r.trials = map[Key][]Trial{}
	}
	r.trials[trial.Key] = append(r.trials[trial.Key], trial)
}

// Add saves a trial.
func (r *Results) Add(trial Trial) error {
	r.mu.Lock()
	defer r.mu.Unlock()

	r.remember(trial)
	if r.file == nil {
		return nil
	}
	return json.NewEncoder(r.file).Encode(trial)
}

// Lookup returns the first trial that shows whether a search succeeds within a budget. A miss under a smaller budget does not.
func (r *Results) Lookup(key Key, budget float64) (Trial, bool) {
	r.mu.Lock()
	defer r.mu.Unlock()

	for _, trial := range r.trials[key] {
		if trial.Found || trial.Budget >= budget {
			return trial, true
		}
	}
	return Trial{}, false
}

// Close closes the file of Open.
func (r *Results) Close() error {
	return r.file.Close()
}
