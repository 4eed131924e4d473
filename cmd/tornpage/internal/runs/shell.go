package runs

import (
	"bufio"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"tornpage/cmd/tornpage/internal/app"
	"tornpage/engine/page"
	"tornpage/experiments/replay/moment"
	"tornpage/internal/format"
)

// shellHelp is what the prompt understands.
const shellHelp = `n [COUNT] [WORDS]     step forward COUNT events (default 1) that match the words
p [COUNT] [WORDS]     step back
list [COUNT] [WORDS]  print the next 20 or COUNT such events, and stay here
goto EVENT            go to an event; the number alone works too
messages              messages in flight
state                 processes with their WAL positions, and active faults
page REL/BLOCK        decode a page, in memory and on disk
wal [LSN]             WAL records around LSN (default: end of WAL)
ops                   running and recently finished operations
files                 files and their unsynced sectors
quit

A word is a process, "fault", "mark", or any part of an event's text.
Only the word "all" includes the scheduler's events.
Examples: n fault, p mark db, n lost, list s6 receives`

// shell looks around in a run by commands, one a line. To go back it runs the
// plan again from its start.
func (v *view) shell(in io.Reader, at uint64, q query) error {
	lines := bufio.NewScanner(in)
	fmt.Fprintln(v.a.Err, "type help for a list of commands")
	first := true
	for at > 0 {
		var shown error
		err := v.walk(at, func(now *moment.Moment) uint64 {
			if first {
				shown = v.show(now, q)
			} else {
				fmt.Fprintln(v.a.Out, v.Events[now.Event.N-1])
			}
			first = false
			at = v.prompt(now, lines)
			return at
		})
		if shown != nil {
			return shown
		}
		if err != nil {
			return err
		}
	}
	if err := lines.Err(); err != nil {
		return fmt.Errorf("cannot read a command: %w", err)
	}
	v.a.Next("%s", v.g.again())
	return nil
}

// prompt answers commands until one goes to another event; 0: there are no more.
func (v *view) prompt(now *moment.Moment, lines *bufio.Scanner) uint64 {
	for {
		fmt.Fprintf(v.a.Err, "event %d> ", now.Event.N)
		if !lines.Scan() {
			fmt.Fprintln(v.a.Err)
			return 0
		}
		words := strings.Fields(strings.ToLower(lines.Text()))
		if len(words) == 0 {
			words = []string{"n"}
		}
		next, err := v.command(now, words[0], strings.Join(words[1:], " "))
		switch {
		case err == io.EOF:
			return 0
		case err != nil:
			fmt.Fprintf(v.a.Err, "%v; type help for a list of commands\n", err)
		case next == now.Event.N:
		case next < 1 || next > v.m.Events:
			fmt.Fprintf(v.a.Err, "the run has events 1 to %d\n", v.m.Events)
		default:
			return next
		}
	}
}

// command carries out one command and gives the event to go to: the present one
// to stay. io.EOF: it is over.
func (v *view) command(now *moment.Moment, word, rest string) (next uint64, err error) {
	here := now.Event.N
	if _, err := strconv.ParseUint(app.Ungrouped(word), 10, 64); err == nil && rest == "" {
		word, rest = "goto", word
	}
	switch word {
	case "n", "next", "p", "back", "prev", "list":
		return v.step(here, word, strings.Fields(rest))
	case "goto":
		if next, err = strconv.ParseUint(app.Ungrouped(rest), 10, 63); err != nil {
			return here, fmt.Errorf("goto %q: expected a number", rest)
		}
		return next, nil
	case "messages":
		inFlight := v.InFlightAt(here)
		for _, e := range inFlight {
			if e.Arrival == 0 {
				fmt.Fprintln(v.a.Out, e)
			} else {
				fmt.Fprintf(v.a.Out, "%v; arrives in event %d\n", e, e.Arrival)
			}
		}
		fmt.Fprintln(v.a.Out, format.Plural(len(inFlight), "message"), "in flight")
	case "state":
		return here, v.show(now, query{})
	case "page":
		id, err := parsePage(rest)
		if err == nil {
			v.showPage(pageOf(now, id))
		}
		return here, err
	case "wal":
		return here, v.wal(now, rest)
	case "ops":
		under, ended := now.Operations(10)
		fmt.Fprintf(v.a.Out, "recently finished\n  %s\nrunning\n  %s\n", strings.Join(opLines(ended), "\n  "), strings.Join(opLines(under), "\n  "))
	case "files":
		v.showFiles(now.Files())
	case "help", "?":
		fmt.Fprintln(v.a.Err, shellHelp)
	case "quit", "q", "exit":
		return 0, io.EOF
	default:
		return here, fmt.Errorf("unknown command %q", word)
	}
	return here, nil
}

// step returns where n and p lead, or prints the events of list.
func (v *view) step(here uint64, command string, words []string) (uint64, error) {
	count, direction := map[bool]uint64{false: 1, true: 20}[command == "list"], 1
	if command[0] == 'p' || command == "back" {
		direction = -1
	}
	if len(words) > 0 {
		if n, err := strconv.ParseUint(app.Ungrouped(words[0]), 10, 63); err == nil {
			count, words = n, words[1:]
		}
	}

	found := here
	for i := int(here) - 1 + direction; count > 0 && 0 <= i && i < len(v.Events); i += direction {
		if e := v.Events[i]; v.matches(e, words) {
			if found, count = e.N, count-1; command == "list" {
				fmt.Fprintln(v.a.Out, e)
			}
		}
	}

	switch {
	case count > 0 && found == here:
		fmt.Fprintf(v.a.Err, "no such event in that direction; the run has events 1 to %d\n", v.m.Events)
	case command != "list":
		return found, nil
	}
	return here, nil
}

// matches reports whether an event fits all the words of a search.
func (v *view) matches(e moment.Event, words []string) bool {
	differs := func(word string) bool {
		switch {
		case word == "all":
			return false
		case word == "fault" || word == "mark":
			return e.Kind.String() != word
		case slices.Contains(v.Processes, word):
			return e.Process != word
		}
		return !strings.Contains(strings.ToLower(e.Text), word)
	}
	return (!e.IsScheduling() || slices.Contains(words, "all")) && !slices.ContainsFunc(words, differs)
}

func (v *view) wal(now *moment.Moment, rest string) error {
	lsn := page.LSN(0)
	for _, p := range now.Positions() {
		if p.Name == "append" {
			lsn = p.LSN
		}
	}
	if rest != "" {
		var err error
		if lsn, err = parseLSN(rest); err != nil {
			return err
		}
	}
	v.showRecords(now, v.look(now, query{records: &lsn}))
	return nil
}
