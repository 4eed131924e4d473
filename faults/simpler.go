package faults

import (
	"slices"
	"time"
)

// Simpler lists steps that could stand in the place of a step of a failing
// plan, the boldest first: they do a part of it, strike a machine in place of a
// zone, or say it in rounder numbers. Nobody can come back to a step by taking
// simpler ones again and again.
func (s Step) Simpler(n Names) []Step {
	var all []Step
	for _, a := range s.Action.descriptor().simplify(s.Action, n) {
		v := s
		v.Action = a
		if !Lasting(a) {
			v.For = 0
		}
		all = append(all, v)
	}
	for _, t := range s.Trigger.simpler() {
		v := s
		v.Trigger = t
		all = append(all, v)
	}
	for _, d := range rounder(s.For) {
		v := s
		v.For = d
		all = append(all, v)
	}
	return all
}

// simpler are triggers that come sooner or are said in fewer words.
func (t Trigger) simpler() (all []Trigger) {
	change := func(f func(*Trigger)) {
		v := t
		if f(&v); v != t {
			all = append(all, v)
		}
	}
	if t.Kind == AfterMark {
		change(func(v *Trigger) { v.Host = "" })
		for _, n := range fewer(t.Count) {
			change(func(v *Trigger) { v.Count = n })
		}
	}
	if t.Kind != AtTime {
		change(func(v *Trigger) { v.Delay = 0 })
	}
	for _, d := range rounder(t.Delay) {
		change(func(v *Trigger) { v.Delay = d })
	}
	for _, d := range rounder(t.Time) {
		change(func(v *Trigger) { v.Time = d })
	}
	return all
}

// fewer are smaller counts: 1, the half, and one less.
func fewer(n uint64) (all []uint64) {
	for _, m := range []uint64{1, n / 2, n - 1} {
		if 0 < m && m < n && !slices.Contains(all, m) {
			all = append(all, m)
		}
	}
	return all
}

// rounder are times with fewer digits, and shorter ones down to a millisecond.
func rounder(d time.Duration) (all []time.Duration) {
	add := func(r time.Duration) {
		shorter := r < d && r >= time.Millisecond && digitsOf(r) <= digitsOf(d)
		if 0 < r && r <= maxSpan && (digitsOf(r) < digitsOf(d) || shorter) && !slices.Contains(all, r) {
			all = append(all, r)
		}
	}
	add(down(d/10, 1))
	add(down(d/2, 1))
	for digits := 1; digits <= 3; digits++ {
		r := down(d, digits)
		add(r)
		add(r + lastOf(d, digits))
	}
	return all
}

// down cuts a time off after so many digits.
func down(d time.Duration, digits int) time.Duration { return d - d%lastOf(d, digits) }

// lastOf is what the last of so many digits of a time stands for.
func lastOf(d time.Duration, digits int) time.Duration {
	unit := time.Duration(1)
	for ; digits > 0; digits-- {
		d /= 10
	}
	for ; d > 0; d /= 10 {
		unit *= 10
	}
	return unit
}

// digitsOf counts the digits of a time before its last zeros.
func digitsOf(d time.Duration) int {
	n := 0
	for d > 0 && d%10 == 0 {
		d /= 10
	}
	for ; d > 0; d /= 10 {
		n++
	}
	return n
}

// simplify returns the parts of a fault: one direction of a link in place of both, one field
// alone, always in place of now and then, or a smaller or rounder value. Cures stay whole.
func (d *descriptor[A]) simplify(a Action, n Names) (all []Action) {
	if d.simpler != nil {
		return d.simpler(a.(A), n)
	}
	if len(d.kinds) == 0 {
		return nil
	}

	if directions := OneWay(a); len(directions) == 2 {
		all = directions
	}

	add := func(change func([]field)) {
		v := d.edit(a)
		change(v.fields)
		if changed := v.action(); changed != a {
			all = append(all, changed)
		}
	}
	for i, f := range d.edit(a).fields {
		if f.isZero() {
			continue
		}
		add(func(fields []field) {
			for j, o := range fields {
				if j != i {
					o.clear()
				}
			}
		})
		switch {
		case f.rate != nil:
			add(func(fields []field) { *fields[i].rate = Million })
		case f.factor != nil:
			for _, n := range fewer(uint64(*f.factor)) {
				add(func(fields []field) { *fields[i].factor = max(2, uint32(n)) })
			}
		case f.count != nil:
			for _, n := range fewer(uint64(*f.count)) {
				add(func(fields []field) { *fields[i].count = uint32(n) })
			}
		case f.dur != nil:
			for _, d := range rounder(*f.dur) {
				add(func(fields []field) { *fields[i].dur = d })
			}
		}
	}
	return all
}
