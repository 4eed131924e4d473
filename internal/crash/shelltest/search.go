package shelltest

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"tornpage/internal/crash"
)

// maxVariants is the number of recordings made for an injected error, and again for recoveries.
const maxVariants = 20

// variant produces a recording to explore, or nil to pass on its share.
type variant struct {
	record func() (*crash.Recording, error)
	weight float64
}

// variants returns the recording itself, those with an injected error and those of
// recoveries. Each of these kinds gets the same share of images and time.
func (s *session) variants(r *crash.Recording, faults []crash.Fault, timeout time.Duration) []variant {
	all := []variant{{func() (*crash.Recording, error) { return r, nil }, 1}}
	for _, fault := range faults {
		all = append(all, variant{func() (*crash.Recording, error) { return s.recordWithFault(r, fault, timeout) }, 1 / float64(len(faults))})
	}
	if s.Recover != "" {
		starts := r.RecoveryStarts(s.Model, max(1, min(maxVariants, s.Images/20)), s.Seed)
		for _, img := range starts {
			all = append(all, variant{func() (*crash.Recording, error) { return s.recordRecovery(img, timeout) }, 1 / float64(len(starts))})
		}
	}
	return all
}

// recordWithFault runs the workload again. After the error it may fail or hang.
func (s *session) recordWithFault(r *crash.Recording, fault crash.Fault, timeout time.Duration) (*crash.Recording, error) {
	again, _, err := s.record(s.ctx, r, s.Run, &crash.Injector{Fault: fault}, timeout)
	if err != nil {
		return nil, fmt.Errorf("cannot record the workload with an injected error: %w", err)
	} else if again.Context == "" {
		return nil, nil // it made fewer calls this time
	}
	s.report.Faults++
	return again, nil
}

// recordRecovery records the recovery from an image that passes the check. What the
// recovery prints is not an acknowledgement.
func (s *session) recordRecovery(img crash.Image, timeout time.Duration) (*crash.Recording, error) {
	if failure, err := s.check(s.ctx, 0, img); failure != nil || err != nil {
		return nil, err
	}
	r, result, err := s.record(s.ctx, crash.Snapshot(img), s.Recover, nil, timeout+s.timeout)
	if err != nil {
		return nil, fmt.Errorf("cannot record the recovery: %w", err)
	} else if result.Failed() {
		return nil, fmt.Errorf("the recovery command failed with %s on an image that passes the check%s", result.Status(), indented(crash.Printable(result.Output)))
	} else if !r.ChangesFiles() {
		return nil, nil
	}
	s.warnBlind(result.BlindSpots...)
	s.report.Recoveries++
	return r, nil
}

// search explores the variants and groups the failures.
func (s *session) search(r *crash.Recording, faults []crash.Fault, timeout time.Duration) error {
	began := time.Now()
	done := s.showProgress(began)
	err := s.explore(s.variants(r, faults, timeout), began)
	if done(); err != nil && s.ctx.Err() == nil {
		return err
	}
	if s.Recover != "" && s.report.Recoveries == 0 && s.ctx.Err() == nil {
		s.warnBlind("no recovery was crashed: the recovery command changed no file, or the time ran out first")
	}
	if len(faults) > 0 && s.report.Faults == 0 && s.ctx.Err() == nil {
		s.warnBlind("no error was injected: the workload made fewer calls when it ran again, or the time ran out first")
	}
	if s.survey.HangsTooOften() {
		s.warn("stopped the search after %d checks had timed out; --timeout allows them more time", crash.MaxHangs)
	}
	var deadline time.Time
	if s.Budget > 0 {
		deadline = time.Now().Add(max(s.Budget-time.Since(began), s.Budget/4))
	}
	_, done = s.Stage("finding causes and trying fixes", -1)
	findings, ungrouped := s.survey.Group(s.ctx, deadline)
	done()
	if s.survey.Interference != nil {
		s.warn("a check has a different result when others run at the same time (%v), so they run one at a time; "+
			"give each its own port and files", s.survey.Interference)
	}
	s.report.Ungrouped = ungrouped
	s.countImages()
	for _, f := range findings {
		failure, _ := errors.AsType[*CheckError](f.Err) // the survey's check returns no other type
		var unshown []*crash.Symptom
		for i, symptom := range f.Symptoms[:min(len(f.Symptoms), maxMessages)] {
			if f.Repeatable && !f.Shows(symptom) {
				unshown = append(unshown, &f.Symptoms[i])
			}
		}
		s.report.Findings = append(s.report.Findings, &Finding{Message: failure.Error(), Output: failure.Output, Explanation: f.Explanation,
			Images: f.Images, Symptoms: f.Symptoms, OtherPlaces: f.Places[1:],
			Reduced: f.Reduced, Repeatable: f.Repeatable, Image: f.Image, Unshown: unshown})
	}
	return nil
}

