package runtime

import (
	"internal/abi"
	"unsafe"
)

// SimFinalizers is set by the driver if finalizers and cleanups are to run.
var SimFinalizers struct {
	// Register numbers a finalizer or cleanup. Its result notes that it is due, and how to run it.
	Register func() (becomeDue func(run func()))
	// Defer returns the finalizer that stands in for the program's.
	Defer func(finalizer any) any
}

func simDeferCleanup[S any](cleanup func(S)) func(S) {
	becomeDue := SimFinalizers.Register()
	return func(arg S) { becomeDue(func() { cleanup(arg) }) }
}

// simDeferFinalizer leaves what is no finalizer, such as nil, for SetFinalizer to handle.
func simDeferFinalizer(finalizer any) any {
	t := efaceOf(&finalizer)._type
	if t == nil || t.Kind() != abi.Func || (*functype)(unsafe.Pointer(t)).InCount != 1 {
		return finalizer
	}
	return SimFinalizers.Defer(finalizer)
}

// SimFinalize calls a finalizer of any type. Its argument, a pointer or an interface, arrives in
// the first one or two registers, and the array leaves room for results that need the stack.
func SimFinalize(finalizer, object any) {
	f, o := efaceOf(&finalizer), efaceOf(&object)
	call := *(*func(first, second unsafe.Pointer) [128]uintptr)(unsafe.Pointer(&f.data))

	parameter := (*functype)(unsafe.Pointer(f._type)).InSlice()[0]
	if parameter.Kind() != abi.Interface {
		call(o.data, nil)
	} else if i := (*interfacetype)(unsafe.Pointer(parameter)); len(i.Methods) == 0 {
		call(unsafe.Pointer(o._type), o.data)
	} else {
		call(unsafe.Pointer(assertE2I(i, o._type)), o.data)
	}
}

// SimCollect collects garbage, and waits until the runtime has called all finalizers and cleanups. Only the driver calls it.
func SimCollect() {
	GC()
	for queued, executed := finReadQueueStats(); executed < queued; queued, executed = finReadQueueStats() {
		Gosched()
	}
	for queued, executed := gcCleanups.readQueueStats(); executed < queued; queued, executed = gcCleanups.readQueueStats() {
		Gosched()
	}
}
