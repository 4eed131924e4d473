package driver

import (
	"fmt"
	"slices"
	"strings"

	"tornpage/experiments/harness/run"
	"tornpage/faults"
)

// withSettings gives a drawn plan the test's settings.
func (d *Driver) withSettings(p faults.Plan) (faults.Plan, error) {
	if len(d.settings) == 0 {
		return p, nil
	}
	p, err := d.set(p, d.settings)
	if !d.hasSteps {
		p = run.DropAbsentClient(p)
	}
	return p, err
}

func (d *Driver) set(p faults.Plan, settings []faults.KV) (_ faults.Plan, err error) {
	for _, kv := range settings {
		if p, err = d.sc.Set(p, kv.Key, kv.Value); err != nil {
			return p, fmt.Errorf("Set(%q, %q): %w", kv.Key, kv.Value, err)
		}
	}
	return p, nil
}

// settingComment begins each comment of a saved plan that names one of the test's settings.
const settingComment = "set by the test: "

// noteSettings records the test's settings in a plan that is about to be saved.
func (d *Driver) noteSettings(p faults.Plan) faults.Plan {
	p.Comment = slices.DeleteFunc(slices.Clone(p.Comment), func(c string) bool { return strings.HasPrefix(c, settingComment) })
	for _, kv := range d.settings {
		p.Comment = append(p.Comment, settingComment+kv.Key+"="+kv.Value)
	}
	return p
}

// updateSettings gives a plan the settings that the test has changed since it saved the plan. Otherwise no setting
// could fix a saved failure. Unchanged ones are not applied again, because shrinking may have lowered them.
func (d *Driver) updateSettings(p faults.Plan) (faults.Plan, error) {
	changed := slices.Clone(d.settings)
	for _, comment := range p.Comment {
		text, isSetting := strings.CutPrefix(comment, settingComment)
		key, value, _ := strings.Cut(text, "=")
		if i := slices.Index(changed, faults.KV{Key: key, Value: value}); isSetting && i >= 0 {
			changed = slices.Delete(changed, i, i+1)
		} else if isSetting {
			p = run.WithoutSetting(p, key)
		}
	}
	return d.set(p, changed)
}
