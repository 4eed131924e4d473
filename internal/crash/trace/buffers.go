//go:build linux && (amd64 || arm64)

package trace

import (
	"bytes"
	"os"
	"path/filepath"
	"regexp"
)

// minBufferBytes is a little less than the smallest usual buffer of standard output, which is musl's.
const minBufferBytes = 960

// printing describes the call that wrote a line.
type printing struct {
	ops       int  // the number of operations before it
	hasWorked bool // its process had changed files by then
	isSmall   bool // so no full buffer has caused it
	isDirect  bool // its lines cannot have waited in a buffer during file operations
}

func (r *recorder) describePrinting(c *call, text []byte) printing {
	if !r.followsAcks() || c.tid == 0 {
		return printing{}
	}

	a := r.actorOf(c.tid)
	p := printing{ops: len(r.Ops), hasWorked: r.writers[a.pid], isSmall: len(text) < minBufferBytes}
	p.isDirect = bytes.Count(text, []byte("\n")) < 2 || a.startedAt == p.ops || runsUnbuffered(c)
	return p
}

var (
	shellName  = regexp.MustCompile(`^(|ba|da|k|mk|z)sh$`)
	pythonName = regexp.MustCompile(`^python[0-9.]*$`)
	// Both match the files in /proc, whose items end with a NUL.
	pythonUnbuffered = regexp.MustCompile(`(^|\x00)PYTHONUNBUFFERED=[^0\x00]`)
	pythonIsolated   = regexp.MustCompile(`\x00-[A-Za-z]*[EI][A-Za-z]*\x00`)
)

// runsUnbuffered reports whether the program of a thread is known to write its output at the end of each statement.
func runsUnbuffered(c *call) bool {
	executable, _ := os.Readlink(c.proc("exe"))
	if name := filepath.Base(executable); !pythonName.MatchString(name) {
		return shellName.MatchString(name)
	}

	environment, _ := os.ReadFile(c.proc("environ"))
	arguments, _ := os.ReadFile(c.proc("cmdline"))
	return pythonUnbuffered.Match(environment) && !pythonIsolated.Match(arguments)
}

// markPrompt finds the lines of one channel that were written when their program meant to give them.
//
// A batch of acknowledgements can look exactly like a buffer that is written late. But a buffer is
// written only when it is full or its process ends, unless the program flushes it on purpose. A process
// that goes on to sync a file was not ending.
func markPrompt(lines []line) {
	flushesOnPurpose := map[*actor]bool{}
	for _, l := range lines {
		if l.isSmall && l.hasWorked && l.sender.syncedAt > l.ops {
			flushesOnPurpose[l.sender] = true
		}
	}

	for i, l := range lines {
		isFromClient := l.hasReply && l.sender.syncedAt == 0
		lines[i].isPrompt = !isFromClient && (l.isDirect || l.isSmall && flushesOnPurpose[l.sender])
	}
}
