package crashcmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime/debug"

	"tornpage/checkers"
	"tornpage/cmd/tornpage/internal/app"
	"tornpage/internal/crash"
	"tornpage/internal/crash/shelltest"
	"tornpage/internal/outfile"
	"tornpage/internal/sysmem"
)

func search(ctx context.Context, a *app.App, f *flags) error {
	f.Stage = func(name string, steps int) (step, done func()) {
		return a.Progress(uint64(max(steps, 0)), name)
	}
	f.Warn = func(message string) { warn(a, message) }
	r, err := shelltest.Run(ctx, f.Options)
	if err != nil {
		return explainError(ctx, err)
	}
	saveErr := f.save(r)
	if err := f.finish(a, r); err != nil {
		return err
	}
	switch {
	case saveErr != nil:
		return app.Unknown(fmt.Errorf("cannot save a finding: %w", saveErr), "choose another directory with --out")
	case len(r.Findings) > 0:
		a.Next("%s", replayCommand(r.Findings[0].File, f.Check))
		return app.Ended(app.ExitViolation)
	case r.Interrupted:
		return app.ErrInterrupted
	case r.Images == 0 && f.Check != "":
		return app.Unknown(errors.New("the time ran out before the first crash image"), "allow more with --for")
	case len(r.Gaps) > 0:
		return app.Conclude(checkers.Holds, r.Gaps)
	case r.Incomplete && f.requireComplete:
		return app.Unknown(errors.New("the coverage is incomplete, and --require-complete is set"), "the warnings say what the test cannot see")
	}
	return nil
}

func explainError(ctx context.Context, err error) error {
	if ctx.Err() != nil {
		return app.ErrInterrupted
	}
	if _, isInput := errors.AsType[shelltest.InputError](err); !isInput { // those are mostly a path, which must stay whole
		err = wrappedError{err}
	}
	if _, ok := errors.AsType[*shelltest.UndamagedError](err); ok {
		return app.Unknown(err, "no crash was tried; the check must accept $TORNPAGE_DIR both before and after\n"+
			"the workload (--timeout allows it more time)")
	} else if _, ok := errors.AsType[shelltest.InputError](err); ok {
		return app.Usage(err, "try: tornpage crash --help")
	}
	if errors.Is(err, shelltest.ErrRunTimeout) {
		return app.Unknown(err, "--run must exit by itself; --run-timeout allows it more time")
	} else if errors.Is(err, shelltest.ErrWorkload) {
		return app.Unknown(err, "--run must change files in $TORNPAGE_DIR, wait for its work and exit with 0")
	}
	return app.Unknown(err, "for the requirements and limits, see: tornpage crash --help")
}

// save writes the example of each finding, and one for each of its other messages.
func (f *flags) save(r *shelltest.Report) (err error) {
	if len(r.Findings) == 0 {
		return nil
	}
	if f.isInsideDir(f.out) { // the default, if the current directory is tested
		if f.out, err = os.MkdirTemp("", "tornpage-findings-"); err != nil {
			return err
		}
	}

	for _, finding := range r.Findings {
		if finding.File, err = f.saveImage(r, finding.Message, finding.Image); err != nil {
			return err
		}
	}

	// These come last, so that the numbers of the first files are those of the causes.
	for _, finding := range r.Findings {
		for _, symptom := range finding.Unshown {
			if symptom.File, err = f.saveImage(r, symptom.Example, symptom.Image()); err != nil {
				return err
			}
		}
	}
	return nil
}

// saveImage writes an image to the first free name of failure.crash, failure-2.crash, ...
func (f *flags) saveImage(r *shelltest.Report, message string, img crash.Image) (string, error) {
	label := crash.Label{Message: message, Dir: crash.Name(r.SeenAt)}
	encode := func(w io.Writer, _ string) error { return crash.EncodeCompressed(w, label, img) }
	stem, err := outfile.WriteNew(filepath.Join(f.out, "failure"), outfile.Part{Extension: ".crash", Content: encode})
	if err != nil {
		return "", err
	}
	return stem + ".crash", nil
}

// checkPlaceholder stands for the check in files, because a command may contain a password.
const checkPlaceholder = "COMMAND"

func replayCommand(file, check string) string {
	return "tornpage crash --replay " + app.QuoteFile(file) + " --check " + app.Quote(check)
}

func replay(ctx context.Context, a *app.App, f *flags) error {
	var label crash.Label
	img, err := app.Interruptible(ctx, func() (img crash.Image, err error) {
		file, err := os.Open(f.replay)
		if err != nil {
			return img, err
		}
		defer file.Close()
		// Nearly all that is allocated stays in use, so collecting early is cheap.
		defer debug.SetGCPercent(debug.SetGCPercent(25))
		label, img, err = crash.DecodeWithin(file, sysmem.Check)
		return img, err
	})
	if ctx.Err() != nil {
		return app.ErrInterrupted
	} else if err != nil {
		return app.Usage(fmt.Errorf("cannot replay %s: %w", f.replay, err), "give a file that tornpage crash or crashtest has saved")
	}
	r, err := shelltest.Replay(ctx, label, img, f.Check, f.Timeout)
	if err != nil {
		return explainError(ctx, err)
	}
	for _, finding := range r.Findings {
		finding.File = f.replay
	}
	for _, message := range r.Warnings {
		warn(a, message)
	}
	if f.Protocol {
		r.Protocol = img.Recording.Protocol(crash.POSIX)
	}
	if err := f.exportImage(a, img); err != nil {
		return err
	}
	if f.export = ""; f.Check == "" && label.Test == "" {
		defer a.Next("%s", replayCommand(f.replay, checkPlaceholder))
	}
	switch err := f.finish(a, r); {
	case err != nil:
		return err
	case r.Failed > 0:
		return app.Ended(app.ExitViolation)
	}
	return app.Conclude(checkers.Holds, r.Gaps)
}

func (f *flags) exportImage(a *app.App, img crash.Image) error {
	if f.export == "" {
		return nil
	}
	if err := crash.ExportPrivately(img.State, f.export, !img.Recording.IsReal()); err != nil {
		return app.Unknown(err, "choose another directory with --export")
	} else if !a.JSON {
		fmt.Fprintf(a.Err, "exported the crash image to %s\n", f.export)
	}
	return nil
}

// finish prints the report and writes the other outputs.
func (f *flags) finish(a *app.App, r *shelltest.Report) error {
	if !a.JSON {
		printReport(a, r)
	} else if err := a.PrintJSON(r); err != nil {
		return err
	}
	if f.html != "" {
		command := func(file string) string { return a.Renamed(replayCommand(file, checkPlaceholder)) }
		if err := outfile.Write(f.html, func(w io.Writer) error { return r.WriteHTML(w, command) }); err != nil {
			return app.Unknown(err, "choose another file with --html")
		}
	}
	if len(r.Findings) > 0 {
		return f.exportImage(a, r.Findings[0].Image)
	}
	return nil
}
