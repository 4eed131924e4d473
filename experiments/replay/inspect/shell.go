package inspect

import (
	"bufio"
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"sort"
	"strconv"
	"strings"
	"time"

	"tornpage/engine/page"
	"tornpage/experiments/harness/narrative"
	"tornpage/experiments/replay/moment"
	"tornpage/internal/format"
	"tornpage/sim/trace"
)

// shellHelp is what the prompt understands.
const shellHelp = `n [COUNT] [WORDS]     step forward COUNT events (default 1) that match the words
p [COUNT] [WORDS]     step back
list [COUNT] [WORDS]  print the next 20 or COUNT such events, and stay here
goto EVENT|TIME       go to an event, or to a time such as 302ms; a number alone works too
messages              messages in flight
state                 processes with their WAL positions and protocol state, active faults and torn pages
page REL/BLOCK        decode a page, in memory and on disk
wal [LSN]             WAL records around LSN (default: end of WAL)
ops                   running and recently finished operations
files                 files and their unsynced sectors
plan                  the plan's steps, with their numbers
inject STEP           add a step after this event, as in: inject for 50ms kill db
drop STEP             remove the step with this number or text
set KEY=VALUE...      change settings, as in: set quorum.scheme=4/6
save FILE             write the changed plan
quit

A word is a process, "fault", "mark", or any part of an event's text.
Only the word "all" includes the scheduler's events.
Examples: n fault, p mark db, n lost, list s6 receives`

// Shell reads commands, one on each line, starting at an event.
func (v *View) Shell(ctx context.Context, in io.Reader, here uint64) error {
	fmt.Fprintln(v.Err, "type help for a list of commands")
	lines := bufio.NewScanner(in)
	for {
		fmt.Fprintf(v.Err, "event %d> ", here)
		if !lines.Scan() {
			fmt.Fprintln(v.Err)
			break
		}
		word, rest, _ := strings.Cut(strings.Join(strings.Fields(lines.Text()), " "), " ")
		if word = cmp.Or(strings.ToLower(word), "n"); word == "quit" || word == "q" || word == "exit" {
			break
		}

		switch next, err := v.command(ctx, v.At(here), word, rest); {
		case err != nil:
			fmt.Fprintf(v.Err, "%v; type help for a list of commands\n", err)
		case next < 1 || next > v.Run.Events:
			fmt.Fprintf(v.Err, "the run has events 1 to %d\n", v.Run.Events)
		case next != here:
			here = next
			fmt.Fprintln(v.Out, v.Events[here-1])
		}
	}

	if err := lines.Err(); err != nil {
		return fmt.Errorf("cannot read a command: %w", err)
	}
	return nil
}

// command carries out one command and returns the event to go to, which is the present one to stay.
func (v *View) command(ctx context.Context, now *moment.Moment, word, rest string) (next uint64, err error) {
	here := now.Event.N
	if _, err := strconv.ParseUint(format.Ungrouped(word), 10, 64); err == nil && rest == "" {
		word, rest = "goto", word
	}
	switch word {
	case "n", "next", "p", "back", "prev", "list":
		return v.step(here, word, strings.Fields(strings.ToLower(rest)))
	case "goto":
		return v.findEvent(rest)
	case "messages":
		j, _ := v.look(now, Query{}) // an empty query takes no run
		for _, text := range j.InFlight {
			fmt.Fprintln(v.Out, text)
		}
		fmt.Fprintln(v.Out, format.Plural(len(j.InFlight), "message"), "in flight")
	case "state":
		return here, v.Show(now, Query{})
	case "page":
		id, err := ParsePage(rest)
		if err != nil {
			return here, err
		}
		return here, v.answer(now, Query{Page: &id})
	case "wal":
		lsn, err := ParseLSN(cmp.Or(rest, now.PositionOf("append").String()))
		if err != nil {
			return here, err
		}
		return here, v.answer(now, Query{Records: &lsn})
	case "ops":
		under, ended := now.Operations(10)
		fmt.Fprintf(v.Out, "recently finished\n  %s\nrunning\n  %s\n", strings.Join(opLines(ended), "\n  "), strings.Join(opLines(under), "\n  "))
	case "files":
		return here, v.answer(now, Query{Files: true})
	case "plan":
		for i, step := range v.Run.Plan.Steps {
			fmt.Fprintf(v.Out, "%d  %s\n", i+1, StepLine(step))
		}
		fmt.Fprintln(v.Out, format.Plural(len(v.Run.Plan.Steps), "step"))
	case "inject":
		return v.inject(ctx, here, rest)
	case "drop":
		return v.drop(ctx, here, rest)
	case "set":
		return v.set(ctx, here, strings.Fields(rest))
	case "save":
		return here, v.save(rest)
	case "help", "?":
		fmt.Fprintln(v.Err, shellHelp)
	default:
		return here, fmt.Errorf("unknown command %q", word)
	}
	return here, nil
}

