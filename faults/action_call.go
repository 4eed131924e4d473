package faults

import (
	"errors"
	"fmt"
	"strings"

	"tornpage/internal/faultinfo"
)

// Call makes one call of an unmodified Go server fail or wait. Each fault applies to the first
// call of its sort that Host makes while the step lasts. If the step starts at a mark
// such as write.begins, that is the call which reached the mark.
type Call struct {
	Host   string
	Faults CallFaults
}

// CallFaults are the faults of a Call. A call that waits does so until the step ends.
type CallFaults struct {
	EIORead      bool // a call that opens or reads a file fails with EIO
	EIOWrite     bool // a call that changes a file fails with EIO
	NoDescriptor bool // a call that opens a file fails with EMFILE
	Stall        bool // a file system call waits
	Cut          bool // a TCP connection is reset
	Delay        bool // one direction of a TCP connection waits
	Pause        bool // a goroutine waits before a lock or channel operation
	AcceptError  bool // the accept of a TCP connection fails with EMFILE, and the connection stays in the backlog
}

// ErrNoCalls refuses a Call step in a scenario whose servers make no system calls.
var ErrNoCalls = errors.New("only scenarios of package plaingo have calls that can fail or wait")

var callDescriptor = &descriptor[Call]{
	verb:   "call",
	target: func(c *Call) target { return nameTarget{hostName, &c.Host} },
	// Each fault has the kind of its counterpart on a disk, link or process, so a budget that rules out one rules out both.
	fields: func(c *Call) []field {
		return []field{
			{kind: KindEIORead, key: "eio-read", flag: &c.Faults.EIORead},
			{kind: KindEIOWrite, key: "eio-write", flag: &c.Faults.EIOWrite},
			{kind: KindEIORead, key: "no-descriptor", flag: &c.Faults.NoDescriptor},
			{kind: KindStall, key: "stall", flag: &c.Faults.Stall},
			{kind: KindCut, key: "cut", flag: &c.Faults.Cut},
			{kind: KindDelay, key: "delay", flag: &c.Faults.Delay},
			{kind: KindPause, key: "pause", flag: &c.Faults.Pause},
			{kind: KindEIORead, key: "accept-error", flag: &c.Faults.AcceptError},
		}
	},
	lasting: true,
	set:     func(w World, c Call, _ bool) { w.Apply(c, c.Faults != CallFaults{}) },
	traits:  faultinfo.Traits{Hinders: true, AffectsOneCall: true},
	endless: "the call of %s may wait for ever",
	sentence: func(c Call) string {
		return fmt.Sprintf("In %s, %s.", c.Host, strings.Join(callWords(c.Faults), ", and "))
	},
}

// callWords says what happens to the calls.
func callWords(f CallFaults) (words []string) {
	add := func(is bool, text string) {
		if is {
			words = append(words, text)
		}
	}
	add(f.EIORead, "one open or read of a file will fail with EIO")
	add(f.EIOWrite, "one change of a file will fail with EIO")
	add(f.NoDescriptor, "one open of a file will fail with EMFILE")
	add(f.Stall, "one file system call will wait")
	add(f.Cut, "one connection will be reset")
	add(f.Delay, "the data of one connection will wait")
	add(f.Pause, "one goroutine will wait at a lock or channel")
	add(f.AcceptError, "one accept of a connection will fail with EMFILE")
	return words
}

// Kinds implements Action.
func (c Call) Kinds() []Kind { return kindsOf(c) }

// String implements Action.
func (c Call) String() string { return formatAction(c) }

func (Call) descriptor() actionType { return callDescriptor }
