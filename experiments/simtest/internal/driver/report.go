package driver

import (
	"bytes"
	"cmp"
	"flag"
	"fmt"
	"path/filepath"
	"strings"
	"time"

	"tornpage/experiments/harness/bundle"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/harness/story"
	"tornpage/faults"
)

// report writes the page and the bundle of a failing plan, if somebody wants them,
// and gives the page's name.
func (d *Driver) report(f failedRun, told *story.Story) string {
	d.t.Helper()
	dir := d.opt.report
	if keep := flag.Lookup("test.artifacts"); dir == "" && keep != nil && keep.Value.String() == "true" {
		dir = d.t.ArtifactDir()
	}
	if dir == "" || told == nil {
		return ""
	}
	page, err := d.write(dir, f.Plan, f.original, told)
	if err != nil {
		d.t.Logf("there is no report: %v", err)
	}
	return page
}

func (d *Driver) write(dir string, p faults.Plan, first *faults.Plan, told *story.Story) (string, error) {
	b, m, err := bundle.Record(d.sc, p)
	if err != nil {
		return "", err
	}
	b.First, b.Env.Replay = first, d.replayLine("FILE")
	if err := bundle.SetStory(b, *told); err != nil {
		return "", err
	}
	told = b.Page(told.Replay)
	told.Picture = cmp.Or(m.Evidence.Picture(m.Worst().Check), told.Picture)

	files := fileSet{".bundle": b.Text()}
	if d.cfg.RealProcesses {
		if err := d.addLogs(files, p); err != nil {
			return "", err
		}
	}
	return saveReport(filepath.Join(dir, strings.TrimSuffix(b.FileName(), ".bundle")), told, files)
}

// saveReport saves the HTML report of a story together with some other files, and returns its name.
func saveReport(stem string, told *story.Story, files fileSet) (string, error) {
	var html bytes.Buffer
	if err := told.HTML(&html); err != nil {
		return "", err
	}
	files[".html"] = html.Bytes()

	stem, _, err := files.save(stem)
	if err != nil {
		return "", err
	}
	return stem + ".html", nil
}

// addLogs adds the whole log of each process as STEM.PROCESS.log. The report has only the lines near the failure.
func (d *Driver) addLogs(files fileSet, p faults.Plan) error {
	_, err := d.sc.Run(p, run.Options{Log: func(at time.Duration, process, line string) {
		suffix := "." + strings.ReplaceAll(PlainName(process), "/", "_") + ".log"
		files[suffix] = fmt.Appendf(files[suffix], "%12v %s\n", at, line)
	}})
	return err
}
