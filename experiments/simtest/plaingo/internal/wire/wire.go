// Package wire is the protocol between the simulator and a simulated program.
//
// The two take turns. Each writes records to its half of a shared memory file and then
// sends one byte on a socket. What the program wrote before it died is still readable.
//
// The overlay copies this file into the standard library, so it may import only unsafe.
package wire

import "unsafe"

// Real descriptors of the program's process.
const (
	ErrorFD  = 2 // what the Go runtime prints
	TurnFD   = 3 // the socket
	MemoryFD = 4 // the shared memory file
)

// Layout of the shared memory file: the program's input, its output, and then one
// region for each mapped file.
const (
	QueueSize  = 1 << 30
	RegionSize = 1 << 40
	MemorySize = 1 << 60
	PageSize   = 4096
)

// ControlFD is the simulated socket on which a client receives operations, and
// ControlID is its connection.
const (
	ControlFD = 3
	ControlID = 0
)

// Kind is the type of a record. The comments list the record's Args.
type Kind uint32

// Records from the simulator.
const (
	Start     Kind = iota // seed, IP address, Order, preemption interval, longest stall, flags; Data is the host name
	Clock                 // monotonic time, wall clock time; starts every turn
	Result                // result or negative error number of Call ID; Data fills its buffer
	Broken                // error number: connection ID has ended
	Interrupt             // signal number
	Dump                  // asks for Stacks instead of a turn
)

// Records in both directions.
const (
	Segment  Kind = 16 + iota // Data is a TCP segment of connection ID
	Datagram                  // destination IP address; Data is a UDP datagram
)

// Records from the program.
const (
	Idle        Kind = 32 + iota // monotonic time, time of the next timer or 0, whether runtime output is waiting; ends every turn
	Call                         // a file system call and its arguments; Data has its paths or input
	Store                        // offset in the shared memory file of a mapped page that was written
	Listening                    // the program accepts connections
	Dial                         // IP address; Data is the first segment of connection ID
	Hangup                       // closes connection ID
	Output                       // Data was written to standard output or standard error
	Step                         // goroutine ID resumes; Data says where. Only with FlagSteps.
	Stacks                       // Data has the stacks of all goroutines
	Unsupported                  // system call number, its first three arguments: goroutine ID made it; Data as in Stacks
	Deadlock                     // nothing can ever wake the program; Data as in Stacks
	Terminated                   // signal number: the program has no handler for it
)

// Flags of Start.
const (
	FlagSteps    = 1 << iota // report every Step
	FlagControl              // open ControlFD
	FlagDebugger             // let any process of the user attach
)

// Orders in which runnable goroutines are resumed.
const (
	OrderFIFO = iota
	OrderRandom
	OrderPriority
)

// The first byte of a TCP segment.
const (
	SegmentOpen   = iota // followed by the source and destination addresses
	SegmentAccept        // answers SegmentOpen
	SegmentData
	SegmentWindow // followed by the number of bytes that the receiver has read
	SegmentFinish // the sender will write no more
)

// Header is a record without its data.
type Header struct {
	Kind Kind
	size uint32
	ID   int64
	Args [7]int64
}

// Record is one message.
type Record struct {
	Header
	Data []byte
}

const headerSize = int(unsafe.Sizeof(Header{}))

// Queue is one half of the shared memory. Its first eight bytes hold the length of its records.
type Queue []byte

func (q Queue) length() *int { return (*int)(unsafe.Pointer(&q[0])) }

// Reset removes all records.
func (q Queue) Reset() { *q.length() = 0 }

// Empty reports whether the queue has no records.
func (q Queue) Empty() bool { return *q.length() == 0 }

// Add appends a record whose data is the concatenation of parts. It does not allocate.
func (q Queue) Add(h Header, parts ...[]byte) {
	start := 8 + *q.length()
	end := start + headerSize
	for _, p := range parts {
		end += copy(q[end:end+len(p)], p)
	}
	h.size = uint32(end - start - headerSize)
	*(*Header)(unsafe.Pointer(&q[start])) = h
	*q.length() = (end+7)&^7 - 8
}

// All yields the records in order. Their Data is valid until the next Reset.
func (q Queue) All(yield func(Record) bool) {
	for at := 8; at < 8+*q.length(); at = (at + 7) &^ 7 {
		r := Record{Header: *(*Header)(unsafe.Pointer(&q[at]))}
		at += headerSize + int(r.size)
		if r.Data = q[at-int(r.size) : at]; !yield(r) {
			return
		}
	}
}
