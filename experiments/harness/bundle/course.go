package bundle

import (
	"encoding/base64"
	"fmt"
	"math/bits"
	"slices"
	"strconv"
	"strings"

	"tornpage/sim"
	"tornpage/sim/trace"
)

// maxDigests is how many events a Course keeps one by one: 1 MiB of text.
const maxDigests = 1 << 18

// Course is what a run did, event by event, in three bytes each: kind, process
// and 12 bits of the running hash, which takes all events before into account.
// So two courses that part stay apart, and the place can be found without
// either run.
type Course struct {
	Events  uint64   // of the run
	Hash    uint64   // the whole running hash after the last one
	Every   uint64   // 1: a digest for each event; else for each Every-th one
	Who     []string // processes, in the order of the configuration
	digests []uint32
}

// The bits of a digest.
const (
	hashBits = 12
	whoBits  = 7
	kindBits = 5
	whoMax   = 1<<whoBits - 1 // the world is 0, and so is whoever comes after
)

// see takes in an event that has just happened.
func (c *Course) see(w *sim.World, e *trace.Event) {
	if c.Who == nil {
		c.Who = w.Processes()
	}
	c.Events, c.Hash = e.N, w.Hash()
	if e.N%c.Every != 0 {
		return
	}
	if len(c.digests) == maxDigests {
		for i := range maxDigests / 2 {
			c.digests[i] = c.digests[2*i+1]
		}
		c.digests = c.digests[:maxDigests/2]
		c.Every *= 2
		if e.N%c.Every != 0 {
			return
		}
	}
	who := e.Who
	if who > whoMax {
		who = 0
	}
	c.digests = append(c.digests, uint32(e.Kind)%(1<<kindBits)<<(whoBits+hashBits)|who<<hashBits|uint32(c.Hash)%(1<<hashBits))
}

// at is the digest of an event, which Every divides.
func (c *Course) at(event uint64) uint32 { return c.digests[event/c.Every-1] }

// Event says what an event was: "db write"; "" if the run had none of that
// number.
func (c *Course) Event(n uint64) string {
	switch {
	case n == 0 || n > c.Events:
		return ""
	case n%c.Every != 0:
		return "an event that was not recorded"
	}
	d, who := c.at(n), "world"
	if i := int(d >> hashBits % (1 << whoBits)); i > 0 && i <= len(c.Who) {
		who = c.Who[i-1]
	}
	return who + " " + trace.Kind(d>>(hashBits+whoBits)).String()
}

// Split is where two runs part.
type Split struct {
	Event uint64 // the first that differs, or one of the Every before it
	Every uint64
	Was   string // what it was in the first course; "": that run had ended
	Is    string // and in the second
}

// String is "event 812: was db write, is db sync".
func (s Split) String() string {
	place := fmt.Sprintf("event %d", s.Event)
	if s.Every > 1 {
		place = fmt.Sprintf("events %d to %d", s.Event-s.Every+1, s.Event)
	}
	word := func(e string) string {
		if e == "" {
			return "the end of the run"
		}
		return e
	}
	if s.Was == s.Is {
		return fmt.Sprintf("%s: %s in both, with different arguments", place, word(s.Was))
	}
	return fmt.Sprintf("%s: was %s, is %s", place, word(s.Was), word(s.Is))
}

// Split compares two courses; ok is false if they are equal.
func (c *Course) Split(o *Course) (s Split, ok bool) {
	if c.Events == o.Events && c.Hash == o.Hash {
		return s, false
	}
	every := max(c.Every, o.Every) // both are powers of two
	last := min(c.Events, o.Events)
	for n := every; n <= last; n += every {
		if c.at(n) != o.at(n) {
			return Split{n, every, c.Event(n), o.Event(n)}, true
		}
	}
	// They differ behind the last digest, or one has ended. That leaves one case in
	// 4,096: their last event is not the same, and looks so.
	same := last / every * every
	if c.Events != o.Events {
		last++
	}
	return Split{last, max(1, last-same), c.Event(last), o.Event(last)}, true
}

// perLine is how many events are on a line of the text, of four characters each.
const perLine = 20

// text is the section: numbers and names, then the digests in base64, so that
// event N is on line (N-1)/20 of them.
func (c *Course) text() string {
	var b strings.Builder
	fmt.Fprintf(&b, "events %d\nhash %016x\nevery %d\nprocesses %s\n", c.Events, c.Hash, c.Every, strings.Join(c.Who, " "))
	for line := range slices.Chunk(c.digests, perLine) {
		raw := make([]byte, 0, 3*perLine)
		for _, d := range line {
			raw = append(raw, byte(d>>16), byte(d>>8), byte(d))
		}
		b.WriteString(base64.StdEncoding.EncodeToString(raw) + "\n")
	}
	return b.String()
}

func parseCourse(s *section) (*Course, error) {
	c := &Course{}
	head := []struct {
		key  string
		read func(string) error
	}{
		{"events ", func(v string) (err error) { c.Events, err = strconv.ParseUint(v, 10, 64); return err }},
		{"hash ", func(v string) (err error) { c.Hash, err = strconv.ParseUint(v, 16, 64); return err }},
		{"every ", func(v string) (err error) { c.Every, err = strconv.ParseUint(v, 10, 64); return err }},
		{"processes ", func(v string) error { c.Who = strings.Fields(v); return nil }},
	}
	for number, line := range s.lines() {
		if len(head) > 0 {
			value, ok := strings.CutPrefix(line+" ", head[0].key)
			if !ok || head[0].read(strings.TrimSpace(value)) != nil {
				return nil, s.errorf(number, "%.60q: expected %sand its value", line, head[0].key)
			}
			head = head[1:]
			continue
		}
		raw, err := base64.StdEncoding.DecodeString(line)
		if err != nil || len(raw)%3 != 0 {
			return nil, s.errorf(number, "%.60q: expected four characters of base64 for each event", line)
		}
		for e := range slices.Chunk(raw, 3) {
			c.digests = append(c.digests, uint32(e[0])<<16|uint32(e[1])<<8|uint32(e[2]))
		}
	}
	if len(head) > 0 || bits.OnesCount64(c.Every) != 1 || uint64(len(c.digests)) != c.Events/c.Every {
		return nil, s.errorf(0, "%d events sampled every %d do not match %d digests: the file was truncated or edited", c.Events, c.Every, len(c.digests))
	}
	return c, nil
}
