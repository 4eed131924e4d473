package tornpage

import "runtime"

// When the garbage collector runs depends on the real machine. The finalizers and cleanups that it
// calls therefore only note that they are due. The program's own functions run after a full
// collection, which finds the same objects in every run, and in the order of their registration.

// finalizer is a finalizer or a cleanup of the program.
type finalizer struct {
	number uint64
	run    func() // set once it is due
	next   *finalizer
}

var (
	finalizerCount uint64
	dueFinalizers  *finalizer
)

func enableFinalizers() {
	runtime.SimFinalizers.Register = registerFinalizer
	runtime.SimFinalizers.Defer = func(original any) any {
		becomeDue := registerFinalizer()
		return func(object any) { becomeDue(func() { runtime.SimFinalize(original, object) }) }
	}
}

func registerFinalizer() (becomeDue func(run func())) {
	finalizerCount++
	f := &finalizer{number: finalizerCount}

	// The runtime's goroutines call this. There is one P, and a function without calls is not preempted.
	return func(run func()) { f.run, f.next, dueFinalizers = run, dueFinalizers, f }
}

// collect runs the finalizers of unreachable objects, one after the other as Go does.
func collect() {
	runtime.SimCollect()
	list := dueFinalizers
	dueFinalizers = nil

	var sorted []*finalizer
	for f := list; f != nil; f = f.next {
		sorted = append(sorted, f)
		for i := len(sorted) - 1; i > 0 && sorted[i-1].number > f.number; i-- {
			sorted[i-1], sorted[i] = f, sorted[i-1]
		}
	}

	runtime.SimGo(func() {
		for _, f := range sorted {
			f.run()
		}
	})
}
