package crash

import (
	"cmp"
	"fmt"
	"iter"
	"maps"
	"math/rand/v2"
	"slices"
	"time"

	"tornpage/internal/format"
)

// Confirmation is the result of adding the suggested syncs to the recording and searching again.
type Confirmation struct {
	Confirmed bool `json:"confirmed"` // no image fails for this cause any more
	Syncs     int  `json:"syncs"`     // number of places that were given a sync, for all causes
	Images    int  `json:"images"`
	Failed    int  `json:"failed"`             // for any cause
	CutShort  bool `json:"cut_short,omitzero"` // the time ran out, so Confirmed is false
	AddedSyncs
}

// AddedSyncs describes the calls that a confirmation has added. A place that the workload repeats
// gets one each time, also for files whose names differ only in a number.
type AddedSyncs struct {
	Calls      int    `json:"calls,omitzero"`
	Files      int    `json:"files,omitzero"`
	FirstFiles []Name `json:"first_files,omitempty"`

	// OnlyLastReply means that a sync was added before acknowledgements which a client printed after several replies.
	OnlyLastReply bool `json:"only_last_reply,omitzero"`
}

func (a AddedSyncs) describe() string {
	return fmt.Sprintf("%s, for %s", format.Plural(a.Calls, "call"), listFirstFiles(a.FirstFiles, a.Files))
}

func (c Confirmation) String() string {
	if c.Confirmed && c.OnlyLastReply {
		return c.describeResult() + " The client printed several acknowledgements at once, so this tests only the last of their replies; " +
			"the server needs the sync before each reply."
	}
	return c.describeResult()
}

func (c Confirmation) describeResult() string {
	added := "with this sync added to the recording"
	if c.Syncs > 1 {
		added = fmt.Sprintf("with the %d suggested syncs added to the recording", c.Syncs)
	}
	if c.Calls > c.Syncs {
		added += fmt.Sprintf(" wherever such operations recur (%s)", c.describe())
	}
	images := format.Plural(c.Images, "crash image")
	switch {
	case c.Images == 0:
		return "Not confirmed: the time ran out before the fix was tried."
	case c.Failed == 0 && c.CutShort:
		return fmt.Sprintf("Not confirmed: %s, %s passed, but then the time ran out.", added, images)
	case c.CutShort:
		return fmt.Sprintf("Not confirmed: %s, %s of %s failed, and then the time ran out.", added, format.Count(c.Failed), images)
	case c.Failed == 0:
		return fmt.Sprintf("Confirmed: %s, %s passed and none failed.", added, images)
	case c.Confirmed:
		return fmt.Sprintf("Confirmed: %s, none of %s failed for this cause; %s failed for others.", added, images, format.Count(c.Failed))
	}
	return fmt.Sprintf("Not confirmed: %s, %s of %s still failed, so more is missing.", added, format.Count(c.Failed), images)
}

// ordering is a sync that the program lacks, wherever it makes operations of two classes.
type ordering struct {
	earlier, later string // see classOf
	target         syncTarget
}

func (img candidate) ordering(d diagnosis) ordering {
	return ordering{img.classOf(d.culprit), img.classOf(d.decisive), d.target}
}

// withFixes returns the recording that the workload would make if it had these syncs. The
// operations keep their numbers.
func (r *Recording) withFixes(fixes []ordering) *Recording {
	fixed := r.withOps(r.Ops)
	for _, fix := range fixes {
		var unsynced []InodeID
		for i := r.SetupOps; i < len(r.Ops); i++ {
			class := r.classOf(i)
			if class == fix.later && len(unsynced) > 0 {
				slices.Sort(unsynced)
				fixed.addedSyncs[i] = append(fixed.addedSyncs[i], slices.Compact(unsynced)...)
				unsynced = nil
			}
			id := fix.target.of(&r.Ops[i])
			if class == fix.earlier && id != 0 { // a sync of inode 0 would be one of all files
				unsynced = append(unsynced, id)
			}
		}
	}
	return fixed
}

// summarizeFixes describes the syncs that withFixes has added.
func (r *Recording) summarizeFixes() (added AddedSyncs) {
	const maxNames = 3
	seen, names := map[Name]bool{}, map[InodeID]Name{}
	for _, op := range slices.Sorted(maps.Keys(r.addedSyncs)) {
		added.OnlyLastReply = added.OnlyLastReply || r.original.followsSeveralReplies(op)
		for _, id := range slices.Compact(slices.Sorted(slices.Values(r.addedSyncs[op]))) {
			name, isKnown := names[id]
			if !isKnown {
				name = r.nameOf(id, op)
				names[id] = name
			}

			if !seen[name] && len(seen) < maxNames {
				added.FirstFiles = append(added.FirstFiles, name)
			}
			seen[name] = true
			added.Calls++
		}
	}
	added.Files = len(seen)
	return added
}

// nameOf is pathOf for any file, also one that has no name in the directory yet.
func (r *Recording) nameOf(id InodeID, before int) Name {
	if id == Root {
		return "the top directory"
	}
	name := r.pathOf(id, before)
	for i := before - 1; i >= 0 && name == ""; i-- {
		if r.Ops[i].Inode == id {
			name = r.Ops[i].Path
		}
	}
	return name
}

