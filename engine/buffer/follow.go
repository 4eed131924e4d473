package buffer

import "tornpage/engine/page"

// Cached pins page id if it is here, for whoever keeps cached pages up to date
// from a log: it never blocks, reads nothing, takes no frame (rule B7) and does
// not count as a use. nil: the page is not here, or is still being read.
func (p *Pool) Cached(id page.ID) *Frame {
	i, ok := p.index.get(id)
	if !ok || p.frames[i].reading {
		return nil
	}
	f := &p.frames[i]
	f.pins++
	return f
}

// Each calls f, which must not block, with every page that is here and whose
// latch nobody holds exclusively, dirty ones included.
func (p *Pool) Each(f func(id page.ID, content *page.Page)) {
	for i := range p.frames {
		if r := &p.frames[i]; r.mapped && !r.reading && !r.latch.Held() {
			f(r.id, r.page)
		}
	}
}

// Fill takes pages in as if storage had just given them, as long as frames are
// idle; next gives nil behind the last one. It is for whoever knows that storage
// would give the same.
func (p *Pool) Fill(next func() (page.ID, *page.Page)) {
	for i := range p.frames {
		f := &p.frames[i]
		if f.mapped || f.pins > 0 {
			continue
		}
		id, content := next()
		for _, here := p.index.get(id); content != nil && here; _, here = p.index.get(id) {
			id, content = next()
		}
		if content == nil {
			return
		}
		p.take(f, id)
		*f.page = *content
		f.whole()
	}
}