// findEvent reads the number of an event, or a time. It returns the last event up to that time.
func (v *View) findEvent(text string) (uint64, error) {
	if n, err := strconv.ParseUint(format.Ungrouped(text), 10, 63); err == nil {
		return n, nil
	}
	at, err := time.ParseDuration(text)
	if err != nil {
		return 0, fmt.Errorf("goto %q: expected the number of an event, or a time", text)
	}
	return uint64(sort.Search(len(v.Events), func(i int) bool { return v.Events[i].At > at })), nil
}

func (v *View) answer(now *moment.Moment, q Query) error {
	j, err := v.look(now, q)
	if err == nil {
		v.showAnswer(now, q, j)
	}
	return err
}

// step returns where n and p lead, or prints the events of list.
func (v *View) step(here uint64, command string, words []string) (uint64, error) {
	count, direction := map[bool]uint64{false: 1, true: 20}[command == "list"], 1
	if command[0] == 'p' || command == "back" {
		direction = -1
	}
	if len(words) > 0 {
		if n, err := strconv.ParseUint(format.Ungrouped(words[0]), 10, 63); err == nil {
			count, words = n, words[1:]
		}
	}

	found := here
	for i := int(here) - 1 + direction; count > 0 && 0 <= i && i < len(v.Events); i += direction {
		if e := v.Events[i]; v.matches(e, words) {
			if found, count = e.N, count-1; command == "list" {
				fmt.Fprintln(v.Out, e)
			}
		}
	}

	switch {
	case count > 0 && found == here:
		fmt.Fprintf(v.Err, "no such event in that direction; the run has events 1 to %d\n", v.Run.Events)
	case command != "list":
		return found, nil
	}
	return here, nil
}

// matches reports whether an event fits all the words of a search.
func (v *View) matches(e narrative.Event, words []string) bool {
	differs := func(word string) bool {
		switch {
		case word == "all":
			return false
		case word == "fault":
			return !e.IsFault
		case word == "mark":
			return e.Kind != trace.Mark
		case slices.Contains(v.Run.Record().Processes, word):
			return e.Process != word
		}
		return !strings.Contains(strings.ToLower(e.Text), word)
	}
	return (!e.IsScheduling() || slices.Contains(words, "all")) && !slices.ContainsFunc(words, differs)
}

// ParsePage reads REL/BLOCK; RELvm is a relation's visibility map.
func ParsePage(text string) (id page.ID, err error) {
	rel, block, ok := strings.Cut(text, "/")
	rel, vm := strings.CutSuffix(rel, "vm")
	r, err1 := strconv.ParseUint(rel, 10, 31)
	b, err2 := strconv.ParseUint(block, 10, 32)
	if !ok || err1 != nil || err2 != nil {
		return id, fmt.Errorf("page %q: expected REL/BLOCK, or RELvm/BLOCK", text)
	}
	id = page.ID{Rel: page.Rel(r), Block: uint32(b)}
	if vm {
		id.Rel = id.Rel.VM()
	}
	return id, nil
}

// ParseLSN reads a position such as 0/1FD8.
func ParseLSN(text string) (page.LSN, error) {
	high, low, ok := strings.Cut(text, "/")
	h, err1 := strconv.ParseUint(high, 16, 32)
	l, err2 := strconv.ParseUint(low, 16, 32)
	if !ok || err1 != nil || err2 != nil {
		return 0, fmt.Errorf("LSN %q: expected a form like 0/1FD8", text)
	}
	return page.LSN(h<<32 | l), nil
}
