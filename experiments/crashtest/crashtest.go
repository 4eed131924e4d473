package crashtest

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"tornpage/internal/crash"
	"tornpage/internal/crash/trace"
	"tornpage/internal/gocmd"
	"tornpage/internal/outfile"
)

// Test describes a workload and how to check its recovery. Only Workload and Check
// are required, or their counterparts for real directories.
type Test struct {
	// Setup creates the initial files. No crash interrupts it or loses its work.
	Setup func(fsys *FS) error
	// Workload runs once. It calls fsys.Ack whenever the code under test reports
	// that something is durable.
	Workload func(fsys *FS) error
	// Check recovers from a crash image, which it may modify, and returns an error if
	// the result is wrong. acked holds the notes passed to Ack before the crash. Work
	// that was not yet acknowledged may be present too. Checks run one at a time.
	Check func(fsys *FS, acked []string) error

	Model     Model         // the harshest model to try; default POSIX
	MaxImages int           // per model; if there are more, they are sampled; default 2,000
	Seed      uint64        // of the sample; default 1
	Timeout   time.Duration // after which a check counts as hung; default 10 s

	// Subprocess runs the checks in a copy of the test process, so that log.Fatal,
	// a stack overflow or a panic in a background goroutine is a finding too. The
	// copy runs the test function up to this call, without Setup and Workload, so
	// Check must not use variables that they set.
	Subprocess bool

	// SetupDir, WorkloadDir and CheckDir replace Setup, Workload and Check for code
	// that uses package os. Each call gets a real directory with another path.
	//
	// WorkloadDir needs Linux. It runs in a traced copy of the test process, which runs
	// the test function up to this call. So it cannot see variables that SetupDir sets,
	// and CheckDir cannot see those that it sets. It may call ack from any goroutine.
	SetupDir    func(dir string) error
	WorkloadDir func(dir string, ack func(note string)) error
	CheckDir    func(dir string, acked []string) error

	// SectorSize is the number of bytes that the disk writes atomically; default 512. A kill can
	// end a write at any 4 KiB boundary, whatever this is.
	SectorSize int
	// Fail also runs the workload with one call that returns an error: "write:EIO",
	// "write:ENOSPC", "sync:EIO" or "sync:ENOSPC". "write:short" stores half of one write
	// instead. Up to 20 calls are tried, one per run; "sync:EIO:3" selects the third. The
	// workload may then return an error.
	Fail string
	// Recover, or RecoverDir, opens the files after a crash. If set, it is recorded on
	// up to 20 crash images and crashed in turn.
	Recover    func(fsys *FS) error
	RecoverDir func(dir string) error

	// SkipControls is for a test that must not run twice. Otherwise Run follows a pass with images
	// that the check must reject, and logs a warning if it accepts them. The test fails if the check
	// accepts an empty directory. The controls are checked in a copy of the test process,
	// which runs the test function up to this call, and then Setup and Workload.
	SkipControls bool
	// RequireComplete makes Run fail the test if its coverage is incomplete: the check accepts a
	// control, the controls cannot run, or the recording misses something. The flag
	// -crashtest.complete sets it for every test that does not skip the controls.
	RequireComplete bool
	// AtomicOnly is for code that promises the old or the new state after a crash, but no durability.
	// The controls then expect the check to reject damaged files, but not lost work.
	AtomicOnly bool
}

