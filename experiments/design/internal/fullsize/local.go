package fullsize

import (
	"slices"

	"tornpage/engine/host"
	"tornpage/engine/local"
	"tornpage/engine/page"
	"tornpage/engine/wal"
	"tornpage/experiments/design/internal/diskcheck"
	"tornpage/experiments/internal/setting"
	"tornpage/experiments/scenario"
)

// LocalPolicy shows the full-size server to the user's policy for one boot of engine/local. As that storage's
// local.Observer, it counts the page writes of all copies that redo could not have repaired.
type LocalPolicy struct {
	view   *View
	server string
	user   local.ImagePolicy
	pages  map[page.ID]*pageCopies
	latest wal.LSN // the end of the last record, or the start of the last checkpoint
}

// pageCopies is the state of the pages that one simulated page stands for. Its LSNs are those of the simulation.
type pageCopies struct {
	copies []pageCopy
	isHot  bool // at its last change
}

type pageCopy struct {
	images     diskcheck.PageImages
	wantsImage bool // the policy's latest answer
}

// NewLocalPolicy creates the user's policy for a measured run.
func NewLocalPolicy(env *scenario.Env, m host.Machine, newPolicy func(*scenario.Env, host.Machine) local.ImagePolicy) *LocalPolicy {
	p := &LocalPolicy{view: NewView(env), server: m.Name(), pages: map[page.ID]*pageCopies{}}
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
	p.latest = max(p.latest, starts[len(starts)-1])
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

func (p *LocalPolicy) enlarge(lsn wal.LSN) wal.LSN { return lsn * wal.LSN(p.view.factor) }

func (p *LocalPolicy) copiesOf(id page.ID, lastImage wal.LSN) *pageCopies {
	if p.pages[id] == nil {
		p.pages[id] = &pageCopies{copies: slices.Repeat([]pageCopy{{images: diskcheck.PageImages{Last: lastImage}}}, p.view.factor), isHot: p.view.isHot(id)}
	}
	return p.pages[id]
}

func (p *LocalPolicy) onChange(state local.PageState) bool {
	c := p.copiesOf(state.ID, state.LastImage)
	c.isHot = p.view.isHot(state.ID)
	return p.decide(c, state, p.user.OnChange)
}

func (p *LocalPolicy) onWrite(state local.PageState) bool {
	c := p.copiesOf(state.ID, state.LastImage)
	answer := p.decide(c, state, p.user.OnWrite)
	for i := range c.copies {
		if each := &c.copies[i]; each.wantsImage {
			*each = pageCopy{images: each.images.WithImage(max(p.latest, state.RedoStart) + 1)}
		}
	}
	return answer
}

// decide asks one of the user's functions about all copies of a page, and returns whether the simulation logs an image.
func (p *LocalPolicy) decide(c *pageCopies, state local.PageState, policy func(local.PageState) bool) bool {
	c.copies[p.view.followedCopy(state.ID)].images.Last = state.LastImage
	pageLSN := state.Page.LSN()
	state.Page.SetLSN(p.enlarge(pageLSN))
	defer state.Page.SetLSN(pageLSN)

	var hotImage wal.LSN // of an earlier call about the same hot page
	answer := p.view.ask(state.ID, c.isHot, func(i int, id page.ID) bool {
		lastImage := max(c.copies[i].images.Last, hotImage)
		wanted := policy(local.PageState{ID: id, Page: state.Page, RedoStart: p.enlarge(state.RedoStart), LastImage: p.enlarge(lastImage)})
		if c.copies[i].wantsImage = wanted; wanted && c.isHot {
			hotImage = max(p.latest, state.RedoStart) + 1
		}
		return wanted
	})
	if !c.isHot {
		return answer
	}

	// One call in N is a fair sample of a hot page's images, but it may miss the one that protects the page.
	answer = answer || hotImage > 0 && state.LastImage <= state.RedoStart
	for i := range c.copies {
		c.copies[i].wantsImage = answer
	}
	return answer
}

// Appended notes which copies of a record's pages got an image.
func (p *LocalPolicy) Appended(m *wal.MTR, end wal.LSN) {
	p.latest = max(p.latest, end)
	for block := range m.Blocks() {
		id, content, flags, hasImage := m.Block(block)
		if content == nil || id.Rel.HasParts() {
			continue
		}

		c := p.copiesOf(id, 0)
		isForced := flags&wal.WillInit != 0 || hasImage && !c.copies[p.view.followedCopy(id)].wantsImage
		takesImage := flags&(wal.NoImage|wal.Implied) == 0
		for i, each := range c.copies {
			if isForced || each.wantsImage && takesImage {
				c.copies[i] = pageCopy{images: each.images.WithImage(end)}
			} else {
				c.copies[i] = pageCopy{images: each.images.WithChange(m, end)}
			}
		}
	}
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

		copies := c.copies
		if c.isHot {
			copies = copies[p.view.followedCopy(id):][:1]
		}
		var unprotected uint64
		for _, each := range copies {
			if !each.images.CanRepair(control, pageLSN, p.user.SkipDamaged) {
				unprotected++
			}
		}
		counters[setting.UnprotectedWrites] += unprotected
	})
}
