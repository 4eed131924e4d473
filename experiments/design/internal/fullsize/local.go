package fullsize

import (
	"slices"

	"tornpage/engine/host"
	"tornpage/engine/local"
	"tornpage/engine/page"
	"tornpage/engine/wal"
	"tornpage/experiments/design/internal/diskcheck"
	"tornpage/experiments/harness/setting"
	"tornpage/experiments/scenario"
)

// LocalPolicy shows the full-size server to the user's policy for one boot of engine/local. As that storage's
// local.Observer, it counts the page writes of all copies that redo could not have repaired.
type LocalPolicy struct {
	view   *View
	server string
	user   local.ImagePolicy
	pages  map[page.ID]*pageCopies
	random host.Rand
	latest wal.LSN // the end of the last record, or the start of the last checkpoint
	began  wal.LSN // the start of the last checkpoint

	// A transaction's changes of a page follow each other closely, which matters to a policy with a cache.
	// The other copies therefore wait until a few changes have gathered, and then repeat those one copy at a time.
	waiting []change
}

// pageCopies is the state of the pages that one simulated page stands for. Its LSNs are those of the simulation.
type pageCopies struct {
	images   []diskcheck.PageImages // by copy
	isHot    bool                   // at its last change
	hotImage wal.LSN                // the last that the policy wanted in a call that the simulation did not follow

	// The question about the record that is being appended, and its answer.
	asked      local.PageState
	pageLSN    wal.LSN
	wantsImage bool
	askedEarly bool // about one of the other copies
}

// change is one page of a WAL record.
type change struct {
	*pageCopies
	state   local.PageState
	content page.Page
	end     wal.LSN

	wasAsked, isHot      bool
	skipsLastCopy        bool // onChange has asked about it
	isForced, takesImage bool // it has an image whatever the answer, and it can have one
	isHint               bool
}

// NewLocalPolicy creates the user's policy for a measured run.
func NewLocalPolicy(env *scenario.Env, m host.Machine, newPolicy func(*scenario.Env, host.Machine) local.ImagePolicy) *LocalPolicy {
	p := &LocalPolicy{view: newView(env), server: m.Name(), pages: map[page.ID]*pageCopies{}}
	p.view.call(func() { p.user = newPolicy(p.view.Env, machine{m, p.view}) })
	return p
}

// ImagePolicy returns the policy for the storage. It leaves out the same functions as the user's.
func (p *LocalPolicy) ImagePolicy() local.ImagePolicy {
	policy := p.user
	policy.RedoStart = p.chooseRedoStart
	if policy.OnChange != nil {
		policy.OnChange = p.onChange
	}
	if policy.OnWrite != nil {
		policy.OnWrite = p.onWrite
	}
	return policy
}

func (p *LocalPolicy) chooseRedoStart(starts []wal.LSN) wal.LSN {
	p.repeatWaiting()
	p.began = starts[len(starts)-1]
	p.latest = max(p.latest, p.began)
	if p.user.RedoStart == nil {
		return starts[len(starts)-1]
	}

	var enlarged []wal.LSN
	for _, lsn := range starts {
		enlarged = append(enlarged, p.enlarge(lsn))
	}
	var chosen wal.LSN
	p.view.call(func() { chosen = p.user.RedoStart(slices.Clone(enlarged)) })
	if i := slices.Index(enlarged, chosen); i >= 0 {
		return starts[i]
	}
	return chosen // the storage reports that mistake
}

func (p *LocalPolicy) enlarge(lsn wal.LSN) wal.LSN { return lsn * p.view.lsnFactor }

func (p *LocalPolicy) copiesOf(id page.ID, lastImage wal.LSN) *pageCopies {
	if p.pages[id] == nil {
		p.pages[id] = &pageCopies{images: slices.Repeat([]diskcheck.PageImages{{Last: lastImage}}, p.view.factor), isHot: p.view.isHot(id)}
	}
	return p.pages[id]
}

// askAbout calls one of the user's functions about the nth copy of a page.
func (p *LocalPolicy) askAbout(policy func(local.PageState) bool, state local.PageState, n int, lastImage wal.LSN) bool {
	return policy(local.PageState{ID: p.view.copyOf(state.ID, n), Page: state.Page, RedoStart: p.enlarge(state.RedoStart), LastImage: p.enlarge(lastImage)})
}

// askAboutFollowed is askAbout for the page in the buffer pool.
func (p *LocalPolicy) askAboutFollowed(policy func(local.PageState) bool, c *pageCopies, state local.PageState) bool {
	pageLSN := state.Page.LSN()
	state.Page.SetLSN(p.enlarge(pageLSN))
	defer state.Page.SetLSN(pageLSN)
	return p.askAbout(policy, state, 0, max(state.LastImage, c.hotImage))
}

// decide returns the answer that the simulation follows.
func (p *LocalPolicy) decide(policy func(local.PageState) bool, c *pageCopies, state local.PageState) (answer bool) {
	p.view.ask(func() { answer = p.askAboutFollowed(policy, c, state) })

	// One call in N is a fair sample of a hot page's images, but it may miss the one that protects the page.
	// That is the first after any point from which redo may start, now or later.
	isFirstAfter := func(start wal.LSN) bool { return c.hotImage > start && state.LastImage <= start }
	return answer || isFirstAfter(state.RedoStart) || isFirstAfter(p.began)
}

