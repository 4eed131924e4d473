package faults

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"tornpage/internal/textin"
)

// position is a line and column of a plan's text.
type position struct {
	line, col int
	hint      string // names a look-alike character in the word there
}

// part identifies something in a plan whose position the parser records.
type part struct {
	line  string // "scenario", "config" or "step"
	index int    // of the setting or step, from 1; 0 is the scenario's name
}

// partError is an error about a part of a plan that was found after parsing.
type partError struct {
	part part
	err  error
}

func (e *partError) Error() string { return e.err.Error() }
func (e *partError) Unwrap() error { return e.err }

// recordPosition notes that a part of the plan starts at w.
func (p *parser) recordPosition(what part, w word) {
	if p.positions != nil {
		p.positions[what] = position{p.line, w.col, textin.LookAlikeHint(w.text)}
	}
}

// Locate adds the file name to an error about the plan parsed from text. If the
// error comes from Values, Names.Check or NormalizeSettings, the result is a
// SyntaxError with the line and column of the setting or step.
func Locate(file, text string, err error) error {
	if about, ok := errors.AsType[*partError](err); ok {
		p := parser{positions: map[part]position{}}
		_ = p.parse(text) // positions before a syntax error are still valid
		if at, ok := p.positions[about.part]; ok {
			return &SyntaxError{File: file, Line: at.line, Col: at.col, Msg: about.Error() + at.hint}
		}
	}
	return fmt.Errorf("%s: %w", file, err)
}

// ScenarioError marks err as being about a plan's scenario name, for Locate.
func ScenarioError(err error) error { return &partError{part{line: "scenario"}, err} }

// LengthError marks err, which may be nil, as being about the step that ends last, for Locate.
// It spells that time out, since the usual cause is a wrong unit, as in "200m".
func LengthError(p Plan, err error) error {
	last, end := 0, time.Duration(0)
	for i, s := range p.Steps {
		if stepEnd := s.Trigger.Time + s.Trigger.Delay + s.For; stepEnd > end {
			last, end = i+1, stepEnd
		}
	}

	if err == nil || last == 0 {
		return err
	}
	return &partError{part{"step", last}, fmt.Errorf("step %d ends after %v: %w", last, end, err)}
}

// NormalizePlan is Plan.NormalizeSettings with these aliases.
func (more Aliases) NormalizePlan(p Plan, params, config []string) (_ Plan, err error) {
	if p.Params, err = more.normalizeLine("scenario", p.Params, params, "a config line", config); err == nil {
		p.Config, err = more.normalizeLine("config", p.Config, config, "the scenario line", params)
	}
	return p, err
}

func (more Aliases) normalizeLine(line string, kvs []KV, keys []string, otherLine string, otherKeys []string) (normalized []KV, _ error) {
	known := slices.Concat(keys, otherKeys)
	for i, typed := range kvs {
		kv, err := more.Normalize(typed, known)
		previous, duplicate := Lookup(normalized, kv.Key)
		switch {
		case err != nil:
		case !slices.Contains(keys, kv.Key):
			err = fmt.Errorf("setting %q belongs on %s", typed.Key, otherLine)
		case duplicate:
			err = fmt.Errorf("%s sets %s a second time; it is already %s", typed.Key, kv.Key, quote(previous))
		}
		if err != nil {
			return nil, &partError{part{line, i + 1}, err}
		}
		normalized = append(normalized, kv)
	}
	return normalized, nil
}

// SettingError is an error about the value of a setting.
type SettingError struct {
	Line string // "scenario" or "config"
	Key  string
	Err  error
}

// Error names the line and the key.
func (e *SettingError) Error() string { return fmt.Sprintf("%s: %s: %v", e.Line, e.Key, e.Err) }

// Unwrap returns what is wrong with the value.
func (e *SettingError) Unwrap() error { return e.Err }
