//go:build linux && (amd64 || arm64)

package trace

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"tornpage/internal/crash"
)

// maxRelays bounds a chain of filters, because processes can read each other's output in a cycle.
const maxRelays = 16

// line is a line of text, with what its sender knew at its end.
type line struct {
	text   string
	sender *actor
	name   string // of the sender's program
	knowledge
	printing
	isPrompt bool // see markPrompt

	op        int  // of an acknowledgement: its index in the recording
	isFromFD0 bool // of an acknowledgement: the sender's input is its standard input
}

// transcript holds the text that was written to a pipe or to a file outside the tested directory.
type transcript struct {
	lines   []line
	partial []byte
	isRead  bool // of a file: a process has read it, and not only opened it
}

// relays dates the acknowledgements back to when the program gave them. A client or a filter prints
// them later, often after the sync that they really preceded.
type relays struct {
	ackLines    []line
	replyPoints []int // see crash.Builder.BackdateAcks
	transcribed int   // bytes in all transcripts
}

// transcribe adds the text of a write to a channel.
func (r *recorder) transcribe(c *call, a *actor, ch *channel) {
	const maxBuffers, maxPerBuffer, maxBytes, bytesPerLine = 4, 4096, 32 << 20, 100
	a.output = ch

	buffers := c.buffers()
	for _, b := range buffers[:min(len(buffers), maxBuffers)] {
		if b.length == 0 || r.transcribed > maxBytes {
			continue
		}

		text, _ := c.memory(b.address, int(min(b.length, maxPerBuffer)))
		r.transcribed += len(text)
		p := r.describePrinting(c, text)
		for part := range bytes.Lines(text) {
			ch.partial = append(ch.partial, part...)
			if part[len(part)-1] == '\n' {
				ch.lines = append(ch.lines, r.newLine(c, a, ch.partial, p))
				ch.partial, r.transcribed = ch.partial[:0], r.transcribed+bytesPerLine
			}
		}
	}
}

func (r *recorder) newLine(c *call, a *actor, text []byte, p printing) line {
	return line{text: string(bytes.TrimSpace(text)), sender: a, name: r.processOf(c.tid).name, knowledge: a.knowledge, printing: p}
}

// notePrinted is called before an acknowledgement is added to the recording.
func (r *recorder) notePrinted(c *call, text []byte, p printing) {
	if !r.followsAcks() || c.tid == 0 {
		return
	}

	a := r.actorOf(c.tid)
	l := r.newLine(c, a, text, p)
	l.op = len(r.Ops)
	if a.input != nil {
		name, _ := c.nameOf(0)
		l.isFromFD0 = a.input == r.channels[name]
	}
	r.ackLines = append(r.ackLines, l)
}

// repeats reports whether a line repeats another. A relay may put words before it, such as the time.
func (l line) repeats(original line) bool {
	return l.text == original.text || original.text != "" && strings.HasSuffix(l.text, " "+original.text)
}

// origins returns for each line of one process the number of operations that must precede it, if
// that process has copied its whole input, as cat and tee do. Such a line does not depend on the later
// lines that the process read with it. origins returns nil for any other process.
func origins(lines []line, depth int) []int {
	input := lines[0].sender.input
	isFromOther := func(l line) bool { return l.sender != lines[0].sender }
	if input == nil || depth > maxRelays || slices.ContainsFunc(lines, isFromOther) || !slices.EqualFunc(lines, input.lines, line.repeats) {
		return nil
	}

	earlier := origins(input.lines, depth+1)
	points := make([]int, len(lines))
	for i, l := range lines {
		point := input.lines[i].possible
		if earlier != nil {
			point = earlier[i]
		}
		points[i] = min(l.possible, max(point, l.besidesInput))
	}
	return points
}

// programOutput returns by their text the lines that processes which change the directory have sent, oldest first.
func (r *recorder) programOutput() map[string][]line {
	output := map[string][]line{}
	for _, ch := range r.channels {
		for _, l := range ch.lines {
			if r.writers[l.sender.pid] {
				output[l.text] = append(output[l.text], l)
			}
		}
	}

	for _, lines := range output {
		slices.SortStableFunc(lines, func(a, b line) int { return a.certain - b.certain })
	}
	return output
}

// findSource returns the line of the program that the nth acknowledgement of a process may stand
// for, and removes it from output.
func (r *recorder) findSource(ack line, nth int, output map[string][]line) (source line, found bool) {
	for rest := ack.text; rest != ""; _, rest, _ = strings.Cut(rest, " ") {
		if lines := output[rest]; len(lines) > 0 && lines[0].sender != ack.sender {
			output[rest] = lines[1:]
			return lines[0], true
		}
	}

	// A filter may rewrite the lines, but hardly prints more than it reads.
	if !ack.isFromFD0 || r.writers[ack.sender.pid] {
		return line{}, false
	}
	source = ack
	for range maxRelays {
		if source.sender.input == nil {
			break
		}
		input := source.sender.input.lines
		source = input[min(nth, len(input)-1)]
		if r.writers[source.sender.pid] {
			return source, true
		}
	}
	return line{}, false
}

// backdateAcks moves each acknowledgement to the earliest point at which it could have been printed.
func (r *recorder) backdateAcks() {
	markPrompt(r.ackLines)
	for _, ch := range r.channels {
		markPrompt(ch.lines)
	}

	byPrinter := map[*actor][]line{}
	for _, ack := range r.ackLines {
		byPrinter[ack.sender] = append(byPrinter[ack.sender], ack)
	}
	copied := map[*actor][]int{}
	for printer, acks := range byPrinter {
		copied[printer] = origins(acks, 0)
	}

	output, counts := r.programOutput(), map[*actor]int{}
	times := map[int]crash.AckTime{}
	for _, ack := range r.ackLines {
		nth := counts[ack.sender]
		counts[ack.sender]++

		// Without a reply, the printer may be waiting in a way that no system call shows, such as a sleep.
		t := crash.AckTime{Point: ack.op, Earliest: ack.certain}
		t.Reason = fmt.Sprintf("%q prints it without waiting for the process that syncs; "+
			"let that process print it, or wait for its exit", ack.name)
		if ack.hasReply {
			t.Point = ack.possible
			t.Reason = fmt.Sprintf("%q prints it after a reply, but may also have waited for a later reply, such as that to QUIT, "+
				"for the connection to close or for another process; "+
				"print it from the client as soon as it gets the reply, and keep the server running until then", ack.name)
		}
		if points := copied[ack.sender]; points != nil {
			t.Point = points[nth]
		}

		source, found := r.findSource(ack, nth, output)
		t.MayBeHeld = !ack.isPrompt && !source.isPrompt
		if found && source.certain < min(t.Point, t.Earliest) {
			t.Earliest = source.certain
			t.Reason = fmt.Sprintf("%q relays the output of %q; let the program print straight to the standard output of --run",
				ack.name, source.name)
		}
		times[ack.op] = t
	}
	r.BackdateAcks(times, r.replyPoints)
}

// isRelayFile reports whether a file outside the tested directory has carried the acknowledgements.
func (r *recorder) isRelayFile(path string) bool {
	ch := r.channels[path]
	return ch != nil && ch.isRead && len(r.ackLines) > 0 && slices.ContainsFunc(ch.lines, r.ackLines[len(r.ackLines)-1].repeats)
}
