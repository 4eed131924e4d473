// Package trace runs real programs for a crash test, on Linux for amd64 and arm64.
//
// Record follows a process tree with ptrace and adds its file operations to a
// recording. A seccomp filter stops only the calls that can change a file. Those that
// change the tested directory enter the kernel one at a time, and their result is
// read back from the file system. The recorder keeps no table of descriptors: /proc
// says what one refers to, whatever dup, fork or SCM_RIGHTS did.
//
// A client or a filter prints an acknowledgement later than the program gave it. So the
// recorder also stops the calls by which processes learn of each other, and tracks which
// operations each process can have waited for. At the end it moves each acknowledgement back
// to the last of those. See knowledge.go, messages.go, sockets.go, replies.go and acks.go.
//
// A Supervisor runs check commands without tracing them, and ends what they leave
// running.
//
// Both start this executable again as a helper, which the package's init function
// recognizes by its argv[0].
package trace

import (
	"fmt"
	"time"

	"tornpage/internal/crash"
)

// Workload describes the program that Record runs.
type Workload struct {
	Args    []string // Args[0] is an absolute path
	Env     []string
	WorkDir string // "" for that of this process

	// Dir is the tested directory, as an absolute path without symbolic links. It holds
	// the files of the builder's state.
	Dir string
	// Protected, if set, is the directory of which Dir is a copy. The program is stopped
	// before it changes that.
	Protected string
	// Scratch is a directory for the program's output.
	Scratch string

	// AckDescriptor is the descriptor on which each line is an acknowledgement: 1, 3,
	// or 0 for none.
	AckDescriptor int
	// DecodeAck, if set, turns such a line into the acknowledgement.
	DecodeAck func(line string) string
	// DescribeStack, if set, turns return addresses into Op.Site. It is called only for
	// processes that run this executable at the same address.
	DescribeStack func(callers []uintptr) string
	// Unwinder, if set, provides Op.Stack.
	Unwinder Unwinder

	Injector *crash.Injector // may be nil
	Timeout  time.Duration   // after which the program is killed; 0 is never
}

// Registers holds what is needed to find the callers of a stopped thread.
type Registers struct{ PC, SP, FP, Link uint64 }

// Unwinder reads the stacks of traced threads.
type Unwinder interface {
	// Unwind returns a key for the stack of a stopped thread. Threads with the same program
	// number share their address space.
	Unwind(tid, program int, r Registers) (key string)
	// Describe returns the frames of a key. It may be slow, and is called after the workload.
	Describe(key string) string
}

// Result says how a program ended.
type Result struct {
	ExitCode int    // -1 after a signal or a timeout
	Signal   string // such as "SIGSEGV"
	TimedOut bool
	Killed   int    // number of processes that outlived the program
	Output   string // the end of what it printed, acknowledgements excluded

	// Notes lists, as sentences, the calls that Record made fail or left out.
	Notes []string
	// BlindSpots lists, as clauses, the reasons why the recording may lack crash states or
	// have its acknowledgements too late.
	BlindSpots []string
	Outside    []OutsideFile
}

// OutsideFile is a file outside the tested directory that the workload has written and left
// behind. No crash image changes it.
type OutsideFile struct {
	Path          string
	LooksLikeData bool // see crash.LooksDisposable

	accessed int64 // its access time after the workload
}

// DescribeOutsideData returns a blind spot for the outside files that look like data or that a check
// has read, or "". Call it after the first check of the complete workload.
func (r Result) DescribeOutsideData() string {
	var files []crash.Name
	for _, f := range r.Outside {
		if f.LooksLikeData || f.wasRead() {
			files = append(files, crash.Name(f.Path))
		}
	}
	if files == nil {
		return ""
	}
	return "the workload writes " + crash.ListFiles(files) + " outside the tested directory, where no crash loses anything; " +
		"keep the data inside it, or remove scratch files at the end"
}

// Failed reports whether the program ended in any way but exit code 0.
func (r Result) Failed() bool { return r.ExitCode != 0 }

// Status describes how the program ended, such as "exit code 1".
func (r Result) Status() string {
	switch {
	case r.TimedOut:
		return "timeout"
	case r.Signal != "":
		return "signal " + r.Signal
	}
	return fmt.Sprintf("exit code %d", r.ExitCode)
}

// MaxOutput is the number of bytes kept in the Result.Output of a workload. A supervisor keeps
// more, because a check's error can precede a long stack trace.
const (
	MaxOutput      = 4 << 10
	maxCheckOutput = 256 << 10
)

// Command is a program that a Supervisor runs.
type Command struct {
	Args    []string
	Env     []string
	Timeout time.Duration
}

// Bind makes a supervisor's commands see the directory Source at the path Target. It needs a
// mount namespace, and unless this process is root, a user namespace.
type Bind struct{ Source, Target string }
