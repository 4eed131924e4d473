//go:build linux && (amd64 || arm64)

package kernel

import (
	"fmt"
	"strings"
	"time"
)

// Inspection records what the processes of one run were doing at the end of each one's longest
// boot. After a stall, that is the boot which stalled. The zero value is ready to use.
type Inspection struct {
	boots map[string]inspectedBoot // by process
}

type inspectedBoot struct {
	started, ended time.Duration
	firstLines     []string
	log            []logLine
	goroutines     string
}

// logLine is a line of a program's output.
type logLine struct {
	at   time.Duration
	text string
}

// record must be called before the real process is killed, and ends it. A nil Inspection records nothing.
func (in *Inspection) record(p *Process, started time.Duration) {
	if in == nil || p.child.pid == 0 {
		return
	}
	name, now := p.m.Name(), p.m.Now()
	if longest := in.boots[name]; longest.ended-longest.started >= now-started {
		return
	}
	stacks := p.dumpStacks()
	if stacks == "" {
		return
	}
	if in.boots == nil {
		in.boots = map[string]inspectedBoot{}
	}
	in.boots[name] = inspectedBoot{started: started, ended: now, firstLines: p.firstLines, log: p.lastLines, goroutines: summarize(stacks)}
}

// Describe returns the last log lines of the named processes, and then their goroutines.
func (in *Inspection) Describe(processes []string) string {
	var logs, goroutines strings.Builder
	for _, name := range processes {
		boot, ok := in.boots[name]
		if !ok {
			continue
		}
		fmt.Fprintf(&logs, "\n%s ran from %v to %v", name, boot.started.Round(time.Millisecond), boot.ended.Round(time.Millisecond))
		if len(boot.log) == 0 {
			logs.WriteString(" and logged nothing")
		} else {
			logs.WriteString("; its last log lines:")
		}
		for _, line := range boot.log {
			fmt.Fprintf(&logs, "\n%10v  %.400s", line.at.Round(time.Millisecond), line.text)
		}
		if boot.goroutines != "" {
			fmt.Fprintf(&goroutines, "\ngoroutines of %s at %v:\n%s", name, boot.ended, boot.goroutines)
		}
	}
	return logs.String() + goroutines.String()
}

// startupLines is how many of a process's first lines of output an Inspection keeps.
const startupLines = 200

// StartupLogs returns the first log lines of the named processes, in which they say what they have recovered.
func (in *Inspection) StartupLogs(processes []string) string {
	var text strings.Builder
	for _, name := range processes {
		fmt.Fprintf(&text, "\nfirst log lines of %s:\n%s", name, strings.Join(in.boots[name].firstLines, "\n"))
	}
	return text.String()
}