// showProgress counts images. With a time budget it counts percent of whichever ends first.
func (s *session) showProgress(began time.Time) (done func()) {
	if s.Budget == 0 {
		s.survey.Progress, done = s.Stage("checking crash images", s.Images)
		return done
	}
	step, done := s.Stage("checking crash images, percent", 100)
	var checked, shown float64
	s.survey.Progress = func() {
		checked++
		for part := max(checked/float64(s.Images), time.Since(began).Seconds()/s.Budget.Seconds()); shown+1 <= 100*min(1, part); shown++ {
			step()
		}
	}
	return done
}

func (s *session) explore(variants []variant, began time.Time) error {
	// Once there is a failure, a third of the time is kept for reducing it.
	end := func() time.Time {
		if s.survey.HasFailures() {
			return began.Add(s.Budget * 2 / 3)
		}
		return began.Add(s.Budget)
	}
	weightLeft := 0.0
	for _, v := range variants {
		weightLeft += v.weight
	}
	for i, v := range variants {
		share, start := min(1, v.weight/weightLeft+1e-9), time.Now()
		if weightLeft -= v.weight; s.ctx.Err() != nil || s.survey.HangsTooOften() || s.report.Images >= s.Images || i > 0 && s.Budget > 0 && start.After(end()) {
			break
		}
		r, err := v.record()
		if err != nil {
			return err
		} else if r == nil {
			continue
		}
		start = time.Now()
		s.survey.Explore(s.ctx, r, max(1, int(float64(s.Images-s.report.Images)*share)), func() time.Time {
			if s.Budget == 0 {
				return time.Time{}
			}
			return start.Add(time.Duration(float64(end().Sub(start)) * share))
		})
		s.countImages()
	}
	isComplete := s.report.Images >= s.Images || !slices.ContainsFunc(s.report.Models, func(c crash.Coverage) bool { return !c.Exhaustive })
	s.report.OutOfTime = s.Budget > 0 && time.Now().After(end()) && !isComplete
	return nil
}

func (s *session) countImages() {
	s.report.Models, s.report.Images, s.report.Failed = append([]crash.Coverage{}, s.survey.Coverage...), 0, 0
	for _, c := range s.survey.Coverage {
		s.report.Images, s.report.Failed = s.report.Images+c.Checked, s.report.Failed+c.Failed
	}
}

// Replay explains a saved image. If check is not empty, it also runs that command on
// the image, and the report has a finding only if it fails.
func Replay(ctx context.Context, label crash.Label, img crash.Image, check string, timeout time.Duration) (*Report, error) {
	began := time.Now()
	f := &Finding{Message: crash.Printable(label.Message), Explanation: img.Explain(), Images: 1, Reduced: true, Repeatable: true, Image: img}
	report := &Report{Check: check, SectorSize: f.SectorSize, Operations: img.Point - img.Recording.SetupOps - len(img.Acked), Acks: len(img.Acked),
		Models: []crash.Coverage{}, Findings: []*Finding{f}}
	if check == "" {
		return report, nil
	}
	w, err := newWorkspace("", check, string(label.Dir), 1, timeout)
	if err != nil {
		return nil, err
	}
	defer w.close()
	if label.Dir != "" && string(label.Dir) != w.slots[0].dir() && mentions(img.Recording, string(label.Dir)) {
		report.Warnings = []string{fmt.Sprintf("the image contains the absolute path %v, but the check sees it at a different path, "+
			"because that one is in use or not in $TMPDIR", label.Dir)}
	}
	if file := setuidFile(img); file != "" {
		report.Warnings = append(report.Warnings, fmt.Sprintf("a replay does not set setuid or setgid bits, such as that of %v", file))
	}
	failure, err := w.check(ctx, 0, img)
	if err != nil {
		return nil, err
	} else if report.Images = 1; failure == nil {
		report.Findings = []*Finding{}
		controls := img.Recording.ReplayControls(func(control crash.Image) error {
			failure, err := w.check(ctx, 0, control)
			if failure != nil {
				return failure
			}
			return err
		})
		report.setControls(controls)
	} else {
		report.Failed, f.Message, f.Output = 1, failure.Error(), failure.Output
	}
	report.Models, report.Seconds = []crash.Coverage{{Model: img.Model, Checked: 1, Failed: report.Failed}}, time.Since(began).Seconds()
	return report, nil
}
