//go:build linux && (amd64 || arm64)

package shelltest

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// remedies lists the printed advice that a generated program can follow, with the edit that each asks for.
var remedies = []struct {
	syntax *regexp.Regexp
	apply  func(c *commitEditor, words []string) (isApplied bool)
}{
	{regexp.MustCompile(`^the sync of (\S+) .* flush any buffered data before that sync, or else .* before the (.*)$`), (*commitEditor).flush},
	{regexp.MustCompile(`^the sync of (\S+) .* move it to just before the (.*)$`), (*commitEditor).moveEarlySync},
	{regexp.MustCompile(`^the sync of (\S+) .* comes too late; move it before the (.*)$`), (*commitEditor).moveLateSync},
	{regexp.MustCompile(`^the sync of .* goes to the previous (\S+); use a descriptor of the current one`), (*commitEditor).syncCurrentFile},
	{regexp.MustCompile(`^the write .* comes too late; (flush any buffered data)?.*move it and a sync of (\S+) before the (.*)$`), (*commitEditor).moveLateWrite},
	{regexp.MustCompile(`fsync (.*?) (?:again )?before the (.*)$`), (*commitEditor).addSync},
	{regexp.MustCompile(`^the acknowledgement comes too early; move it|move the acknowledgement .* after`), (*commitEditor).moveAck},
	{regexp.MustCompile(`move the (rename of \S+ to \S+) after the file's last write and a sync of it$`), (*commitEditor).moveRename},
	{regexp.MustCompile(`write a new file(?:, fsync it,)? and rename it`), (*commitEditor).replaceByRename},
}

// follow edits every commit as the text of a fix says. It returns false if it finds no way to do that.
func (p *program) follow(fix string) (isApplied bool) {
	for _, remedy := range remedies {
		words := remedy.syntax.FindStringSubmatch(fix)
		for i := 0; words != nil && i < len(p.commits); i++ {
			c := &commitEditor{program: p, steps: p.commits[i], number: i + 1}
			isApplied = remedy.apply(c, words[1:]) || isApplied
			p.commits[i] = c.steps
		}
		if isApplied {
			return true
		}
	}
	return false
}

var ackSyntax = regexp.MustCompile(`before the acknowledgement "(\d+)"$`)

// splitsBatch reports whether a fix puts a sync between the acknowledgements of a batch, which are one step of the program.
func (p *program) splitsBatch(fix string) bool {
	words := ackSyntax.FindStringSubmatch(fix)
	if words == nil {
		return false
	}
	commit, _ := strconv.Atoi(words[1])
	return (commit-1)%p.batchSize != 0
}

// commitEditor changes the steps of one commit.
type commitEditor struct {
	*program
	steps  []string
	number int
}

var (
	operationSyntax = regexp.MustCompile(`^(\w+) (?:of (?:.* at offset (\d+) of )?(\S+))?`)
	finalDigits     = regexp.MustCompile(`\d+$`)
)

// file returns this commit's counterpart of a file in a report.
func (c *commitEditor) file(name string) string {
	name = strings.NewReplacer("the top directory", ".", "the directory ", "").Replace(name)
	return finalDigits.ReplaceAllString(name, strconv.Itoa(c.number))
}

// find returns the step that makes an operation of a report, or -1.
func (c *commitEditor) find(operation string) int {
	words := operationSyntax.FindStringSubmatch(operation)
	kind, offset, file := words[1], words[2], c.file(words[3])

	prefix := map[string]string{"acknowledgement": "ack", "rename": "rename " + file, "removal": "remove " + file,
		"write": "write " + file + " ", "creation": "create " + file, "truncation": "create " + file}[kind]
	if kind == "write" && file == "heap" && offset == "0" {
		prefix += "0 " // the header
	}
	return slices.IndexFunc(c.steps, func(step string) bool { return prefix != "" && strings.HasPrefix(step, prefix) })
}

// lastSync returns the last sync of a file before a step, or -1.
func (c *commitEditor) lastSync(file string, before int) int {
	for before--; before >= 0; before-- {
		if c.steps[before] == "sync "+c.file(file) {
			return before
		}
	}
	return -1
}

