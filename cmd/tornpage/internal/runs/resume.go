package runs

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"
	"time"

	"tornpage/cmd/tornpage/internal/app"
	"tornpage/experiments"
	"tornpage/experiments/harness/search"
	"tornpage/faults"
	"tornpage/internal/format"
	"tornpage/internal/outfile"
	"tornpage/internal/program"
	"tornpage/internal/textin"
)

// resumeFormat is the version of a hunt's file.
const resumeFormat = 1

// huntFile is what a hunt keeps, so that another one can go on from it.
type huntFile struct {
	Format   int            `json:"format"`
	Build    string         `json:"build"` // what was hunted in; another build is another engine
	Scenario string         `json:"scenario"`
	From     uint64         `json:"first_seed"`
	Set      []string       `json:"set,omitempty"`
	NoFaults bool           `json:"no_faults,omitempty"`
	Strategy string         `json:"strategy"`
	Plan     string         `json:"plan,omitempty"`  // of a hunt that varies only the seed
	Files    []string       `json:"files,omitempty"` // the files that Set names, each with a digest of its contents
	Found    *search.Totals `json:"found"`
}

// describe lists everything in which a hunt must agree with the file to resume from it.
func (h huntFile) describe() string {
	text := fmt.Sprintf("%s from seed %d, strategy %s, settings %v", h.Scenario, h.From, h.Strategy, h.Set)
	if h.Plan != "" {
		text = fmt.Sprintf("the plan of %s that is stored in it, from seed %d, settings %v", h.Scenario, h.From, h.Set)
	}
	if h.NoFaults {
		return text + ", with --no-faults"
	}
	return text + ", with faults"
}

// file describes the hunt as it starts.
func (f *huntFlags) file(sc experiments.Scenario) huntFile {
	h := huntFile{Format: resumeFormat, Scenario: sc.Name, From: f.seed, Set: f.set, NoFaults: f.noFaults, Strategy: f.strategy}
	h.Build, _ = app.ExecutableHash() // without it, only a warning is lost
	if f.given != nil {
		h.Plan = faults.Print(search.Reseeded{Written: f.given.plan}.Plan(sc.Harness(), f.seed))
	}
	for _, kv := range slices.Concat(f.first.Params, f.first.Config) {
		if strings.Contains(kv.Value, "@sha256:") && slices.Contains(f.setKeys(sc), kv.Key) {
			h.Files = append(h.Files, kv.Value)
		}
	}
	slices.Sort(h.Files)
	return h
}

// readResumeFile does not use textin.ReadFile, which refuses a file that is also an output.
func readResumeFile(name string) ([]byte, error) {
	file, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	return textin.ReadAll(file, name, 256<<20)
}

// before is what an earlier hunt left in the file of --resume; nil: nothing.
func (f *huntFlags) before(a *app.App, sc experiments.Scenario) (*search.Totals, error) {
	if f.resume == "" || f.journal != nil {
		return nil, nil
	}
	text, err := readResumeFile(f.resume)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	const again = "choose another file with --resume, or delete it to start over"
	if err != nil {
		return nil, app.Unknown(err, again)
	}
	var old huntFile
	if err := json.Unmarshal(text, &old); err != nil {
		return nil, app.Usage(fmt.Errorf("%s is not a hunt's resume file: %w", f.resume, err), again)
	}
	if !f.strategyGiven {
		f.strategy = old.Strategy
	}
	now := f.file(sc)
	switch {
	case old.Format != now.Format || old.Found == nil || old.Found.Marks == nil:
		return nil, app.Usage(fmt.Errorf("%s is incomplete or has an unsupported format (%d; expected %d)", f.resume, old.Format, now.Format), again)
	case old.Scenario != now.Scenario || old.From != now.From || old.NoFaults != now.NoFaults || old.Strategy != now.Strategy || !slices.Equal(old.Set, now.Set),
		old.Plan != now.Plan:
		return nil, app.Usage(fmt.Errorf("%s belongs to a different hunt: %s", f.resume, old.describe()), again)
	case old.Files == nil && now.Files != nil, old.Build != now.Build && program.IsExtended(): // a user's own design is an input too
		a.Warn("%s may be from other scripts or code, so its %s will be run again", f.resume, format.Plural(old.Found.Seeds, "seed"))
		return nil, nil
	case !slices.Equal(old.Files, now.Files):
		changed := slices.DeleteFunc(now.Files, func(file string) bool { return slices.Contains(old.Files, file) })
		return nil, app.Usage(fmt.Errorf("an input has changed since %s was written: %s", f.resume, strings.Join(changed, ", ")), again)
	case old.Build != now.Build:
		a.Warn("%s was written by a different build (%s; this is %s): its %s will not be run again", f.resume, old.Build, now.Build, format.Plural(old.Found.Seeds, "seed"))
	}
	return old.Found, nil
}

