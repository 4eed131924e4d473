package crashtest

import (
	"fmt"
	"slices"

	"tornpage/internal/crash"
)

// Finding is a crash image that fails the check.
type Finding struct {
	Err    error    // what the check returned
	Models []Model  // the models known to allow the image, mildest first
	Acked  []string // acknowledgements before the crash
	Lost   []string // the operations that were lost or torn

	failure crash.Failure
	real    bool // recorded on real files, so its permissions mean something
}

func (s *session) newFinding(f crash.Failure) *Finding {
	if f.Point == 0 && f.Context == "" {
		f.Cause += " Let it accept that state, or create the files in Test.Setup."
	}
	return &Finding{Err: f.Err, Models: slices.Clone(models[rank(f.Model):]), Acked: f.Image.Acked, Lost: f.Lost, failure: f, real: s.WorkloadDir != nil}
}

// Image returns a fresh copy of the files as the crash left them.
func (f *Finding) Image() *FS { return &FS{state: f.failure.Image.State.Clone(), real: f.real} }

// String explains the failure: the error, its cause, and the operations involved
// with their call sites.
func (f *Finding) String() string { return fmt.Sprintf("%v\n%v", f.Err, f.failure.Explanation) }