// Run fails t if the check fails on a crash image of the workload. It saves the
// reduced failure in testdata/crashtest/TEST/, and replays saved failures first.
func Run(t testing.TB, test Test) {
	t.Helper()
	s := newSession(t, test)
	if s == nil {
		return
	} else if *replayFlag != "" {
		s.replay(*replayFlag)
		return
	}
	var saved []savedFailure
	var first *crash.Recording
	began := time.Now()
	for r, limit := range s.recordings {
		if first == nil { // not earlier, because Check may use variables that Workload sets
			saved, first = s.failingSaved(), r
		}
		if i := slices.IndexFunc(saved, func(f savedFailure) bool { return r.BeginsWith(f.image.Recording) }); i >= 0 {
			s.fail(s.explain(saved[i].image, saved[i].err), saved[i].file)
			return
		} else if f := s.search(r, limit, s.check); f != nil {
			s.fail(f, s.save(f))
			return
		}
	}
	for _, f := range saved {
		t.Logf("%s still fails, but the workload made different calls this time; delete the file if you fixed the writer", f.file)
	}
	if spot := s.traced.DescribeOutsideData(); spot != "" {
		s.warnBlind(spot)
	}
	if !s.SkipControls {
		s.runControls(first, time.Since(began))
	}
	if s.RequireComplete && len(s.blindSpots) > 0 {
		t.Error("crashtest: the coverage is incomplete, and RequireComplete is set:\n" + strings.Join(s.blindSpots, "\n"))
	}
}

// ExpectFailure documents a known bug or an unsafe setting. It returns the first
// finding whose error matches the regular expression, and fails t if there is none.
// It ignores other findings, except hangs, and saves nothing.
func ExpectFailure(t testing.TB, test Test, pattern string) *Finding {
	t.Helper()
	want, err := regexp.Compile(pattern)
	if err != nil {
		t.Fatalf("crashtest: ExpectFailure: %v", err)
	}
	s := newSession(t, test)
	if s == nil {
		return &Finding{Err: errors.New("not searched in this copy of the test process"), failure: crash.Failure{Image: crash.Image{State: crash.NewState()}}}
	} else if *replayFlag != "" {
		t.Skipf("only Run replays %s", *replayFlag)
	}
	advice := "if the bug is fixed, call Run instead"
	check := func(img crash.Image) error {
		err := s.check(img)
		if err == nil || want.MatchString(err.Error()) || errors.Is(err, crash.ErrHang) {
			return err
		}
		advice = "one failed with: " + err.Error()
		return nil
	}
	var f *Finding
	for r, limit := range s.recordings {
		if f = s.search(r, limit, check); f != nil {
			break
		}
	}
	if f == nil {
		t.Fatalf("crashtest: no image fails with an error that matches %q; %s", pattern, advice)
	} else if !want.MatchString(f.Err.Error()) {
		t.Fatalf("crashtest: %v", f)
	}
	t.Logf("failed as expected: %v", f)
	s.export(f)
	return f
}

// session is one call of Run or ExpectFailure.
type session struct {
	Test
	t     testing.TB
	id    string // see sessionID
	fault crash.Fault
	check func(crash.Image) error

	blindSpots []string     // the reasons why the coverage is incomplete
	traced     trace.Result // of WorkloadDir without an injected error
}

// warnBlind logs a reason why the coverage is incomplete, once.
func (s *session) warnBlind(reason string) {
	s.t.Helper()
	if !slices.Contains(s.blindSpots, reason) {
		s.blindSpots = append(s.blindSpots, reason)
		s.t.Logf("warning: %s", reason)
	}
}

// newSession returns nil in a copy of the test process that has to reach a later call.
func newSession(t testing.TB, test Test) *session {
	t.Helper()
	fault, err := crash.ParseFault(test.Fail)
	if err = errors.Join(test.configure(), err, gocmd.DisableTestCache()); err != nil {
		t.Fatalf("crashtest: %v", err)
	}
	s := &session{Test: test, t: t, id: sessionID(t), fault: fault}
	if s.serveWorkload() {
		return nil
	}

	check := func(img crash.Image) error { return runCheck(&test, img) }
	if test.Subprocess {
		if os.Getenv(childVariable) == t.Name() {
			serveChecks(check)
		}
		check = newChild(t).check
	}
	s.check = func(img crash.Image) error {
		err := check(img)
		if errors.Is(err, errCannotCheck) || errors.Is(err, errCannotStart) {
			t.Fatalf("crashtest: %v", err)
		}
		return err
	}
	return s
}

func (s *session) explain(img crash.Image, err error) *Finding {
	return s.newFinding(crash.Failure{Image: img, Err: err, Explanation: img.Explain()})
}

