//go:build linux && (amd64 || arm64) && !tornpage_guest

package plaingo

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"tornpage/faults"
)

// settingPrefix keeps the names of Scenario.Settings apart from the simulator's on a plan's config line.
const settingPrefix = "app."

var validValue = regexp.MustCompile(`^[!-"$-~]+$`) // printable ASCII, except for the space and #, which starts a comment in plans

func (x *simulation) checkSettings() error {
	var taken []string
	for _, s := range x.Settings {
		switch {
		case !validName.MatchString(s.Name):
			return fmt.Errorf("setting name %q is invalid: %s", s.Name, nameRule)
		case slices.Contains(taken, s.Name):
			return fmt.Errorf("setting %s is listed twice", s.Name)
		case len(s.Values) == 0:
			return fmt.Errorf("setting %s needs Values", s.Name)
		}
		for _, value := range s.Values {
			if !validValue.MatchString(value) {
				return fmt.Errorf("value %q of setting %s cannot stand in a plan: use printable ASCII without spaces and #", value, s.Name)
			}
		}
		taken = append(taken, s.Name)
	}
	return nil
}

// userSettings returns Scenario.Settings as seeds draw them.
func (x *simulation) userSettings() (dims []faults.Dim) {
	for _, s := range x.Settings {
		dims = append(dims, faults.Vary(settingPrefix+s.Name, s.Values...))
	}
	return dims
}

// settingValues returns the value that a plan gives to each of Scenario.Settings.
func (x *simulation) settingValues(p faults.Plan) (values []faults.KV) {
	for _, s := range x.Settings {
		value, _ := faults.Lookup(p.Config, settingPrefix+s.Name)
		values = append(values, faults.KV{Key: s.Name, Value: cmp.Or(value, s.Values[0])})
	}
	return values
}

// withSettings returns the program with the values in place of ${NAME}.
func (p program) withSettings(values []faults.KV) program {
	var pairs []string
	for _, v := range values {
		pairs = append(pairs, "${"+v.Key+"}", v.Value)
	}
	replacer := strings.NewReplacer(pairs...)
	p.args, p.env, p.files = slices.Clone(p.args), slices.Clone(p.env), maps.Clone(p.files)
	for _, list := range [][]string{p.args, p.env} {
		for i := range list {
			list[i] = replacer.Replace(list[i])
		}
	}
	for name, content := range p.files {
		p.files[name] = replacer.Replace(content)
	}
	if p.isTest {
		for _, v := range values {
			p.env = append(p.env, settingVariable+v.Key+"="+v.Value)
		}
	}
	return p
}
