package tornpage

import (
	"fmt"
	"strings"
)

// cell is what trials have in common that are compared with each other.
type cell struct {
	load      string
	checksums bool
	images    bool
	target    string
	tear      string
	option    string
}

// String names the cell but for its load.
func (c cell) String() string {
	s := fmt.Sprintf("checksums %s, full-page writes %s, %s, %s", onOff(c.checksums), onOff(c.images), c.target, c.tear)
	if c.option != noOption {
		s += ", " + c.option
	}
	return s
}

// counts are the trials of a cell by outcome.
type counts map[trialOutcome]int

// add adds the trials of m.
func (n counts) add(m counts) {
	for _, o := range outcomes {
		n[o] += m[o]
	}
}

// less is n without the trials of m.
func (n counts) less(m counts) counts {
	rest := counts{}
	for _, o := range outcomes {
		rest[o] = n[o] - m[o]
	}
	return rest
}

func (n counts) sum() (sum int) {
	for _, o := range outcomes {
		sum += n[o]
	}
	return sum
}

// right counts the trials in which nothing was damaged.
func (n counts) right() (sum int) {
	for _, o := range outcomes {
		if o.right() {
			sum += n[o]
		}
	}
	return sum
}

// String is, for instance, "15: 12 no_damage, 3 silent_wrong_result".
func (n counts) String() string {
	if n.sum() == 0 {
		return ""
	}
	var parts []string
	for _, o := range outcomes {
		if n[o] > 0 {
			parts = append(parts, fmt.Sprint(n[o], " ", o))
		}
	}
	return fmt.Sprint(n.sum(), ": ", strings.Join(parts, ", "))
}

// tally is trials by cell and outcome.
type tally map[cell]counts

func (t tally) add(c cell, o trialOutcome) {
	if t[c] == nil {
		t[c] = counts{}
	}
	t[c][o]++
}

// cells are those that both tallies have, in the order of reports.
func cells(there, here tally) (all []cell) {
	for _, s := range settings() {
		for _, target := range targets {
			for _, tear := range tears {
				for _, option := range []string{noOption, ignoreChecksum, zeroDamaged} {
					c := cell{s.load.name, s.checksums, s.images, target, tear, option}
					if there[c] != nil && here[c] != nil {
						all = append(all, c)
					}
				}
			}
		}
	}
	return all
}
