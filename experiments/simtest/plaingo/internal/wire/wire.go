// Package wire is the protocol between the simulator and a simulated program.
//
// The two take turns. Each writes records to its half of a shared memory file and then
// sends one byte. What the program wrote before it died is still readable.
//
// The overlay copies this file into the standard library, so it may import only unsafe.
package wire

import "unsafe"

// Real descriptors of the program's process.
const (
	ErrorFD  = 2 // what the Go runtime prints
	EndFD    = 3 // a socket, to which the program writes at the end of its turn
	MemoryFD = 4 // the shared memory file
	BeginFD  = 5 // a pipe, from which it reads to begin its turn
)

// Layout of the shared memory file: the program's input, its output, its Status, and then
// one region for each mapped file.
const (
	QueueSize    = 1 << 30
	StatusOffset = 2 * QueueSize
	ControlSize  = StatusOffset + PageSize
	RegionSize   = 1 << 40
	MemorySize   = 1 << 60
	PageSize     = 4096
)

// MemoryLimit is the resident memory in bytes at which the simulator stops a program.
// Its garbage collector tries to stay below HeapTarget, so that garbage alone does not get there.
const (
	MemoryLimit = 2 << 30
	HeapTarget  = MemoryLimit * 3 / 4
)

// Every read of a file travels as a Call of pread64, and every write as one of pwrite64. The
// arguments are the handle, the offset, the length, the flags of the open file, and whether
// the program's buffers are misaligned for O_DIRECT.
const (
	CurrentOffset   = -1
	DirectAlignment = 512
)

// AllWatches takes the place of a watch descriptor when an inotify instance is closed.
const AllWatches = -1 << 40

// Status shows which goroutines ran last. The simulator can read it while the program hangs.
type Status struct {
	Count  uint64
	Recent [256]uint64 // goroutine IDs; the latest is at Count modulo the length
}

// Resumed records that a goroutine runs next.
func (s *Status) Resumed(goroutine uint64) {
	s.Count++
	s.Recent[s.Count%uint64(len(s.Recent))] = goroutine
}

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
	Start      Kind = iota // seed, IP address, Order, preemption interval, longest stall, flags, longest pause; Data is the host name
	Clock                  // monotonic time, wall clock time, whether goroutines may be paused; starts every turn
	Result                 // result or negative error number of Call ID; Data fills its buffer
	Broken                 // error number, or 0 if the peer has closed it normally: connection ID has ended
	Interrupt              // signal number
	Dump                   // asks for Stacks instead of a turn
	FileSize               // offset of a mapped file's region, its size
	FileEvent              // Data is an event for inotify instance ID
	Disable                // number of a system call that must fail with ENOSYS
	AwaitSite              // number of a Site, from 1, at which the goroutine must wait for a Result
	Collect                // collect garbage, and run the finalizers that are due. Only with FlagFinalizers.
	FailAccept             // error number of the next accept of a TCP connection, or 0
)

// Records in both directions.
const (
	Segment  Kind = 16 + iota // timeout or 0, keepalive interval or 0; Data is a TCP segment of connection ID
	Datagram                  // destination IP address; Data is a UDP datagram
)

// Records from the program.
const (
	Idle        Kind = 32 + iota // monotonic time, time of the next timer or 0, whether runtime output is waiting, with FlagSteps the time of the last timer; ends every turn
	Call                         // a file system call and its arguments; Data has its paths or input; ID 0: nobody waits
	Store                        // offset in the shared memory file of a mapped page that was written
	Listening                    // the program accepts connections
	Dial                         // IP address; Data is the first segment of connection ID
	Hangup                       // whether by a reset: closes connection ID
	Output                       // Data was written to standard output or standard error
	Step                         // goroutine ID resumes; Data says where. Only with FlagSteps.
	Stacks                       // Data has the stacks of all goroutines
	Unsupported                  // system call number, its first three arguments: goroutine ID made it; Data as in Stacks
	Deadlock                     // nothing can ever wake the program; Data as in Stacks
	Terminated                   // signal number: the program has no handler for it
	Unread                       // whether closing connection ID would reset it, the number of segments that this takes into account
	Paused                       // duration: goroutine ID is paused; Data as in Step
	Caller                       // Data, as in Step, is the stack of the next Call. Only with FlagCallers.
	Site                         // the program's own code is about to use a lock or channel; ID as in Call; with FlagSteps, Data as in Step. Only with FlagSites.
)

// Flags of Start.
const (
	FlagSteps      = 1 << iota // report every Step
	FlagControl                // open ControlFD
	FlagDebugger               // let any process of the user attach
	FlagCallers                // report every Caller
	FlagSites                  // report a Site at its first visit, its second, fourth, and so on up to its 64th
	FlagFinalizers             // keep finalizers and cleanups, for Collect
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

// Size returns the number of bytes that the records take.
func (q Queue) Size() int { return *q.length() }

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

// standardRoots are the top folders of the standard library through which programs reach files, sockets and locks.
var standardRoots = [...]string{
	"bufio", "bytes", "compress", "context", "crypto", "database", "encoding", "expvar", "fmt", "hash", "html", "io", "log",
	"math", "mime", "net", "os", "reflect", "regexp", "strings", "syscall", "testing", "text", "time", "unique", "vendor",
}

// IsStandard reports whether a function, as a stack trace names it, is in one of standardRoots.
func IsStandard(function string) bool {
	for _, root := range standardRoots {
		if InFolder(function, root) {
			return true
		}
	}
	return false
}

// InFolder reports whether a function is in a package or below it. The folder "log" does not contain "log.example.com/a".
func InFolder(function, folder string) bool {
	if len(function) <= len(folder) || function[:len(folder)] != folder {
		return false
	}

	rest := function[len(folder):]
	if rest[0] != '.' {
		return rest[0] == '/'
	}
	for i := 0; i < len(rest) && rest[i] != '['; i++ { // type arguments may name other packages
		if rest[i] == '/' {
			return false
		}
	}
	return true
}