// refreshCauses rewords the causes in a resume file, so that new failures join the
// stored groups even if another version phrased the verdict differently. It reruns
// the first seed of each group, and leaves a group alone unless the same check fails.
func refreshCauses(ctx context.Context, h search.Hunt) {
	if h.Before == nil {
		return
	}
	groups := h.Before.Failures
	for i, g := range groups {
		if len(g.Seeds) == 0 {
			continue
		}
		rerun := h
		rerun.From, rerun.Seeds, rerun.Before, rerun.Each = g.Seeds[0], 1, nil, nil
		found, err := rerun.Run(ctx)
		if err != nil || len(found.Failures) == 0 {
			continue
		}
		now := found.Failures[0].Breach
		if now.Same(g.Breach) && !slices.ContainsFunc(groups, func(o search.Group) bool { return o.Breach == now }) {
			groups[i].Breach = now
		}
	}
}

// saveInterval is how much finished work a killed hunt may lose.
const saveInterval = 2 * time.Second

// periodically returns a Hunt.Progress that calls save at most once per saveInterval.
func periodically(a *app.App, save func(*search.Totals) error) func(*search.Totals) error {
	saved := a.Now()
	return func(t *search.Totals) error {
		now := a.Now()
		if now.Sub(saved) < saveInterval {
			return nil
		}
		saved = now
		return save(t)
	}
}

// run hunts until the seeds or the time are used up.
func (f *huntFlags) run(ctx context.Context, a *app.App, sc experiments.Scenario, h search.Hunt) (*search.Totals, error) {
	if f.journal != nil {
		return f.runBatches(ctx, a, h)
	}
	refreshCauses(ctx, h)

	if f.limit > 0 {
		h.Deadline = time.Now().Add(f.limit)
	}
	save := func(*search.Totals) error { return nil }
	if f.resume != "" {
		file := f.file(sc)
		save = func(t *search.Totals) error { return file.save(f.resume, t) }
		h.Progress = periodically(a, save)
	}

	h.Seeds = f.seeds
	t, err := h.Run(ctx)
	if err := save(t); err != nil {
		return t, err
	}
	return t, err
}

// save writes the file anew, whole or not at all.
func (h huntFile) save(name string, found *search.Totals) error {
	h.Found = found
	text, err := json.MarshalIndent(h, "", "  ")
	if err != nil {
		return err
	}
	if err := outfile.WriteBytes(name, append(text, '\n')); err != nil {
		return app.Unknown(err, "choose another file with --resume")
	}
	return nil
}

// huntProgress shows how far a hunt is: by seeds, or by time where it has a
// limit of time alone.
func huntProgress(a *app.App, sc experiments.Scenario, f *huntFlags, before *search.Totals) (step, done func()) {
	if f.limit == 0 {
		left := f.seeds
		if before != nil {
			left -= min(left, before.Seeds)
		}
		return a.Progress(left, sc.Name)
	}
	begin, shown := a.Now(), 0
	tick, done := a.Progress(uint64(f.limit/time.Second), sc.Name+", seconds")
	return func() {
		for now := int(a.Now().Sub(begin) / time.Second); shown < now; shown++ {
			tick()
		}
	}, done
}