// withoutFixes returns the same image in the original recording, which is the one that is saved.
// That has optional effects which the fixes made unnecessary, and they go with their operation.
func (img candidate) withoutFixes() candidate {
	if img.original == nil {
		return img
	}
	isLost, lostOps := map[EffectID]bool{}, img.lostOps(img.lost)
	for i, e := range img.pending {
		isLost[e.EffectID] = img.lost[i]
	}
	plain := img.crash().at(newDevice(img.original, img.model, 0))
	if plain.state.hash == img.state.hash {
		return plain
	}
	same := plain.image(plain.lose(func(e *effect) bool {
		lost, exists := isLost[e.EffectID]
		return lost || !exists && e.Part < 0 && slices.Contains(lostOps, e.Op)
	}))
	same.decisive, same.neededWrite = img.decisive, img.neededWrite
	return same
}

// near yields a few new images of the point at which a failure was found.
func (r *Recording) near(c Crash, seen imageSet, seed uint64) iter.Seq[candidate] {
	const images = 8
	return newDevice(r, c.Model, c.Point).sampleHere(images, seen, rand.New(rand.NewPCG(seed, 2)))
}

// confirmAlone tries the fix of the reducer's failure on up to limit more images. It stops at
// the first that fails.
func (r *reducer) confirmAlone(limit int, seed uint64) *Confirmation {
	d := r.diagnose()
	if d.target == noSync {
		return nil
	}
	fixed, seen := r.withFixes([]ordering{r.ordering(d)}), imageSet{}
	var images []Image
	for img := range fixed.near(r.crash(), seen, seed) {
		images = append(images, img.detach())
	}
	c := &Confirmation{Syncs: 1, AddedSyncs: fixed.summarizeFixes()}
	for _, img := range slices.AppendSeq(images, fixed.sample(r.model, limit, seed, seen)) {
		c.Images++
		err, known := r.results[img.key()]
		if !known {
			err = r.check(img)
		}
		if err != nil {
			c.Failed++
			return c
		}
	}
	c.Confirmed = true
	return c
}

// confirm adds the syncs of all findings to their recordings and searches again. A failure
// that remains may show another place that lacks a sync, which the next round adds too.
func (g *grouping) confirm() {
	const maxRounds = 6
	for range maxRounds {
		fixes := g.fixes()
		if len(fixes) == 0 {
			return
		}
		again, added := g.searchAgain(fixes)
		isComplete := g.reduceCtx.Err() == nil
		if !isComplete && g.isTried {
			return // the last whole round says more
		}
		g.isTried, g.reductions = true, 0
		remaining, unknown := g.assign(again.failures)
		for _, f := range g.findings {
			if f.needsSync() {
				f.Confirmation = &Confirmation{Syncs: len(fixes), AddedSyncs: added, Images: again.checked(), Failed: len(again.failures)}
				f.Confirmation.CutShort = !isComplete || again.isCutShort
				f.Confirmation.Confirmed = !f.Confirmation.CutShort && again.checked() > 0 && unknown == 0 && !remaining[f]
			}
		}
		if len(g.fixes()) == len(fixes) {
			return
		}
	}
}

func (f *Finding) needsSync() bool { return f.Repeatable && f.Places[0].target != noSync }

// fixes returns the missing syncs of all findings.
func (g *grouping) fixes() (fixes []ordering) {
	for _, f := range g.findings {
		for _, p := range f.Places {
			if f.needsSync() && !slices.Contains(fixes, p.ordering) {
				fixes = append(fixes, p.ordering)
			}
		}
	}
	return fixes
}

// searchAgain explores the recordings of the findings' examples, with fixes. added
// describes the recording that got the most.
func (g *grouping) searchAgain(fixes []ordering) (again *Survey, added AddedSyncs) {
	again = &Survey{Model: g.Model, Seed: g.Seed, Jobs: g.Jobs, Check: g.Check, results: g.results}
	again.prepare()
	var recordings []*Recording
	examples := map[*Recording][]Crash{}
	for _, f := range g.findings {
		r := cmp.Or(f.Image.Recording.original, f.Image.Recording)
		if !f.needsSync() {
			continue
		} else if examples[r] == nil {
			recordings = append(recordings, r)
		}
		examples[r] = append(examples[r], f.Image.Crash)
	}
	limit := min(200, max(50, g.checked()/4)) / len(recordings)
	for _, r := range recordings {
		fixed, seen := r.withFixes(fixes), imageSet{}
		if summary := fixed.summarizeFixes(); summary.Calls > added.Calls {
			added = summary
		}
		for _, c := range examples[r] {
			for img := range fixed.near(c, seen, g.Seed) {
				if g.reduceCtx.Err() == nil {
					again.note(img.detach(), again.check(g.ctx, 0, img.detach()))
				}
			}
		}
		// Half of the time is kept for the causes of what still fails.
		deadline, isLimited := g.reduceCtx.Deadline()
		if isLimited {
			deadline = time.Now().Add(time.Until(deadline) / 2)
		}
		again.explore(g.ctx, fixed, max(1, limit), func() time.Time { return deadline }, seen)
	}
	g.Jobs, g.Interference = again.Jobs, cmp.Or(g.Interference, again.Interference)
	return again, added
}
