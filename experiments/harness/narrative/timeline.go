package narrative

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"tornpage/faults"
	"tornpage/internal/format"
	"tornpage/sim/trace"
)

// Entry is one line of a timeline: a step of the plan, a crash, or something that a server did.
// Equal faults on several targets at one instant share an Entry.
type Entry struct {
	Instant
	Kind       trace.Kind // Fault, PowerOff, Kill, Exit, Panic, Boot, or Mark for a server's own action
	Text, More string     // a sentence, and optional further ones
	Names      []string   // of the processes, machines or disks
	Steps      []int      // that brought it about, from 1

	IsEnd    bool // of a fault
	IsFinal  bool // it is the final power cut
	TorePage bool
	IsGrave  bool   // the server has discarded data
	Losses   Losses // of a power failure
	Boot     *Boot  // that begins or ends

	shape   string // equal for entries that can be merged; "": never
	targets []string
}

// Weight says how much of the run's state an entry has changed, from 1 to 3. A short timeline keeps the heaviest.
func (e Entry) Weight() int {
	switch {
	case e.TorePage, e.IsGrave, e.Losses.String() != "", e.Kind == trace.Exit, e.Kind == trace.Panic:
		return 3
	case e.IsEnd, e.Kind == trace.Boot:
		return 1
	}
	return 2
}

// Timeline returns the run's entries in order. It leaves out the faults that affected nothing,
// and never merges one of the steps apart with one of the others.
func (r *Record) Timeline(isServer func(process string) bool, apart []int) (merged []Entry) {
	all := slices.Concat(r.stepEntries(), r.actionEntries())
	for _, t := range r.Transitions(isServer) {
		if isIdle := t.Cut != nil && t.Cut.Final && len(t.Cut.Disks) == 0; !isIdle {
			all = append(all, r.entryOf(t))
		}
	}
	slices.SortStableFunc(all, func(a, b Entry) int { return cmp.Compare(a.Event, b.Event) })

	isApart := func(e Entry) bool { return e.Steps != nil && slices.Contains(apart, e.Steps[0]) }
	instant := 0 // the first index in merged with the present time
	for _, e := range all {
		if instant < len(merged) && merged[instant].At != e.At {
			instant = len(merged)
		}
		i := slices.IndexFunc(merged[instant:], func(m Entry) bool { return e.shape != "" && m.shape == e.shape && isApart(m) == isApart(e) })
		if i < 0 {
			merged = append(merged, e)
		} else {
			merged[instant+i].merge(e)
		}
	}

	for i, e := range merged {
		if e.Kind == trace.PowerOff {
			merged[i].More = e.Losses.String()
		}
	}
	return merged
}

func (e *Entry) merge(other Entry) {
	e.Names, e.Steps, e.targets = union(e.Names, other.Names), union(e.Steps, other.Steps), union(e.targets, other.targets)
	e.Losses, e.TorePage = e.Losses.Plus(other.Losses), e.TorePage || other.TorePage

	switch {
	case e.IsFinal:
		e.Text = "All servers with disks lose power, as at the end of every run."
	case e.Kind == trace.PowerOff:
		e.Text = format.List(e.Names) + " lose power."
	case e.Kind == trace.Kill:
		e.Text = format.List(e.Names) + " are killed; their files and the OS page cache survive."
	case len(e.targets) > 1:
		e.More = "Likewise " + format.List(e.targets[1:]) + "."
	}
}

func (r *Record) stepEntries() (all []Entry) {
	for _, s := range r.Steps {
		info := faults.Describe(s.Action)
		if info.Sentence == nil || s.Hits == 0 && !isSwitchover(s.Action) {
			continue
		}

		e := Entry{Instant: Instant{s.Event, s.From}, Kind: trace.Fault, Text: info.Sentence(), Names: []string{s.Lane()}, Steps: []int{s.Number}}
		e.shape, e.targets = strings.Replace(s.Action.String(), info.Text, "", 1), []string{info.Text}
		all = append(all, e)

		if s.EndEvent != 0 {
			e.Instant, e.Text, e.Steps, e.IsEnd = Instant{s.EndEvent, s.To}, fmt.Sprintf("The fault %q ends.", s.Action), nil, true
			e.shape += " ends"
			all = append(all, e)
		}
	}
	return all
}

// actionEntries returns the first time that each server did each thing.
func (r *Record) actionEntries() (all []Entry) {
	if r.log == nil {
		return nil
	}

	seen := map[string]bool{}
	for _, m := range r.log.actions {
		if text := m.process + " " + m.Source + "."; !seen[text] {
			seen[text] = true
			e := Entry{Instant: Instant{m.event, m.at}, Kind: trace.Mark, Text: text, Names: []string{m.process}}
			e.IsGrave = m.Event == Discarded
			all = append(all, e)
		}
	}
	return all
}

func (r *Record) entryOf(t Transition) Entry {
	e := Entry{Instant: t.Instant, Kind: t.Kind, Names: []string{t.Name}, Boot: t.Boot}
	if t.Step > 0 {
		e.Steps = []int{t.Step}
	}

	switch t.Kind {
	case trace.Boot:
		if e.Text = t.Name + " starts."; t.Boot.Number > 1 {
			e.Text = t.Name + " starts again."
		}
	case trace.Panic:
		e.Text = t.Name + " panics."
	case trace.Kill:
		e.Text = t.Name + " is killed; its files and the OS page cache survive."
		if e.More, e.TorePage = r.tornByKill(t.Boot); e.More == "" {
			e.shape = "kill"
		}
	case trace.PowerOff:
		e.Text, e.shape, e.Losses, e.IsFinal = t.Name+" loses power.", "power-off", r.LossesOf(*t.Cut), t.Cut.Final
		if e.TorePage = e.Losses.TornPages > 0; e.IsFinal {
			e.Text, e.shape = t.Name+" loses power, as at the end of every run.", "final"
		}
	case trace.Exit:
		reason := cmp.Or(r.Reason(t.Boot.ExitReason()), "its boot function returned")
		e.Text = fmt.Sprintf("%s exits: %s.", t.Name, strings.TrimSuffix(reason, "."))
		if t.Repeats == 1 {
			e.More = "The next start fails the same way."
		} else if t.Repeats > 1 {
			e.More = fmt.Sprintf("The next %s starts fail the same way.", format.Count(t.Repeats))
		}
	}
	return e
}

// Reason returns a server's error as reports show it.
func (s System) Reason(text string) string {
	const longest = 300
	if s.Shorten != nil {
		text = s.Shorten(text)
	}
	return Truncate(text, longest)
}

// longWord matches a value that would crowd out the rest of a message, and captures its start and its final punctuation.
var longWord = regexp.MustCompile(`(\S{40})\S{60,}?(["':,]*(?:\s|$))`)

// Truncate limits a text to about so many letters.
func Truncate(text string, letters int) string {
	if len(text) > letters {
		text = longWord.ReplaceAllString(text, "$1...$2")
	}
	if r := []rune(text); len(r) > letters {
		return string(r[:letters]) + "..."
	}
	return text
}