var unsafeInPath = regexp.MustCompile(`[^\pL\pN_/=-]`)

// testPath is the test's name as a relative path.
func (s *session) testPath() string { return unsafeInPath.ReplaceAllString(s.t.Name(), "_") }

func (s *session) savedDir() string { return filepath.Join("testdata", "crashtest", s.testPath()) }

// save writes a finding to a file named after its content. It returns "" if it did not.
func (s *session) save(f *Finding) string {
	s.t.Helper()
	if f.failure.Point == 0 && f.failure.Context == "" {
		return "" // a mistake in the test, which needs no recording to reproduce
	}
	var text bytes.Buffer
	_ = crash.Encode(&text, crash.Label{Test: s.t.Name()}, f.failure.Image) // a buffer does not fail
	stem := filepath.Join(s.savedDir(), fmt.Sprintf("%.4x", sha256.Sum256(text.Bytes())))

	outfile.KeepPrivate() // the recording holds the data of every file
	stem, err := outfile.WriteNew(stem, outfile.Part{Extension: ".jsonl", Content: outfile.Text(text.String())})
	if err != nil {
		s.t.Logf("cannot save the recording: %v", err)
		return ""
	}
	return filepath.FromSlash(stem) + ".jsonl"
}

func (s *session) load(file string) (test string, img crash.Image) {
	s.t.Helper()
	f, err := os.Open(file)
	if err != nil {
		s.t.Fatalf("crashtest: %v", err)
	}
	defer f.Close()
	label, img, err := crash.Decode(f)
	if err != nil {
		s.t.Fatalf("crashtest: %s: %v; restore the file or delete it", file, err)
	}
	return label.Test, img
}

func (s *session) replay(file string) {
	s.t.Helper()
	test, img := s.load(file)
	if test != s.t.Name() && filepath.Dir(file) != s.savedDir() {
		s.t.Skipf("%s belongs to %s", file, test)
	}
	if err := s.check(img); err != nil {
		s.fail(s.explain(img, err), file)
	} else {
		s.t.Logf("%s passes", file)
	}
}

// savedFailure is a saved image that still fails the check. A fix such as a new sync
// prevents an image without making it recoverable, so it fails the test only if a
// current recording still leads to it.
type savedFailure struct {
	file  string
	image crash.Image
	err   error
}

func (s *session) failingSaved() (failing []savedFailure) {
	s.t.Helper()
	files, _ := filepath.Glob(filepath.Join(s.savedDir(), "*.jsonl")) // the pattern is valid
	for _, file := range files {
		_, img := s.load(file)
		if rank(img.Model) > slices.Index(models, s.Model) {
			continue
		} else if err := s.check(img); err != nil {
			failing = append(failing, savedFailure{file, img, err})
		} else {
			s.t.Logf("%s passes", file)
		}
	}
	return failing
}

func (s *session) fail(f *Finding, file string) {
	s.t.Helper()
	message := f.String()
	if file != "" {
		message += fmt.Sprintf("\nReplay: go test -run %s -crashtest.replay=%s\nAdd -crashtest.export=DIR to get the image as real files.",
			shellQuote(runPattern(s.t)), shellQuote(file))
	}
	s.t.Error(message)
	s.export(f)
}

func (s *session) export(f *Finding) {
	s.t.Helper()
	if *exportFlag == "" {
		return
	}
	dir := filepath.Join(*exportFlag, s.testPath())
	if err := f.Image().Export(dir); err != nil {
		s.t.Fatalf("crashtest: %v", err)
	}
	s.t.Logf("exported the image to %s", dir)
}

// runPattern returns the value of -run that selects only this test.
func runPattern(t testing.TB) string {
	return "^" + strings.ReplaceAll(regexp.QuoteMeta(t.Name()), "/", "$/^") + "$"
}

func shellQuote(s string) string { return "'" + strings.ReplaceAll(s, "'", `'\''`) + "'" }
