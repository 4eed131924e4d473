//go:build linux && (amd64 || arm64)

package kernel

import (
	"fmt"
	"math/bits"
	"regexp"
	"slices"
	"strings"
	"time"

	"tornpage/engine/host"
	"tornpage/experiments/simtest/plaingo/internal/wire"
)

// Holds delay the things that a process seldom does, while everything else goes on. Races on rare
// paths need such a delay, and a delay of frequent events would only slow the process down.
// Each duration is the longest delay; 0 turns that kind off.
type Holds struct {
	Goroutine time.Duration // at a channel operation or a lock
	Sync      time.Duration // before an fsync or fdatasync
	Message   time.Duration // of one TCP connection from another server

	// Allowed reports whether faults are still injected. It must be set if any duration is.
	Allowed func() bool
	// Began is called with the mark of each hold. It may end the process.
	Began func(mark string)
}

// The marks of Holds.Began.
const (
	MarkPaused      = "goroutine.paused"
	MarkSyncHeld    = "sync.held"
	MarkMessageHeld = "message.held"
)

func (h Holds) mayPause() int64 {
	if h.Goroutine > 0 && h.Allowed() {
		return 1
	}
	return 0
}

// holder decides which events of one kind are held back. Occurrence N of a class of events
// is held once in N*rarity times, so rare classes get about as many holds as frequent ones.
type holder struct {
	random    host.Rand
	rarity    uint64
	counts    map[string]uint64
	notBefore time.Duration
}

// drawHold returns for how long to hold an event back, or 0.
func (p *Process) drawHold(h *holder, longest time.Duration, class string) time.Duration {
	now := p.m.Now()
	if h.counts == nil {
		h.random, h.counts = p.m.Rand("hold "+class, uint64(now)), map[string]uint64{}
		h.rarity = 1 << h.random.N(3)
		h.notBefore = now + time.Duration(h.random.N(uint64(longest))) // everything is rare while a program starts
	}
	h.counts[class]++
	if now < h.notBefore || !p.Holds.Allowed() || !h.random.Chance(1, h.rarity*h.counts[class]) {
		return 0
	}
	delay := time.Duration(1 + h.random.N(1+uint64(longest)>>h.random.N(4)))
	h.notBefore = now + delay
	return delay
}

// notePause logs where the program has paused a goroutine.
func (p *Process) notePause(r wire.Record) {
	place := goroutine{frames: parseFrames(string(r.Data))}.trace(2, true)
	p.m.Logf("goroutine %d is paused for %v %s", r.ID, roundDelay(time.Duration(r.Args[0])), strings.Join(strings.Fields(place), " "))
	p.Holds.Began(MarkPaused)
}

func roundDelay(d time.Duration) time.Duration { return d.Round(10 * time.Microsecond) }

// serialNumber matches what differs between the names of files with one purpose, such as log segments.
var serialNumber = regexp.MustCompile(`[0-9a-f]*[0-9][0-9a-f]*`)

// holdSync may delay a system call that syncs a file. It blocks meanwhile.
func (p *Process) holdSync(args [7]int64) {
	if p.Holds.Sync == 0 {
		return
	}
	name := p.fs.SyncedPath(args)
	if name == "" {
		return
	}
	if delay := p.drawHold(&p.heldSyncs, p.Holds.Sync, serialNumber.ReplaceAllString(name, "")); delay > 0 {
		p.m.Logf("the sync of %s is held back for %v", name, roundDelay(delay))
		p.Holds.Began(MarkSyncHeld)
		p.m.Sleep(delay)
	}
}

// holdMessages returns a handler that may delay what arrives on a connection, in order. Other connections overtake
// it. The receiver does the holding, because data that was written must arrive even if its sender is killed.
func (p *Process) holdMessages(from string, receive func([]byte, error)) func([]byte, error) {
	if p.Holds.Message == 0 || !slices.Contains(p.Servers, from) {
		return receive
	}
	var held gate
	return func(segment []byte, err error) {
		if !held.closed && err == nil && segment[0] == wire.SegmentData {
			class := fmt.Sprint(from, bits.Len(uint(len(segment)*len(segment)))) // the size is all that tells kinds of message apart
			if delay := p.drawHold(&p.heldMessages, p.Holds.Message, class); delay > 0 {
				p.m.Logf("a message of %d bytes from %s is held back for %v", len(segment)-1, from, roundDelay(delay))
				held.closed = true
				p.m.After(delay, held.open)
				p.Holds.Began(MarkMessageHeld)
			}
		}
		held.pass(segment, func(segment []byte) { receive(segment, err) })
	}
}
