package shelltest

import (
	"bytes"
	"fmt"
	"io/fs"
	"slices"

	"tornpage/internal/crash"
	"tornpage/internal/crash/trace"
)

// warnBlind gives reasons why no coverage may be called complete.
func (s *session) warnBlind(messages ...string) {
	for _, message := range messages {
		s.isBlind = true
		s.warn("%s", message)
	}
}

func (s *session) warnAboutRecording(result trace.Result) {
	s.warnBlind(result.BlindSpots...)
	if result.Killed > 0 {
		s.warnBlind(fmt.Sprintf("the workload left processes running when it exited, so the recording ends there; killed %d of them",
			result.Killed))
	}
}

// setuidFile returns a file that the workload or the setup gave the setuid or setgid bit, or "".
func setuidFile(img crash.Image) crash.Name {
	for _, o := range img.Recording.Ops[:img.Point] {
		if o.Mode&(fs.ModeSetuid|fs.ModeSetgid) != 0 && !img.State.IsDir(o.Inode) {
			return o.Path
		}
	}
	return ""
}

// mentions reports whether the workload has written a text to a file.
func mentions(r *crash.Recording, text string) bool {
	return slices.ContainsFunc(r.Ops[r.SetupOps:], func(o crash.Op) bool { return bytes.Contains(o.Data, []byte(text)) })
}

// notePaths handles a system on which parallel checks cannot see their images at the workload's path.
func (s *session) notePaths(r *crash.Recording) {
	switch {
	case s.bindErr == nil:
	case mentions(r, s.slots[0].parent):
		s.survey.Jobs = 1
		s.report.Remarks = append(s.report.Remarks, "Checks ran one at a time: the workload stores the absolute path of $TORNPAGE_DIR, "+
			"and without a mount namespace parallel checks would each see a different path.")
	default:
		s.report.Remarks = append(s.report.Remarks, "This system allows no mount namespace, so parallel checks see $TORNPAGE_DIR at a "+
			"different path than the workload did. If the program stores absolute paths, use --jobs 1.")
	}
}

// setControls stores the results of the controls, and the gaps among them.
func (r *Report) setControls(controls []crash.Control) {
	r.Controls, r.Gaps = controls, crash.Gaps(controls, "--atomic-only")
}

// runControls gives a check that has passed the search images that it must reject.
func (s *session) runControls(r *crash.Recording) {
	_, done := s.Stage("checking the controls", -1)
	limit := min(100, max(20, s.report.Images/12)) // keeps the cost below a tenth of a long search
	controls := r.Controls(s.Promises, s.Model, limit, s.Seed, func(img crash.Image) error { return s.survey.Check(0, img) })
	done()
	if s.ctx.Err() != nil {
		return // an interrupted check has no verdict
	}

	hints := map[string]string{
		crash.LostWork: "; print a line to standard output after each commit, and let the check compare the files with $TORNPAGE_ACKS; " +
			"if the program promises no durability, pass --atomic-only",
		"damaged_files":      "; let the check read every file, and fail if one is missing, if a removed one is back or if a command fails",
		crash.EmptyDirectory: " in $TORNPAGE_DIR, and not --dir",
	}
	s.report.setControls(controls)
	for _, c := range controls {
		if c.IsGap {
			s.warnBlind(c.Text + hints[c.Name])
		}
	}
}
