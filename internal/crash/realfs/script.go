// Package realfs collects the states that real file systems show after a power failure or a kill,
// so that tests can check crash models against them.
//
// A Script is a short sequence of file operations. Capture runs scripts on ext4, XFS or
// btrfs, on a loop device that logs every write and cache flush. It then mounts the
// device as a power failure could have left it at many points of that log, and returns
// each script with its Observations. It also kills a process during each write.
// Known returns cases that were captured earlier and need no root.
package realfs

import (
	"bytes"
	"fmt"
	"strconv"
	"strings"
)

// Step is one file operation, written as its verb and its arguments:
//
//	create, mkdir, remove, chmod, fsync, fdatasync PATH
//	rename, link PATH TARGET
//	truncate, fallocate PATH SIZE
//	write, osync, odsync, odirect PATH OFFSET LENGTH   a write, with that flag of open
//	writeback, start, wait PATH OFFSET LENGTH          sync_file_range: write and wait, write, wait
//	syncfs .
//
// Two more verbs stand for what the kernel does at a time of its own choice. Models are
// not told about them:
//
//	commit .       the journal commits
//	flusher PATH   the dirty pages of a file are written back
type Step struct {
	Verb           string
	Path, Target   string
	Offset, Length int64
	Fill           byte // the byte that a write repeats; each step of a script has its own
}

// ChangedMode is the mode that the verb chmod sets. Other files have mode 0644.
const ChangedMode = 0o600

// SetupTime is File.Time for a file that no step of a script has changed.
const SetupTime = 'n'

// IsWrite reports whether the step writes data.
func (s Step) IsWrite() bool {
	return s.Verb == "write" || s.Verb == "osync" || s.Verb == "odsync" || s.Verb == "odirect"
}

// Data returns what a write stores.
func (s Step) Data() []byte { return bytes.Repeat([]byte{s.Fill}, int(s.Length)) }

func (s Step) String() string {
	switch {
	case s.Target != "":
		return fmt.Sprint(s.Verb, " ", s.Path, " ", s.Target)
	case s.Verb == "truncate" || s.Verb == "fallocate":
		return fmt.Sprint(s.Verb, " ", s.Path, " ", s.Offset)
	case s.Length > 0:
		return fmt.Sprint(s.Verb, " ", s.Path, " ", s.Offset, " ", s.Length)
	}
	return s.Verb + " " + s.Path
}

// Script is a sequence of steps, all of which succeed after Setup.
type Script []Step

// Setup creates the files with which every script starts. They are durable.
var Setup = parseScript("create a; write a 0 4600; create b; write b 0 300; mkdir d; create d/c; write d/c 0 8192; mkdir e", SetupTime)

// ParseScript reads steps that are separated by semicolons. The first step writes the
// byte 'A', the second 'B', and so on.
func ParseScript(text string) Script { return parseScript(text, 'A') }

func parseScript(text string, firstFill byte) (script Script) {
	for i, line := range strings.Split(text, ";") {
		words := append(strings.Fields(line), "", "", "", "")
		step := Step{Verb: words[0], Path: words[1], Fill: firstFill + byte(i)}
		if step.Verb == "rename" || step.Verb == "link" {
			step.Target = words[2]
		}
		step.Offset, _ = strconv.ParseInt(words[2], 10, 64) // 0 if absent
		step.Length, _ = strconv.ParseInt(words[3], 10, 64)
		script = append(script, step)
	}
	return script
}

func (s Script) String() string {
	var steps []string
	for _, step := range s {
		steps = append(steps, step.String())
	}
	return strings.Join(steps, "; ")
}
