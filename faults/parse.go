package faults

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"tornpage/internal/suggest"
	"tornpage/internal/textin"
)

// parser reads a plan, line by line.
type parser struct {
	scanner
	plan    Plan
	pending []string // comment lines that wait for their step
	seeded  bool     // the seed line was read

	positions map[part]position // nil unless Locate needs them
}

// Parse reads a plan; file names it in errors, which are SyntaxErrors and stop
// at the first mistake. See doc.go for the grammar and the variations accepted.
func Parse(file, text string) (Plan, error) {
	p := &parser{scanner: scanner{file: file}}
	if len(text) > MaxText {
		p.line = 1
		return Plan{}, p.errorAt(1, "the text has %d bytes, above the limit of %d; %s", len(text), MaxText, copyOutHint)
	}
	if err := p.parse(text); err != nil {
		return Plan{}, err
	}
	return p.plan, nil
}

func (p *parser) parse(contents string) (err error) {
	if p.rest, err = textin.Decode(contents); err != nil {
		p.line = 1
		return p.errorAt(1, "%v", err)
	}

	if err := p.magicLine(); err != nil {
		return err
	}
	for p.nextLine() {
		if p.hasNote {
			p.pending = append(p.pending, p.comment)
		}
		if len(p.words) == 0 {
			continue
		}
		if err := p.statement(); err != nil {
			return err
		}
		if p.more() {
			return p.errorIn(p.words[p.next], "expected the end of the line, found %s", quote(p.peek()))
		}
	}
	// A comment without a step below it joins those of the head.
	p.plan.Comment = append(p.plan.Comment, p.pending...)
	p.line++
	for _, need := range []struct {
		line  string
		there bool
	}{{"scenario", p.plan.Scenario != ""}, {"seed", p.seeded}} {
		if !need.there {
			return p.errorAt(1, "expected a %q line, found the end of the plan", need.line)
		}
	}
	if err := p.plan.Check(); err != nil {
		return p.errorAt(1, "%s", err.Error())
	}
	return nil
}

const copyOutHint = "if the plan is inside another document, copy it out into a file of its own"

// embeddedHeader matches the first line of a plan or bundle anywhere in a text.
var embeddedHeader = regexp.MustCompile(`(?i)tornpage (plan|bundle) \d`)

func (p *parser) magicLine() error {
	for !p.more() {
		if !p.nextLine() {
			p.line = 1
			return p.errorAt(1, "the file is empty; a plan starts with %q", magic)
		}
		if p.hasNote {
			p.pending = append(p.pending, p.comment)
		}
	}
	found := make([]string, 0, 3)
	for _, w := range p.words[:min(len(p.words), 4)] {
		found = append(found, w.text)
	}
	line := strings.Join(found, " ")
	switch {
	case strings.EqualFold(line, magic):
		return nil
	case len(found) == 3 && strings.HasPrefix(magic, found[0]+" "+found[1]+" "):
		return p.errorIn(p.words[2], "expected version 1 of the plan format, found %s", quote(found[2]))
	}

	others := p.text[p.words[0].col:] + "\n" + p.rest // without the first byte, so that a mistyped header does not match
	if at := embeddedHeader.FindStringSubmatchIndex(others); at != nil {
		p.line += strings.Count(others[:at[0]], "\n")
		kind := strings.ToLower(others[at[2]:at[3]])
		return p.errorAt(1, "a %s starts in this line, after other text; copy it out into a file of its own", kind)
	}
	return p.errorAt(1, "expected %q as the first line, found %s", magic, quote(line))
}

// statement reads one line that is not blank.
func (p *parser) statement() error {
	w, err := p.takeKeyword("a line")
	if err != nil {
		return err
	}
	switch w.text {
	case "tornpage":
		if p.accept("plan") {
			return p.errorIn(w, "a second plan starts here; keep one plan per file")
		}
	case "scenario", "config", "seed":
		if len(p.plan.Steps) > 0 {
			return p.errorIn(w, "the %s line must come before the first step", w.text)
		}
		p.plan.Comment, p.pending = append(p.plan.Comment, p.pending...), nil
	}
	switch w.text {
	case "scenario":
		return p.scenario(w)
	case "config":
		if !p.more() {
			return p.errorAt(p.end, "expected key=value, found the end of the line")
		}
		return p.settingsLine("config")
	case "seed":
		return p.seed(w)
	case "at", "after":
		return p.step(w)
	}
	if strings.Contains(w.text, "=") && !strings.HasPrefix(w.text, "seed=") {
		return p.errorIn(w, "a setting needs a keyword; did you mean %s?", quote("config "+w.text))
	}
	if slices.Contains(verbs, w.text) {
		return p.errorIn(w, "a step starts with its time, as in %q", exampleStep)
	}

	keywords := []string{"scenario", "config", "seed", "at", "after"}
	if suggest.Closest(w.text, keywords) == "" && p.lookAlikeHint(w.col) == "" {
		return p.errorIn(w, "expected a keyword (%s), found %s; %s", list(keywords), quote(w.text), copyOutHint)
	}
	return p.unknown("keyword", w, keywords)
}

func (p *parser) scenario(w word) (err error) {
	if p.plan.Scenario != "" {
		return p.errorIn(w, "the scenario is given twice; it is already %q", p.plan.Scenario)
	}
	if p.plan.Scenario, err = p.takeName("scenario", true); err != nil {
		return err
	}
	p.recordPosition(part{line: "scenario"}, p.words[p.next-1])
	return p.settingsLine("scenario")
}

