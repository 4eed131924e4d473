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
	spare  []*question // that all copies have been asked

	latest    wal.LSN // the end of the last record that changed a page
	began     wal.LSN // the start of the last checkpoint
	redoStart wal.LSN // as OnChange would get it now
}

// pageCopies is the state of the pages that one simulated page stands for. Its LSNs are those of the simulation.
type pageCopies struct {
	copies []pageCopy
	isHot  bool // at its last change

	// The last change of a hot page, and its last image, in the calls that the simulation did not follow.
	hotChange, hotImage wal.LSN

	// The question about the record that is being appended, and its answer.
	asked      local.PageState
	wantsImage bool
}

// pageCopy is one page of the full-size server.
type pageCopy struct {
	images diskcheck.PageImages
	lsn    wal.LSN // of its last change
}

// question is a change or a write of a page, which the other copies repeat.
type question struct {
	state   local.PageState
	content page.Page
}

// change is what a WAL record does to one of its pages.
type change struct{ isForced, takesImage, isHint bool }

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

func (p *LocalPolicy) chooseRedoStart(starts []wal.LSN) (chosen wal.LSN) {
	var enlarged []wal.LSN
	for _, lsn := range starts {
		enlarged = append(enlarged, p.enlarge(lsn))
	}

	p.view.call(func() {
		if chosen = enlarged[len(starts)-1]; p.user.RedoStart != nil {
			chosen = p.user.RedoStart(slices.Clone(enlarged))
		}
	})
	if i := slices.Index(enlarged, chosen); i >= 0 { // if not, the storage reports that mistake
		chosen = starts[i]
	}
	p.began, p.redoStart = starts[len(starts)-1], chosen
	return chosen
}

func (p *LocalPolicy) enlarge(lsn wal.LSN) wal.LSN { return lsn * p.view.lsnFactor }

// currentLSN returns the LSN for a record that the simulation does not log.
func (p *LocalPolicy) currentLSN() wal.LSN { return max(p.latest, p.began+1, p.redoStart+1) }

func (p *LocalPolicy) copiesOf(state local.PageState) *pageCopies {
	if p.pages[state.ID] == nil {
		first := pageCopy{diskcheck.PageImages{Last: state.LastImage}, state.Page.LSN()}
		p.pages[state.ID] = &pageCopies{copies: slices.Repeat([]pageCopy{first}, p.view.factor), isHot: p.view.isHot(state.ID)}
	}
	return p.pages[state.ID]
}

// askAbout calls one of the user's functions about the nth copy of a page. It overwrites the page's LSN.
func (p *LocalPolicy) askAbout(policy func(local.PageState) bool, c *pageCopies, state local.PageState, n int, pageLSN, lastImage wal.LSN) bool {
	// The repeated changes of a hot page come too regularly, so the policy's counters take only the followed one.
	if metrics := p.view.simulated.Metrics; c.isHot {
		defer func(wasActive bool, copies uint64) { metrics.Active, metrics.Copies = wasActive, copies }(metrics.Active, metrics.Copies)
		metrics.Active, metrics.Copies = metrics.Active && !p.view.isExtra, 1
	}

	state.Page.SetLSN(p.enlarge(pageLSN))
	state.ID, state.RedoStart, state.LastImage = p.view.copyOf(state.ID, n), p.enlarge(state.RedoStart), p.enlarge(lastImage)
	return policy(state)
}

// decide returns the answer that the simulation follows.
func (p *LocalPolicy) decide(policy func(local.PageState) bool, c *pageCopies, state local.PageState) (answer bool) {
	pageLSN := state.Page.LSN()
	defer state.Page.SetLSN(pageLSN) // the page is that of the buffer pool
	p.view.call(func() {
		answer = p.askAbout(policy, c, state, 0, max(pageLSN, c.hotChange), max(state.LastImage, c.hotImage))
	})

	// One call in N is a fair sample of a hot page's images, but it may miss the one that protects the page.
	// That is the first after any point from which redo may start, now or later.
	isFirstAfter := func(start wal.LSN) bool { return c.hotImage > start && state.LastImage <= start }
	return answer || isFirstAfter(state.RedoStart) || isFirstAfter(p.began)
}

// repeat schedules f for the other copies of a page, with the page's present content.
func (p *LocalPolicy) repeat(state local.PageState, f func(n int, state *local.PageState)) {
	if p.view.factor == 1 {
		return
	}
	if len(p.spare) == 0 {
		p.spare = append(p.spare, new(question))
	}
	q := p.spare[len(p.spare)-1]
	p.spare = p.spare[:len(p.spare)-1]

	q.state, q.content = state, *state.Page
	q.state.Page = &q.content
	p.view.repeat(state.ID, func(n int) {
		if f(n, &q.state); n == p.view.factor-1 {
			p.spare = append(p.spare, q)
		}
	})
}

func (p *LocalPolicy) onChange(state local.PageState) bool {
	p.view.catchUp()
	c, isHot := p.copiesOf(state), p.view.isHot(state.ID)
	if c.isHot && !isHot { // its table has grown, so it now stands for N pages
		c.copies = slices.Repeat(c.copies[:1], p.view.factor)
	}

	p.redoStart, c.isHot, c.asked = state.RedoStart, isHot, state
	c.wantsImage = p.decide(p.user.OnChange, c, state)
	return c.wantsImage
}