func (p *LocalPolicy) onChange(state local.PageState) bool {
	const fewestWaiting = 8
	c := p.copiesOf(state.ID, state.LastImage)
	if len(p.waiting) >= 4*fewestWaiting || len(p.waiting) >= fewestWaiting && !p.isWaiting(c) {
		p.repeatWaiting()
	}

	c.isHot, c.asked = p.view.isHot(state.ID), state

	// The N calls about a hot page come in a burst. If the followed one were always the first, it would pay for every miss in a cache.
	if c.askedEarly = c.isHot && !p.random.Chance(1, uint64(p.view.factor)); c.askedEarly {
		p.view.forOtherCopies(0, 1, func(int) {
			if p.askAboutFollowed(p.user.OnChange, c, state) {
				c.hotImage = max(p.latest, state.RedoStart) + 1
			}
		})
	}

	c.wantsImage, c.pageLSN = p.decide(p.user.OnChange, c, state), state.Page.LSN()
	return c.wantsImage
}

func (p *LocalPolicy) onWrite(state local.PageState) bool {
	c := p.copiesOf(state.ID, state.LastImage)
	if p.isWaiting(c) {
		p.repeatWaiting()
	}

	answer, imageLSN := p.decide(p.user.OnWrite, c, state), max(p.latest, state.RedoStart)+1
	if answer {
		c.images[0] = c.images[0].WithImage(imageLSN)
	}

	content := *state.Page
	content.SetLSN(p.enlarge(content.LSN()))
	state.Page = &content
	p.forOtherCopies(func(n int) {
		if c.isHot { // it is written no more often than the simulated page
			c.images[n] = c.images[0]
		} else if p.askAbout(p.user.OnWrite, state, n, c.images[n].Last) {
			c.images[n] = c.images[n].WithImage(imageLSN)
		}
	})
	return answer
}

// Appended notes the images of a record, and keeps its changes for the other copies.
func (p *LocalPolicy) Appended(m *wal.MTR, end wal.LSN) {
	p.latest = max(p.latest, end)
	for block := range m.Blocks() {
		id, content, flags, hasImage := m.Block(block)
		if content == nil || id.Rel.HasParts() {
			continue
		}

		c := p.copiesOf(id, 0)
		p.waiting = append(p.waiting, change{
			pageCopies: c, state: c.asked, content: *content, end: end, wasAsked: c.asked.ID == id, isHot: c.isHot, skipsLastCopy: c.askedEarly,
			isForced:   flags&wal.WillInit != 0 || hasImage && !c.wantsImage,
			takesImage: flags&(wal.NoImage|wal.Implied) == 0, isHint: m.Rmgr() == wal.RmgrXLOG,
		})
		added := &p.waiting[len(p.waiting)-1]
		added.content.SetLSN(p.enlarge(c.pageLSN))
		added.applyTo(0, c.wantsImage)
		c.asked, c.wantsImage = local.PageState{}, false
	}

	if p.user.OnChange == nil || p.view.factor == 1 || len(p.waiting) > 64 { // onChange has not done it
		p.repeatWaiting()
	}
}

func (c *change) applyTo(n int, wantsImage bool) {
	if c.isForced || wantsImage && c.takesImage {
		c.images[n] = c.images[n].WithImage(c.end)
	} else if !c.isHint {
		c.images[n] = c.images[n].WithChange(c.end)
	}
}

func (p *LocalPolicy) isWaiting(c *pageCopies) bool {
	for i := range p.waiting { // a change is too large to copy
		if p.waiting[i].pageCopies == c {
			return true
		}
	}
	return false
}

// forOtherCopies calls f for each copy that the simulation does not follow, and now and then for one of them twice.
// The followed calls would otherwise be every Nth, and a policy that counts could act in all of them, or in none.
func (p *LocalPolicy) forOtherCopies(f func(n int)) {
	factor := p.view.factor
	if factor > 1 && p.random.Chance(uint64(min(factor, 32)), 64) {
		p.view.forOtherCopies(1, 2, f)
	}
	p.view.forOtherCopies(1, factor, f)
}

// repeatWaiting asks the policy about the waiting changes of all other copies.
func (p *LocalPolicy) repeatWaiting() {
	if len(p.waiting) == 0 {
		return
	}

	p.forOtherCopies(func(n int) {
		for i := range p.waiting {
			c := &p.waiting[i]
			c.state.Page = &c.content
			if !c.isHot {
				c.applyTo(n, c.wasAsked && p.askAbout(p.user.OnChange, c.state, n, c.images[n].Last))
				continue
			}

			c.images[n] = c.images[0]
			isDue := c.wasAsked && !(c.skipsLastCopy && n == p.view.factor-1)
			if isDue && p.askAbout(p.user.OnChange, c.state, 0, max(c.images[0].Last, c.hotImage)) && c.takesImage {
				c.hotImage = c.end
			}
		}
	})
	p.waiting = p.waiting[:0]
}

// Checkpointed is not needed, because the data disk shows the control file.
func (*LocalPolicy) Checkpointed() {}

// DataDisk counts the unprotected page writes of the whole run, and not only those of its window.
func (p *LocalPolicy) DataDisk(disk host.Disk) host.Disk {
	counters := p.view.simulated.Metrics.Counters
	return diskcheck.WatchPageWrites(p.view.simulated, p.server, disk, func(control *wal.Control, id page.ID, pageLSN wal.LSN) {
		c := p.pages[id]
		if c == nil { // only recovery has changed it
			return
		}

		if p.isWaiting(c) {
			p.repeatWaiting()
		}

		copies := c.images
		if c.isHot {
			copies = copies[:1]
		}
		var unprotected uint64
		for _, images := range copies {
			if !images.CanRepair(control, pageLSN, p.user.SkipDamaged) {
				unprotected++
			}
		}

		if unprotected > 0 && counters[setting.UnprotectedWrites] == 0 {
			counters[setting.FirstUnprotected] = uint64((p.view.simulated.World.Now() * p.view.clockFactor).Seconds())
		}
		counters[setting.UnprotectedWrites] += unprotected
	})
}