// settingsLine reads the rest of a scenario or config line into the plan.
func (p *parser) settingsLine(line string) (err error) {
	kvs := &p.plan.Config
	if line == "scenario" {
		kvs = &p.plan.Params
	}
	*kvs, err = p.settings(line, *kvs)
	return err
}

func (p *parser) seed(w word) error {
	if p.seeded {
		return p.errorIn(w, "the seed is given twice; it is already %d", p.plan.Seed)
	}
	n, err := p.takeNumber("a seed")
	p.plan.Seed, p.seeded = n, true
	return err
}

func (p *parser) takeNumber(what string) (uint64, error) {
	w, err := p.take(what)
	if err != nil {
		return 0, err
	}
	n, ok := wholeNumber(w.text)
	if !ok {
		return 0, p.errorIn(w, "expected %s, a whole number below 2^64, found %s", what, quote(w.text))
	}
	return n, nil
}

// settings reads key=value words to the end of the line.
func (p *parser) settings(line string, kvs []KV) ([]KV, error) {
	for p.more() {
		w, err := p.take("key=value")
		if err != nil {
			return nil, err
		}
		key, value, ok := strings.Cut(w.text, "=")
		if !ok || value == "" {
			return nil, p.errorIn(w, "expected key=value, found %s", quote(w.text))
		}
		if err := checkName("key", key); err != nil {
			return nil, p.wrap(w, err)
		}
		if err := checkValue(value); err != nil {
			return nil, p.errorIn(w, "value of %q %v", key, err)
		}
		if len(kvs) >= maxSettings {
			return nil, p.errorIn(w, "%s has more than %d settings", line, maxSettings)
		}
		if before, ok := Lookup(kvs, key); ok {
			return nil, p.errorIn(w, "key %q is given twice; it is already %s", key, quote(before))
		}
		kvs = append(kvs, KV{key, value})
		p.recordPosition(part{line, len(kvs)}, w)
	}
	return kvs, nil
}

const exampleStep = "at 200ms for 100ms kill db"

func (p *parser) step(first word) error {
	if len(p.plan.Steps) >= MaxSteps {
		return p.errorIn(first, "step %d is above the limit of %d steps", len(p.plan.Steps)+1, MaxSteps)
	}
	s := Step{Comment: p.pending}
	p.pending = nil
	var err error
	if first.text == "at" {
		s.Trigger.Time, err = p.duration("a time since the start, for example 120ms")
	} else {
		s.Trigger, err = p.after()
	}
	if err != nil {
		return err
	}
	forWord := word{col: p.end}
	if strings.EqualFold(p.peek(), "for") {
		forWord = p.words[p.next]
		p.next++
		if s.For, err = p.duration("a duration, for example 2s"); err != nil {
			return err
		}
		if s.For == 0 {
			return p.errorIn(forWord, "\"for 0s\" would undo the action at once; leave it out to keep the action")
		}
	}
	action := word{col: p.end}
	if p.more() {
		action = p.words[p.next]
	}
	actionWords := p.words[p.next:]
	s.Action, err = p.action()
	lateFor := slices.IndexFunc(actionWords, func(w word) bool { return strings.EqualFold(w.text, "for") })
	if lateFor > 0 && (err != nil || p.more()) { // in a valid action, "for" is a name
		return p.errorIn(actionWords[lateFor], "\"for\" goes before the action, as in %q", exampleStep)
	} else if err != nil {
		return err
	}
	if err := s.Action.descriptor().check(s.Action); err != nil {
		return p.wrap(action, err)
	}
	if s.For != 0 && !Lasting(s.Action) {
		return p.errorIn(forWord, "%q is instantaneous and takes no \"for\"", s.Action.String())
	}
	p.plan.Steps = append(p.plan.Steps, s)
	p.recordPosition(part{"step", len(p.plan.Steps)}, first)
	return nil
}

// after reads a trigger by event or mark, behind "after".
func (p *parser) after() (t Trigger, err error) {
	if p.accept("event") {
		t.Kind = AfterEvent
		t.Event, err = p.count("an event number")
	} else {
		t.Kind = AfterMark
		if t.Count, err = p.count("\"event\", or how many times a mark is reached"); err != nil {
			return t, err
		}
		if t.Mark, err = p.takeName("mark", true); err != nil {
			return t, err
		}
		if p.accept("on") {
			t.Host, err = p.takeName("host", false)
		}
	}
	if err != nil {
		return t, err
	}
	if p.accept("+") {
		t.Delay, err = p.duration("a delay, for example 10ms")
	} else if body, ok := strings.CutPrefix(p.peek(), "+"); ok {
		w := p.words[p.next]
		p.words[p.next] = word{body, w.col + 1}
		t.Delay, err = p.duration("a delay, for example 10ms")
	}
	return t, err
}

func (p *parser) count(what string) (uint64, error) {
	col := p.end
	if p.more() {
		col = p.words[p.next].col
	}
	n, err := p.takeNumber(what)
	if err == nil && n == 0 {
		err = p.errorAt(col, "expected %s from 1, found 0", what)
	}
	return n, err
}

// duration reads a time that is not negative.
func (p *parser) duration(what string) (time.Duration, error) {
	w, err := p.take(what)
	if err != nil {
		return 0, err
	}
	if isQuantity(w.text, p.peek()) {
		w.text += p.peek()
		p.next++
	}
	d, err := ParseDuration(w.text)
	if err == nil && d < 0 {
		err = fmt.Errorf("expected %s, found a negative one: %s", what, quote(w.text))
	}
	return d, p.wrap(w, err)
}
