package runs

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"runtime/debug"
	"slices"
	"time"

	"tornpage/cmd/tornpage/internal/app"
	"tornpage/experiments"
	"tornpage/faults"
	"tornpage/internal/outfile"
	"tornpage/internal/textin"
)

// resumeFormat is the version of a hunt's file.
const resumeFormat = 1

// huntFile is what a hunt keeps, so that another one can go on from it.
type huntFile struct {
	Format   int                 `json:"format"`
	Build    string              `json:"build"` // what was hunted in; another build is another engine
	Scenario string              `json:"scenario"`
	From     uint64              `json:"first_seed"`
	Set      []string            `json:"set,omitempty"`
	NoFaults bool                `json:"no_faults,omitempty"`
	Strategy string              `json:"strategy"`
	Plan     string              `json:"plan,omitempty"` // of a hunt that varies only the seed
	Found    *experiments.Totals `json:"found"`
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

// build names the source that this program was built from, as far as it knows.
func build() string {
	text := "unknown"
	if b, ok := debug.ReadBuildInfo(); ok {
		for _, s := range b.Settings {
			if s.Key == "vcs.revision" {
				text = s.Value
			}
			if s.Key == "vcs.modified" && s.Value == "true" {
				text += " with changes"
			}
		}
	}
	return text
}

func (f *huntFlags) file(sc experiments.Scenario, t *experiments.Totals) huntFile {
	plan := ""
	if f.given != nil {
		plan = faults.Print(reseeded{f.given.plan}.Plan(sc, f.seed))
	}
	return huntFile{resumeFormat, build(), sc.Name, f.seed, f.set, f.noFaults, f.strategy, plan, t}
}

// before is what an earlier hunt left in the file of --resume; nil: nothing.
func (f *huntFlags) before(a *app.App, sc experiments.Scenario) (*experiments.Totals, error) {
	if f.resume == "" || f.journal != nil {
		return nil, nil
	}
	text, err := textin.ReadFile(f.resume, 256<<20)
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
	now := f.file(sc, nil)
	switch {
	case old.Format != now.Format || old.Found == nil || old.Found.Marks == nil:
		return nil, app.Usage(fmt.Errorf("%s is incomplete or has an unsupported format (%d; expected %d)", f.resume, old.Format, now.Format), again)
	case old.Scenario != now.Scenario || old.From != now.From || old.NoFaults != now.NoFaults || old.Strategy != now.Strategy || !slices.Equal(old.Set, now.Set),
		old.Plan != now.Plan:
		return nil, app.Usage(fmt.Errorf("%s belongs to a different hunt: %s", f.resume, old.describe()), again)
	case old.Build != now.Build:
		a.Warn("%s was written by a different build (%s; this is %s): its %s will not be run again", f.resume, old.Build, now.Build, app.Plural(old.Found.Seeds, "seed"))
	}
	return old.Found, nil
}

// refreshCauses rewords the causes in a resume file, so that new failures join the
// stored groups even if another version phrased the verdict differently. It reruns
// the first seed of each group, and leaves a group alone unless the same check fails.
func refreshCauses(ctx context.Context, h experiments.Hunt) {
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
		if now.Same(g.Breach) && !slices.ContainsFunc(groups, func(o experiments.Group) bool { return o.Breach == now }) {
			groups[i].Breach = now
		}
	}
}

// chunk is how many seeds lie between two savings of what was found.
const chunk = 400

// errNoSeed ends a hunt whose time limit is shorter than its first seed.
var errNoSeed = errors.New("no seed finished within the time limit, so nothing was tested")

// run hunts until the seeds or the time are used up. Running out of time is a
// good end, unless no seed has finished.
func (f *huntFlags) run(ctx context.Context, h experiments.Hunt) (*experiments.Totals, error) {
	if f.journal != nil {
		return f.runBatches(ctx, h)
	}
	refreshCauses(ctx, h)
	timed := ctx
	if f.limit > 0 {
		var cancel context.CancelFunc
		timed, cancel = context.WithTimeout(ctx, f.limit)
		defer cancel()
	}
	for {
		done := uint64(0)
		if h.Before != nil {
			done = h.Before.Seeds
		}
		h.Seeds = max(done, f.seeds)
		if f.resume != "" {
			h.Seeds = max(done, min(f.seeds, done+chunk))
		}
		t, err := h.Run(timed)
		if e := f.save(h.Scenario, t); e != nil {
			return t, e
		}
		switch {
		case err != nil && ctx.Err() == nil && timed.Err() != nil && t.Seeds > 0:
			return t, nil
		case errors.Is(err, context.DeadlineExceeded) && ctx.Err() == nil:
			return t, errNoSeed
		case err != nil || t.Seeds >= f.seeds:
			return t, err
		}
		h.Before = t
	}
}

// save writes the file anew, whole or not at all.
func (f *huntFlags) save(sc experiments.Scenario, t *experiments.Totals) error {
	if f.resume == "" {
		return nil
	}
	text, err := json.MarshalIndent(f.file(sc, t), "", "  ")
	if err != nil {
		return err
	}
	if err := outfile.WriteBytes(f.resume, append(text, '\n')); err != nil {
		return app.Unknown(err, "choose another file with --resume")
	}
	return nil
}

// huntProgress shows how far a hunt is: by seeds, or by time where it has a
// limit of time alone.
func huntProgress(a *app.App, sc experiments.Scenario, f *huntFlags, before *experiments.Totals) (step, done func()) {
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