func (p *LocalPolicy) onWrite(state local.PageState) bool {
	c := p.copiesOf(state)
	answer := p.decide(p.user.OnWrite, c, state)
	isHot := c.isHot
	addImage := func(n int) {
		c.copies[n].images = c.copies[n].images.WithImage(max(p.currentLSN(), state.RedoStart+1))
		if !isHot {
			p.countImage(n)
		}
	}
	if answer {
		addImage(0)
	}

	if !c.isHot { // a hot page is written no more often than the simulated one
		p.repeat(state, func(n int, state *local.PageState) {
			if p.askAbout(p.user.OnWrite, c, *state, n, c.copies[n].lsn, c.copies[n].images.Last) {
				addImage(n)
			}
		})
	}
	return answer
}

// Appended notes the images of a record, and repeats its changes for the other copies.
func (p *LocalPolicy) Appended(m *wal.MTR, end wal.LSN) {
	for block := range m.Blocks() {
		id, content, flags, hasImage := m.Block(block)
		if content == nil || id.Rel.HasParts() || m.Rmgr() == wal.RmgrXLOG && m.Info() == wal.InfoFPIForWrite {
			continue
		}

		p.view.catchUp()
		c := p.copiesOf(local.PageState{ID: id, Page: content})
		made := change{
			isForced:   flags&wal.WillInit != 0 || hasImage && !c.wantsImage,
			takesImage: flags&(wal.NoImage|wal.Implied) == 0, isHint: m.Rmgr() == wal.RmgrXLOG,
		}
		made.apply(&c.copies[0], end, c.wantsImage)
		if !c.isHot && made.addsImage(c.wantsImage) {
			p.countImage(0)
		}

		if c.asked.ID == id {
			p.repeatChange(c, made)
		} else {
			p.view.repeat(id, func(n int) { made.apply(&c.copies[n], end, false) })
		}
		p.latest, c.asked, c.wantsImage = max(p.latest, end), local.PageState{}, false
	}
}

// repeatChange asks about the other copies of the page that onChange was last asked about.
// Their changes come a little later, so a checkpoint may have begun by then.
func (p *LocalPolicy) repeatChange(c *pageCopies, made change) {
	isHot := c.isHot
	p.repeat(c.asked, func(n int, state *local.PageState) {
		state.RedoStart = p.redoStart
		if !isHot {
			own := &c.copies[n]
			wantsImage := p.askAbout(p.user.OnChange, c, *state, n, own.lsn, own.images.Last)
			made.apply(own, p.currentLSN(), wantsImage)
			if made.addsImage(wantsImage) {
				p.countImage(n)
			}
			return
		}

		own := &c.copies[0]
		if p.askAbout(p.user.OnChange, c, *state, 0, max(own.lsn, c.hotChange), max(own.images.Last, c.hotImage)) && made.takesImage {
			c.hotImage = p.currentLSN()
		}
		c.hotChange = p.currentLSN()
	})
}

// countImage notes an image of a page's nth copy. Under a tight limit, the simulated copies get more than their
// share, because the questions come in clumps. A study therefore corrects its WAL volume to the mean of all copies.
func (p *LocalPolicy) countImage(n int) {
	metrics := p.view.simulated.Metrics
	if n == 0 {
		metrics.Add(setting.ImagesSimulated, 1)
	}

	before := metrics.Copies
	metrics.Copies = uint64(p.view.factor)
	metrics.Add(setting.ImagesOfCopies, 1)
	metrics.Copies = before
}

// addsImage reports whether the record has an image only because the policy wants one.
func (c change) addsImage(wantsImage bool) bool { return wantsImage && c.takesImage && !c.isForced }

// apply notes a record that ends at an LSN in one copy of a page.
func (c change) apply(to *pageCopy, end wal.LSN, wantsImage bool) {
	if c.isForced || wantsImage && c.takesImage {
		to.images = to.images.WithImage(end)
	} else if !c.isHint {
		to.images = to.images.WithChange(end)
	}
	to.lsn = end
}

// Checkpointed is not needed, because the data disk shows the control file.
func (*LocalPolicy) Checkpointed() {}

// DataDisk counts the unprotected page writes of the warm-up and the window. The audit after the
// final power cut reads every page at once, which is no part of the load that the study is about.
func (p *LocalPolicy) DataDisk(disk host.Disk) host.Disk {
	metrics := p.view.simulated.Metrics
	return diskcheck.WatchPageWrites(p.view.simulated, p.server, disk, func(control *wal.Control, id page.ID, written *page.Page) {
		c := p.pages[id]
		if c == nil || metrics.Ended { // without copies, only recovery has changed it
			return
		}

		atWrite, pageLSN := *control, page.LSNOf(id, written)
		metrics.Counters[setting.UnprotectedWrites] += 0 // a count of 0 is a result too
		check := func(n int) {
			if c.copies[n].images.CanRepair(&atWrite, pageLSN, p.user.SkipDamaged) {
				return
			}
			if n == 0 { // only the simulated copy reaches the disk, where a crash can tear it
				p.view.simulated.Unprotected(p.server, written)
			}

			if metrics.Counters[setting.UnprotectedWrites]++; metrics.Counters[setting.UnprotectedWrites] == 1 {
				metrics.Counters[setting.FirstUnprotected] = uint64(p.view.now().Seconds())
			}
			noteUnprotectedCopy(metrics.Counters, uint64(n))
		}

		if check(0); !c.isHot {
			p.view.repeat(id, check)
		}
	})
}

// noteUnprotectedCopy stores the number of a copy in the first free counter setting.UnprotectedCopy, unless one has it.
func noteUnprotectedCopy(counters map[string]uint64, n uint64) {
	for nth := uint64(1); nth <= setting.KnownCopies; nth++ {
		if known, isTaken := counters[setting.UnprotectedCopy(nth)]; !isTaken || known == n {
			counters[setting.UnprotectedCopy(nth)] = n
			return
		}
	}
}
