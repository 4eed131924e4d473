package faults

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
)

// Budget declares what a storage claims to tolerate. Within it a run must stay
// correct, and must get on once the faults stop; beyond it the storage must
// refuse rather than lose silently. A kind of fault that no claim names is not
// tolerated at all.
type Budget struct {
	Storage string // whose claims these are, for the sentences of Within
	Claims  []Claim
	// Reliable lists the disks that the storage assumes lose nothing, such as
	// those of an object store. No claim covers damage to them.
	Reliable []string
}

// Claim is one sentence of a budget. A fault falls under the first claim that
// names its kind and its target.
type Claim struct {
	Kinds []Kind
	// On lists the targets, written as in a plan ("db", "db-m/data", "a" for a
	// zone, "a <-> b" for ends); empty: any.
	On []string
	// AtOnce bounds how many different targets may suffer at the same time;
	// 0: any number. What damages a disk counts from then on to the end of the
	// run, and a fault by mark or event counts all the time, since nobody knows
	// when it comes.
	AtOnce int
	// Forever allows faults that the plan never ends.
	Forever bool
}

// ForPlan returns the budget under a plan's settings. If the plan has all of the Config of one of
// the profile's variants, the faults that this variant detects are tolerated too.
func (b Budget) ForPlan(p Plan, profile Profile) Budget {
	for _, v := range profile.Variants {
		if slices.Equal(p.Config, WithValues(p.Config, v.Config...)) {
			b.Claims = slices.Concat(b.Claims, v.Detects)
		}
	}
	return b
}

// Within reports whether a plan stays within a budget; if not, why says in
// words which step goes beyond it, and how.
func Within(p Plan, b Budget) (ok bool, why string) {
	spans := spansOf(p)
	hits := make([][]hit, len(b.Claims))
	for i, s := range p.Steps {
		if spans[i].idle {
			continue
		}
		name := targetName(s.Action)
		for _, k := range s.Action.Kinds() {
			c := b.claim(k, name)
			if c < 0 {
				if b.rulesOut(k, name) {
					return false, fmt.Sprintf("step %d, %q: %s assumes that %s loses nothing", i+1, s.brief(), b.Storage, name)
				}
				return false, fmt.Sprintf("step %d, %q: %s does not tolerate %s%s",
					i+1, s.brief(), b.Storage, k, b.elsewhere(k))
			}
			if !spans[i].cured && !b.Claims[c].Forever {
				return false, fmt.Sprintf("step %d, %q: %s", i+1, s.brief(), s.Action.descriptor().describeEndless(s.Action))
			}
			h := hit{step: i, kind: k, target: name, starts: spans[i].starts, ends: spans[i].ends}
			if k.damages() {
				h.ends = never
			}
			hits[c] = append(hits[c], h)
		}
	}
	for c, claim := range b.Claims {
		if claim.AtOnce == 0 {
			continue
		}
		if h, targets := crowd(hits[c], claim.AtOnce); targets != nil {
			return false, fmt.Sprintf("step %d, %q: %s tolerates %s on at most %d of its targets at a time, not on %d (%s)",
				h.step+1, p.Steps[h.step].brief(), b.Storage, claim.names(), claim.AtOnce, len(targets),
				strings.Join(targets, ", "))
		}
	}
	return true, ""
}

// claim returns the index of the claim that a fault falls under, or -1.
func (b Budget) claim(k Kind, target string) int {
	if b.rulesOut(k, target) {
		return -1
	}
	return slices.IndexFunc(b.Claims, func(c Claim) bool {
		return slices.Contains(c.Kinds, k) && (len(c.On) == 0 || slices.Contains(c.On, target))
	})
}

// rulesOut reports whether a fault damages a disk that the storage relies on.
func (b Budget) rulesOut(k Kind, target string) bool {
	return k.damages() && slices.Contains(b.Reliable, target)
}

// knows reports whether all that an action does falls under some claim.
func (b Budget) knows(a Action) bool {
	return !slices.ContainsFunc(a.Kinds(), func(k Kind) bool { return b.claim(k, targetName(a)) < 0 })
}

// elsewhere names the targets on which a kind would be claimed.
func (b Budget) elsewhere(k Kind) string {
	for _, c := range b.Claims {
		if slices.Contains(c.Kinds, k) {
			return " there, only on " + strings.Join(c.On, ", ")
		}
	}
	return ""
}

func (c Claim) names() string {
	names := make([]string, len(c.Kinds))
	for i, k := range c.Kinds {
		names[i] = k.String()
	}
	return strings.Join(names, " or ")
}

// hit is one fault under a claim.
type hit struct {
	step         int
	kind         Kind
	target       string
	starts, ends time.Duration
}

// crowd returns the first hit at whose start more targets suffer than allowed,
// and those targets in order.
func crowd(hits []hit, atOnce int) (hit, []string) {
	slices.SortStableFunc(hits, func(a, b hit) int { return cmp.Compare(a.starts, b.starts) })
	suffers := map[string]time.Duration{} // target to the end of its last fault
	for _, h := range hits {
		maps.DeleteFunc(suffers, func(_ string, ends time.Duration) bool { return ends <= h.starts })
		suffers[h.target] = max(suffers[h.target], h.ends)
		if len(suffers) > atOnce {
			return h, slices.Sorted(maps.Keys(suffers))
		}
	}
	return hit{}, nil
}
