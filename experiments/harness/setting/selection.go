package setting

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// Selection says which of their operations clients do: a plan's setting "only".
// A client counts its operations from 0, and those that are left out take their
// pause and nothing else, so that the others stay what they were. The zero value
// selects all.
//
//	only=1:3,1:7-9,2:0     client 1 does its operations 3, 7, 8 and 9, client 2 its first
//	only=none              no client does anything before faults end
type Selection struct {
	limited bool
	parts   []selected // in order of client and first operation, apart from each other
}

// selected are operations of one client, from one to another, both included.
type selected struct{ client, from, to int }

// selectNone is the selection of nothing.
const selectNone = "none"

// maxSelected bounds the numbers of a selection.
const maxSelected = 1 << 30

// ParseSelection reads a selection. "all" and "" are all operations.
func ParseSelection(text string) (Selection, error) {
	switch text {
	case "", "all":
		return Selection{}, nil
	case selectNone:
		return Selection{limited: true}, nil
	}
	s := Selection{limited: true}
	for _, part := range strings.Split(text, ",") {
		client, ops, _ := strings.Cut(part, ":")
		from, to, several := strings.Cut(ops, "-")
		if !several {
			to = from
		}
		var n [3]int
		for i, word := range []string{client, from, to} {
			v, err := strconv.ParseUint(word, 10, 31)
			if err != nil || v > maxSelected {
				return s, fmt.Errorf("%q: want CLIENT:OPERATION or CLIENT:FROM-TO, with commas between, all or none", part)
			}
			n[i] = int(v)
		}
		if n[0] == 0 || n[1] > n[2] {
			return s, fmt.Errorf("%q: clients count from 1, and ranges go up", part)
		}
		s.parts = append(s.parts, selected{n[0], n[1], n[2]})
	}
	s.tidy()
	return s, nil
}

// parseAmong is ParseSelection for a run with so many clients.
func parseAmong(text string, clients int) (Selection, error) {
	s, err := ParseSelection(text)
	if last := len(s.parts) - 1; err == nil && last >= 0 && s.parts[last].client > clients {
		err = fmt.Errorf("there is no client %d; name clients from 1 to %d, or raise clients", s.parts[last].client, clients)
	}
	return s, err
}

// SelectOps selects single operations: for each client, by number, those that it
// does.
func SelectOps(ops map[int][]int) Selection {
	s := Selection{limited: true}
	for client, list := range ops {
		for _, i := range list {
			s.parts = append(s.parts, selected{client, i, i})
		}
	}
	s.tidy()
	return s
}

// tidy sorts the parts and joins those that touch.
func (s *Selection) tidy() {
	slices.SortFunc(s.parts, func(a, b selected) int {
		return cmp.Or(cmp.Compare(a.client, b.client), cmp.Compare(a.from, b.from), cmp.Compare(a.to, b.to))
	})
	out := s.parts[:0]
	for _, p := range s.parts {
		if n := len(out); n > 0 && out[n-1].client == p.client && p.from <= out[n-1].to+1 {
			out[n-1].to = max(out[n-1].to, p.to)
			continue
		}
		out = append(out, p)
	}
	s.parts = out
}

// Has reports whether a client does its operation i.
func (s Selection) Has(client, i int) bool {
	if !s.limited {
		return true
	}
	for _, p := range s.parts {
		if p.client == client && p.from <= i && i <= p.to {
			return true
		}
	}
	return false
}

// Ops lists the operations of a client that does n in all.
func (s Selection) Ops(client, n int) (ops []int) {
	for i := range n {
		if s.Has(client, i) {
			ops = append(ops, i)
		}
	}
	return ops
}

// FirstClient returns the first client that has anything to do: 1 if nothing is left out.
func FirstClient(s Selection) int {
	if len(s.parts) == 0 {
		return 1
	}
	return s.parts[0].client
}

// String is the canonical text, which ParseSelection reads.
func (s Selection) String() string {
	if !s.limited {
		return "all"
	}
	var parts []string
	for _, p := range s.parts {
		text := fmt.Sprintf("%d:%d", p.client, p.from)
		if p.to > p.from {
			text += fmt.Sprintf("-%d", p.to)
		}
		parts = append(parts, text)
	}
	return cmp.Or(strings.Join(parts, ","), selectNone)
}
