package rig

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"gonum.org/v1/gonum/floats"

	"tornpage/experiments/evidence/fidelity/rig/rigcase"
	"tornpage/experiments/study"
	"tornpage/internal/textin"
)

// samples are one figure of all runs of a case. They are positive.
type samples []float64

func (s samples) mean() float64 { return floats.Sum(s) / float64(len(s)) }

// agree reports whether there are runs, and the highest exceeds the lowest by at most a fraction.
func (s samples) agree(fraction float64) bool {
	return len(s) > 0 && slices.Max(s) <= (1+fraction)*slices.Min(s)
}

// setup is a case, its measurements if there are any, and its simulation once that has run.
type setup struct {
	rigcase.Case
	throughput, p99, walBytes samples
	recovery                  samples // seconds
	replayed                  samples // transactions per second
	busy                      bool    // the machine was short of CPU during a run
	simulation                *study.Arm
}

func (s *setup) simulated(metric string) float64 { return s.simulation.Metrics[metric].Median }

// name is the case as it was given.
func (s *setup) name() string {
	if words := strings.Fields(s.Text); len(words) > 0 {
		return strings.Join(words, " ")
	}
	return "(defaults)"
}

// setups are distinct cases, in the order of their first mention.
type setups []*setup

// add returns the setup of a case. Two texts that mean the same give the same setup.
func (all *setups) add(text string) (*setup, error) {
	c, err := rigcase.Parse(text)
	if err != nil {
		return nil, err
	}
	for _, s := range *all {
		if len(s.DifferentKeys(&c)) == 0 {
			return s, nil
		}
	}
	*all = append(*all, &setup{Case: c})
	return (*all)[len(*all)-1], nil
}

// addResults reads a results file of the rig. name is for messages.
func (all *setups) addResults(name, text string) error {
	text, err := textin.Decode(text)
	if err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	if strings.TrimSpace(text) == "" {
		return fmt.Errorf("%s has no results", name)
	}
	for i, line := range strings.Split(text, "\n") {
		if strings.TrimSpace(line) == "" {
			continue
		}
		if err := all.addResult(line); err != nil {
			return fmt.Errorf("%s:%d: %w", name, i+1, err)
		}
	}
	return nil
}

func (all *setups) addResult(line string) error {
	var r struct {
		rigcase.Result
		Case *string `json:"case"` // an empty case is valid, but a missing one is not
	}
	if textin.IndexInvalid(line) >= 0 {
		return textin.ErrNotUTF8
	}
	r.IdleCores = rigcase.MinIdleCores // if the line does not say
	if err := json.Unmarshal([]byte(line), &r); err != nil {
		return fmt.Errorf("expected one JSON object on each line, as the rig prints them: %w", err)
	}
	if r.Case == nil || r.Throughput <= 0 || r.P99MS <= 0 {
		return errors.New(`a result needs "case", and "txn_per_s" and "p99_ms" above 0`)
	}
	s, err := all.add(*r.Case)
	if err != nil {
		return err
	}
	s.throughput, s.p99 = append(s.throughput, r.Throughput), append(s.p99, r.P99MS)
	s.busy = s.busy || r.IdleCores < rigcase.MinIdleCores
	if r.RecoverySeconds > 0 {
		s.recovery = append(s.recovery, r.RecoverySeconds)
	}
	if r.PostgresCounters != nil && r.ReplayRate > 0 {
		s.replayed = append(s.replayed, r.ReplayRate)
	}
	if r.PostgresCounters != nil && r.WALBytesPerTxn > 0 {
		s.walBytes = append(s.walBytes, float64(r.WALBytesPerTxn))
	}
	return nil
}
