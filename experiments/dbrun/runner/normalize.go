package runner

import (
	"regexp"
	"strings"

	"tornpage/faults"
)

// expectation matches the comments that record a plan's result, loosely typed.
var expectation = regexp.MustCompile(`^(expect) ?: ?(holds|\S+ broken|\S+ undecided)$|^(hash) ?: ?([0-9a-f]{16})$`)

// Normalize gives the names and settings of a plan their canonical spelling, if its scenario is in the
// catalog. It leaves the steps of a user's scenario alone: only built-in names are known to be lower case.
func (c *Catalog) Normalize(p faults.Plan) (faults.Plan, error) {
	sc, unknown := c.Find(p.Scenario)
	if unknown != nil {
		return p, nil
	}
	if p.Scenario = sc.Name; sc.Design().Name == "" { // a test's settings are its own too
		return p, nil
	}
	if !c.IsRegistered(sc) {
		lower, err := faults.Parse("plan", strings.ToLower(faults.Print(faults.Plan{Scenario: sc.Name, Steps: p.Steps})))
		if err != nil {
			return p, err
		}
		for i := range p.Steps {
			lower.Steps[i].Comment = p.Steps[i].Comment
		}
		p.Steps = lower.Steps
	}
	for i, comment := range p.Comment {
		if line := strings.ToLower(strings.Join(strings.Fields(comment), " ")); expectation.MatchString(line) {
			p.Comment[i] = expectation.ReplaceAllString(line, "$1$3: $2$4")
		}
	}
	params, config := c.Keys()
	return sc.Aliases().NormalizePlan(p, params, config)
}
