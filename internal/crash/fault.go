package crash

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
)

// Fault makes one write or sync of a workload return an error, or one write store only the
// first half of its data. The zero Fault does nothing.
type Fault struct {
	Kind  OpKind        // OpWrite or OpSync
	Errno syscall.Errno // 0 for a short write
	Nth   int           // counts the calls of that kind from 1; 0 lets Positions choose
}

var faultSyntax = regexp.MustCompile(`^(write|sync|fsync):(eio|enospc|short)(?::([1-9][0-9]{0,8}))?$`)

// ParseFault reads a fault such as "sync:EIO", "write:short" or "write:ENOSPC:3". The empty
// string is the zero Fault.
func ParseFault(text string) (f Fault, err error) {
	m := faultSyntax.FindStringSubmatch(strings.ToLower(text))
	if text == "" {
		return f, nil
	} else if m == nil || m[2] == "short" && m[1] != "write" {
		return f, fmt.Errorf("%q is not an error to inject: write CALL:ERROR or CALL:ERROR:N, "+
			"where CALL is write or sync and ERROR is EIO or ENOSPC; or write:short", text)
	}
	errno := map[string]syscall.Errno{"eio": syscall.EIO, "enospc": syscall.ENOSPC}[m[2]]
	f = Fault{Kind: OpKind(strings.TrimPrefix(m[1], "f")), Errno: errno}
	f.Nth, _ = strconv.Atoi(m[3]) // 0 if absent
	return f, nil
}

// Positions returns up to limit copies of the fault, each for one call. calls holds,
// for each call of f.Kind in a run without errors, a string that is equal for calls
// from the same code. Every such group gets a position before any gets a second.
func (f Fault) Positions(calls []string, limit int, seed uint64) ([]Fault, error) {
	if len(calls) == 0 || f.Nth > len(calls) {
		return nil, fmt.Errorf("cannot fail %s number %d: the workload makes %d such calls", f.Kind, max(1, f.Nth), len(calls))
	} else if f.Nth > 0 {
		return []Fault{f}, nil
	}
	order, rank, count := rand.New(rand.NewPCG(seed, 0)).Perm(len(calls)), make([]int, len(calls)), map[string]int{}
	for _, i := range order {
		rank[i] = count[calls[i]]
		count[calls[i]]++
	}
	slices.SortStableFunc(order, func(a, b int) int { return rank[a] - rank[b] })
	var faults []Fault
	for _, i := range order[:min(limit, len(order))] {
		faults = append(faults, Fault{f.Kind, f.Errno, i + 1})
	}
	return faults, nil
}

// Injector decides which call of a workload fails. Recorders ask it before every
// write and sync.
type Injector struct {
	Fault
	Calls []string // for Fault.Positions
}

// Counter returns an injector that only lists the calls that the fault could hit.
func (f Fault) Counter() *Injector { return &Injector{Fault: Fault{Kind: f.Kind, Errno: f.Errno}} }

// hits counts a call, and reports whether it is the one to fail.
func (in *Injector) hits(o Op) bool {
	in.Calls = append(in.Calls, o.Call+" "+o.Site+" "+generalize(string(o.Path)))
	return len(in.Calls) == in.Nth
}

// Fails reports whether a call must return in.Errno. If so, it notes the failure in
// the recording.
func (in *Injector) Fails(b *Builder, o Op) bool {
	if in == nil || o.Kind != in.Kind || in.Errno == 0 || !in.hits(o) {
		return false
	}
	name := map[syscall.Errno]string{syscall.EIO: "EIO", syscall.ENOSPC: "ENOSPC"}[in.Errno]
	b.Context = fmt.Sprintf("At operation %d, a %s of %v failed with %s (%s:%s:%d).", b.Len()+1, o.Kind, o.Path, name, o.Kind, name, in.Nth)
	o.Failed = true
	if o.Kind == OpWrite {
		o.Offset, o.Data = 0, nil
	}
	b.Add(o)
	return true
}

// WantsShortWrite reports whether Shortens can return true.
func (in *Injector) WantsShortWrite() bool { return in != nil && in.Kind == OpWrite && in.Errno == 0 }

// Shortens reports whether a write must store only a part of its data. If so, the caller
// records that part with Op.Failed. It must not ask about a write that cannot be divided.
func (in *Injector) Shortens(b *Builder, o Op) bool {
	if !in.WantsShortWrite() || !in.hits(o) {
		return false
	}
	b.Context = fmt.Sprintf("At operation %d, a write of %v was short (write:short:%d).", b.Len()+1, o.Path, in.Nth)
	return true
}

// endsAfterError reports whether the workload got an injected error, and then ended by itself.
// Its final image needs no crash.
func (r *Recording) endsAfterError() bool {
	return !r.TimedOut && r.original == nil && slices.ContainsFunc(r.Ops[r.SetupOps:], func(o Op) bool { return o.Failed })
}

// needsNoCrash reports whether a failing image is what the workload has left after an injected error.
func (f *failed) needsNoCrash() bool {
	return f.Point == len(f.recording.Ops) && len(f.Lost) == 0 && f.recording.endsAfterError()
}

// blameErrors notes the contexts of the runs that had a failure without a crash. It prefers that of the example.
func (f *Failure) blameErrors(contexts ...string) {
	if len(contexts) > 0 {
		f.WithoutCrash = contexts[max(0, slices.Index(contexts, f.Context))]
		f.Image.WithoutCrash = f.WithoutCrash
	}
}
