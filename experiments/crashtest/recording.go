package crashtest

import (
	"errors"
	"fmt"
	"iter"
	"path"
	"runtime"
	"slices"
	"strings"

	"tornpage/internal/crash"
)

// Recording is the sequence of file operations and acknowledgements of one workload.
type Recording struct {
	_    [0]func() // not comparable
	core *crash.Recording
}

// Record runs the test's Setup and Workload. Run calls it; use it directly only to
// process the images yourself. It cannot record a WorkloadDir.
func Record(test Test) (*Recording, error) {
	if test.Workload == nil {
		return nil, errors.New("the test has no Workload")
	}
	r, err := recordOnFS(&test, nil)
	if err != nil {
		return nil, err
	}
	return &Recording{core: r}, nil
}

// Len returns the number of operations that the workload made.
func (r *Recording) Len() int { return r.core.Len() }

// Images yields at most limit distinct crash images, each with the acknowledgements
// made before its crash, which the caller must not modify. If exhaustive is true
// these are all that the model allows; otherwise they are a sample drawn by seed.
func (r *Recording) Images(model Model, limit int, seed uint64) (images iter.Seq2[*FS, []string], exhaustive bool) {
	if !slices.Contains(models, model) {
		panic(fmt.Sprintf("crashtest: unknown model %q", model))
	}
	all, exhaustive := r.core.Images(crash.Model(model), limit, seed)
	return func(yield func(*FS, []string) bool) {
		for img := range all {
			if !yield(&FS{state: img.State}, img.Acked) {
				return
			}
		}
	}, exhaustive
}

// setUp returns a recording FS on which the test's setup has run.
func setUp(test *Test) (*FS, error) {
	b := crash.NewBuilder()
	if test.SetupDir != nil {
		r, err := setUpDir(test.SetupDir)
		if err != nil {
			return nil, fmt.Errorf("setup: %w", err)
		}
		b = r.Restart()
	}
	fsys := newRecordingFS(b)
	if b.SectorSize = int64(test.SectorSize); test.Setup != nil {
		if err := test.Setup(fsys); err != nil {
			return nil, fmt.Errorf("setup: %w", err)
		}
	}
	fsys.mu.Lock()
	defer fsys.mu.Unlock()
	b.EndSetup()
	return fsys, nil
}

// recordOnFS records a test's Workload. After an injected error, the workload may fail.
func recordOnFS(test *Test, injector *crash.Injector) (*crash.Recording, error) {
	if test.SectorSize != 0 {
		if err := crash.CheckSectorSize(int64(test.SectorSize)); err != nil {
			return nil, err
		}
	}
	fsys, err := setUp(test)
	if err != nil {
		return nil, err
	}
	r, err := fsys.recordCall(test.Workload, injector)
	switch {
	case r.Context != "":
	case err != nil:
		return nil, fmt.Errorf("workload: %w", err)
	case !r.ChangesFiles():
		return nil, errors.New("the workload changed no file; it must use the FS that it is given, or be a WorkloadDir to use package os")
	}
	return r, nil
}

// recorder is the part of an FS that a crash image lacks.
type recorder struct {
	*crash.Builder
	injector *crash.Injector
	sites    map[callStack]string
}

func newRecordingFS(b *crash.Builder) *FS {
	return &FS{state: b.State, syncErrors: map[crash.InodeID]int{}, recorder: &recorder{Builder: b, sites: map[callStack]string{}}}
}

// recordCall calls a function and ends the recording.
func (f *FS) recordCall(function func(*FS) error, injector *crash.Injector) (*crash.Recording, error) {
	f.mu.Lock()
	r := f.recorder
	r.injector = injector
	f.mu.Unlock()
	err := function(f)
	f.mu.Lock()
	defer f.mu.Unlock()
	f.recorder = nil // the function's goroutines may still run
	return r.Recording, err
}

type callStack [16]uintptr

// siteDepth is the number of frames in a call site: enough to get past an adapter
// and a buffered writer.
const siteDepth = 5

// callSite describes the code that called the FS.
func (r *recorder) callSite() string {
	var stack callStack
	n := runtime.Callers(2, stack[:])
	if r.sites[stack] == "" {
		r.sites[stack] = describeStack(slices.Clone(stack[:n]))
	}
	return r.sites[stack]
}

// describeStack lists the innermost frames that belong to the code under test.
func describeStack(callers []uintptr) string {
	var places []string
	frames := runtime.CallersFrames(callers)
	for more := len(callers) > 0; more && len(places) < siteDepth; {
		var f runtime.Frame
		if f, more = frames.Next(); !isInternal(f.Function) {
			places = append(places, fmt.Sprintf("%s:%d", path.Base(f.File), f.Line))
		} else if slices.ContainsFunc([]string{".recordCall", ".setUp", ".serveWorkload"}, func(s string) bool { return strings.HasSuffix(f.Function, s) }) {
			break
		}
	}
	return strings.Join(places, " < ")
}

func isInternal(function string) bool {
	prefixes := []string{"tornpage/experiments/crashtest.", "runtime.", "internal/", "testing.", "sync.", "bufio.", "fmt.", "io.",
		"os.", "syscall.", "golang.org/x/sys/"}
	return function == "" || slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(function, prefix) })
}
