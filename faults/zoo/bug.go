package zoo

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"tornpage/faults"
)

// Bug is one planted bug.
type Bug struct {
	Name     string
	Required bool   // every run of go test hunts it
	Breaks   string // the invariant, in words, with the rule's name
	Origin   string // where such a bug was seen, or "own"
	Hunts    []Hunt // hints, which seeds take in turn; none: it is hunted blind
	Seeds    uint64 // within so many seeds a check must have caught it
	Edits    []Edit
	Escapes  bool // a known escape: hunted only with --blind or when selected
	Slow     bool // takes long to catch: hunted only with --slow, --blind or when selected
}

// Hunt is what is laid over the plans of a scenario to make the bug likely.
type Hunt struct {
	Scenario string
	Params   []faults.KV
	Config   []faults.KV
	Steps    []faults.Step // besides those that the seed draws
}

// Edit is a change of one place in the source.
type Edit struct {
	File     string // below the module's root, with slashes
	Old, New string
	Line     int // of the old text in the file that the edit was read from; 0: unknown
}

// Over lays the hunt over a plan: its settings win, its steps are added before
// a closing quiet step, which ends them with all others.
func (h Hunt) Over(p faults.Plan) faults.Plan {
	p.Params = faults.WithValues(p.Params, h.Params...)
	p.Config = faults.WithValues(p.Config, h.Config...)
	at := len(p.Steps)
	if at > 0 {
		if _, quiet := p.Steps[at-1].Action.(faults.Quiet); quiet {
			at--
		}
	}
	p.Steps = slices.Insert(slices.Clone(p.Steps), at, h.Steps...)
	return p
}

// Plan lays the hunt whose turn it is over the plan that draw makes of a seed.
// Package planted chooses the scenarios for a bug without hints; Plan alone
// uses local/bank for it.
func (b Bug) Plan(seed uint64, draw func(scenario string, seed uint64) (faults.Plan, error)) (faults.Plan, error) {
	h := Hunt{Scenario: "local/bank"}
	if len(b.Hunts) > 0 {
		h = b.Hunts[seed%uint64(len(b.Hunts))]
	}
	p, err := draw(h.Scenario, seed)
	return h.Over(p), err
}

// told says what a bug of this package must tell besides its edits.
func (b Bug) told() error {
	var missing []string
	for _, f := range []struct{ name, text string }{{"breaks", b.Breaks}, {"origin", b.Origin}} {
		if f.text == "" {
			missing = append(missing, f.name)
		}
	}
	if missing != nil {
		return fmt.Errorf("%s.bug: no line with %s", b.Name, strings.Join(missing, ", "))
	}
	return nil
}

// usualSeeds is the budget of a bug that names none.
const usualSeeds = 2000

// complete fills in what a bug file may leave out.
func (b *Bug) complete() {
	if b.Seeds == 0 {
		b.Seeds = usualSeeds
	}
}

// Dir is where the bugs of a checkout are.
const Dir = "faults/zoo/bugs"

// All are the bugs of the checkout at root, the required ones first, then by
// name.
func All(root string) ([]Bug, error) {
	names, err := filepath.Glob(filepath.Join(root, filepath.FromSlash(Dir), "*.bug"))
	if err != nil {
		return nil, err
	}
	var all []Bug
	var errs []error
	for _, name := range names {
		text, err := os.ReadFile(name)
		if err != nil {
			return nil, err
		}
		b, err := Parse(name, string(text))
		if err == nil && b.Name != strings.TrimSuffix(filepath.Base(name), ".bug") {
			err = fmt.Errorf("%s: the bug is named %q; give file and bug one name", name, b.Name)
		} else if err == nil {
			err = b.told()
		}
		all = append(all, b)
		errs = append(errs, err)
	}
	slices.SortStableFunc(all, func(a, b Bug) int {
		switch {
		case a.Required == b.Required:
			return strings.Compare(a.Name, b.Name)
		case a.Required:
			return -1
		}
		return 1
	})
	return all, errors.Join(errs...)
}