func (c *commitEditor) addSync(words []string) bool {
	at := c.find(words[1])
	if at >= 0 {
		c.steps = slices.Insert(c.steps, at, "sync "+c.file(words[0]))
	}
	return at >= 0
}

// flush moves a write before the sync that precedes it. Only a program with a buffer can take that advice.
func (c *commitEditor) flush(words []string) bool {
	sync := c.lastSync(words[0], c.find(words[1]))
	if !c.hasBuffer || sync < 0 || !strings.HasPrefix(c.steps[sync+1], "write "+c.file(words[0])) {
		return false
	}
	c.steps = moveStep(c.steps, sync+1, sync)
	return true
}

func (c *commitEditor) moveEarlySync(words []string) bool {
	at := c.find(words[1])
	sync := c.lastSync(words[0], at)
	if sync >= 0 {
		c.steps = moveStep(c.steps, sync, at-1)
	}
	return sync >= 0
}

func (c *commitEditor) moveLateSync(words []string) bool {
	at := c.find(words[1])
	distance := slices.Index(c.steps[max(0, at):], "sync "+c.file(words[0]))
	if at < 0 || distance < 0 {
		return false
	}
	c.steps = moveStep(c.steps, at+distance, at)
	return true
}

func (c *commitEditor) syncCurrentFile(words []string) bool {
	stale := slices.Index(c.steps, "sync-replaced "+words[0])
	if stale >= 0 {
		c.steps[stale] = "sync " + words[0]
	}
	return stale >= 0
}

// moveLateWrite moves a write and its sync. A program with a buffer can only flush that before the sync that it has.
func (c *commitEditor) moveLateWrite(words []string) bool {
	suggestsFlush, file, at := words[0] != "", words[1], c.find(words[2])
	distance := slices.IndexFunc(c.steps[at+1:], func(step string) bool { return strings.HasPrefix(step, "write "+c.file(file)) })
	write := at + 1 + distance
	switch {
	case at < 0 || distance < 0 || c.hasBuffer && !suggestsFlush:
		return false
	case c.hasBuffer:
		c.steps = moveStep(c.steps, write, c.lastSync(file, at))
	default:
		c.steps = moveStep(moveStep(c.steps, write, at), write+1, at+1)
	}
	return true
}

func (c *commitEditor) moveAck([]string) bool {
	c.steps = moveStep(c.steps, c.find("acknowledgement "), len(c.steps)-1)
	return true
}

func (c *commitEditor) moveRename(words []string) bool {
	at := c.find(words[0])
	sync := c.lastSync(strings.Fields(words[0])[4], len(c.steps))
	if at < 0 || sync < at {
		return false
	}
	c.steps = moveStep(c.steps, at, sync)
	return true
}

// replaceByRename rewrites the update of the only table that a flaw can change in place.
func (c *commitEditor) replaceByRename([]string) bool {
	write := c.find("write of orders")
	if write < 0 {
		return false
	}

	update := []string{"create orders.new", c.write("orders.new", 0, c.size, c.number), "sync orders.new", "rename orders.new orders"}
	c.steps = slices.Replace(c.steps, write, write+2, update...)
	c.steps = slices.DeleteFunc(c.steps, func(step string) bool { return step == "create orders" })
	return true
}

// moveStep gives a step another index. A write or sync that passes a rename of its file keeps to that file, as a descriptor does.
func moveStep(steps []string, from, to int) []string {
	for from != to {
		next := from + max(-1, min(1, to-from))
		first, second := &steps[min(from, next)], &steps[max(from, next)]
		*first, *second = *second, *first

		if rename := strings.Fields(*first); rename[0] == "rename" {
			*second = withFile(*second, rename[1], rename[2])
		} else if rename := strings.Fields(*second); rename[0] == "rename" {
			*first = withFile(*first, rename[2], rename[1])
		}
		from = next
	}
	return steps
}

func withFile(step, old, name string) string {
	words := strings.Fields(step)
	if len(words) > 1 && words[1] == old {
		words[1] = name
	}
	return strings.Join(words, " ")
}
