package tornpage

import (
	"context"
	"fmt"
	"hash/fnv"
	"math/rand/v2"
	"slices"

	"tornpage/experiments/harness/resume"
	"tornpage/experiments/study/compare"
)

// name is the study's on the command line.
const name = "torn-page"

// Experiment holds torn pages against the real server's trials.
func Experiment() compare.Experiment {
	return compare.Experiment{
		Name:      name,
		Title:     "Torn pages",
		Asks:      "What happens when a crash persists only part of a page, with and without checksums and full-page writes?",
		Compares:  "outcome of one torn page: repaired, startup failure, read error or silent corruption",
		UsefulFor: "when torn pages are repaired, detected or missed, with and without full-page writes and checksums",
		Run:       run,
	}
}

// The server's start options.
const (
	noOption       = "none"
	ignoreChecksum = "ignore_checksum_failure=on"
	zeroDamaged    = "zero_damaged_pages=on"
)

// size is how many pages of a data set are torn: heap pages, and pages of the
// primary key. The server's trials had 3 and up to 2.
type size struct{ heap, key int }

// sizeOf is the size for a data set. Where neither checksums nor full-page
// writes decide the outcome, it is the bytes that do: there a short run keeps
// more.
func sizeOf(s setting, short bool) size {
	switch {
	case !short:
		return size{20, 12}
	case s.checksums || s.images || s.load.hint:
		return size{1, 2}
	}
	return size{3, 2}
}

// trial is one torn page and what became of it.
type trial struct {
	Of      int    // the number of the server's trial that this one makes again; 0: drawn here
	Target  string // t or t_pkey
	Block   int
	Tear    string
	Old     uint16 // sectors of the version at the checkpoint, bit 0 the first
	Differs int    // bytes of these that differ between the versions
	Option  string
	Outcome trialOutcome
	Detail  string // the error, or the first finding
}

// settings are the data sets, in the order of the server's file.
func settings() (all []setting) {
	for i := range loads {
		for _, checksums := range []bool{false, true} {
			for _, images := range []bool{true, false} {
				all = append(all, setting{&loads[i], checksums, images})
			}
		}
	}
	return all
}

func run(ctx context.Context, job compare.Job) (*compare.Report, error) {
	var cases []setting
	for _, s := range settings() {
		if job.Selects(s.String()) {
			cases = append(cases, s)
		}
	}
	job.Plan(len(cases))
	ours := tally{}
	var again []trial
	for _, s := range cases {
		trials, err := resume.Once(job.Journal, s.String(), func() ([]trial, error) { return trialsOf(ctx, s, job.Seed, job.Short) })
		if err != nil {
			return nil, err
		}
		for _, t := range trials {
			if t.Of != 0 {
				again = append(again, t)
				continue
			}
			ours.add(cell{s.load.name, s.checksums, s.images, t.Target, t.Tear, t.Option}, t.Outcome)
		}
		job.Tell(s.String())
	}
	return report(job.Short, measuredTrials(), ours, twins(again)), nil
}

// trialsOf makes a data set and tears its pages, those of the server's trials at
// the end.
func trialsOf(ctx context.Context, s setting, seed uint64, short bool) (all []trial, err error) {
	c, err := crash(s, seed)
	if err != nil {
		return nil, err
	}
	h := fnv.New64a()
	h.Write([]byte(s.String()))
	r := rand.New(rand.NewPCG(seed, h.Sum64()))
	n := sizeOf(s, short)
	for target, most := range []int{n.heap, n.key} {
		for _, b := range c.draw(r, target, most) {
			all = append(all, c.tears(r, target, b)...)
		}
	}
	if replayed(s, short) {
		all = append(all, replays(s)...)
	}
	for i, t := range all {
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		if all[i], err = c.try(t); err != nil {
			return nil, fmt.Errorf("%v, block %d of %s: %w", s, t.Block, t.Target, err)
		}
	}
	return all, nil
}

// draw chooses pages among those that the change has changed, in order.
func (c *crashed) draw(r *rand.Rand, target, most int) []int {
	blocks := c.differing(target)
	r.Shuffle(len(blocks), func(i, j int) { blocks[i], blocks[j] = blocks[j], blocks[i] })
	blocks = blocks[:min(len(blocks), most)]
	slices.Sort(blocks)
	return blocks
}

// tears are the trials of one page. The start options were tried where the
// server had refused: with checksums, without images, on heap pages whose first
// half was new.
func (c *crashed) tears(r *rand.Rand, target, block int) []trial {
	t := trial{Target: targets[target], Block: block, Tear: newFirst, Old: 0xFF00, Option: noOption}
	all := []trial{t}
	if c.checksums && !c.images && target == heapTarget {
		for _, option := range []string{ignoreChecksum, zeroDamaged} {
			t.Option = option
			all = append(all, t)
		}
		t.Option = noOption
	}
	t.Tear, t.Old = oldFirst, 0x00FF
	all = append(all, t)
	t.Tear, t.Old = randomTear, 0
	for _, i := range r.Perm(sectors)[:sectors/2] {
		t.Old |= 1 << i
	}
	return append(all, t)
}

// try does one trial.
func (c *crashed) try(t trial) (trial, error) {
	x := tear{target: slices.Index(targets, t.Target), block: t.Block, old: mask(t.Old), option: t.Option}
	v, err := c.recover(&x)
	if err != nil {
		return t, err
	}
	t.Differs = c.tornBytes(x)
	t.Outcome = judge(facts{
		differs: t.Differs > 0,
		created: block(c.before[x.target], x.block).IsZero(),
		images:  c.repairs(),
		hint:    c.load.hint,
		seen:    v,
	}, c.truth)
	switch {
	case v.err != nil:
		t.Detail = v.err.Error()
	case len(v.findings) > 0:
		t.Detail = v.findings[0]
	}
	return t, nil
}
