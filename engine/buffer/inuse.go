package buffer

import "fmt"

// InUse describes the pins, and the reservations for them.
func (p *Pool) InUse() (all []string) {
	for i := range p.frames {
		if f := &p.frames[i]; f.pins > 0 {
			all = append(all, fmt.Sprintf("a pin on %v", f.id))
		}
	}
	if p.reserve.free < len(p.frames) {
		all = append(all, "a reservation of buffers")
	}
	return all
}
