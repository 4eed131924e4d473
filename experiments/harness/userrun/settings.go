package userrun

import (
	"cmp"
	"slices"
	"strings"

	"tornpage/engine/host"
	"tornpage/experiments/harness/setting"
	"tornpage/faults"
)

// databaseSettings returns settings of the built-in database that stored plans of any scenario may have. They are ignored.
func databaseSettings() []setting.Setting {
	return setting.OnConfigLine(strings.Fields(`checksums demand feedback.every feedback.expiry fill fpw.toggle heap.lines hints
		pool.lasting pool.pages pool.preempt rows.per-page status.cache synchronous-commit tree.items vacuum.dead vacuum.delay
		vacuum.inserts vacuum.limit vacuum.manual-delay vacuum.nap vacuum.numbers vacuum.threshold value.bytes value.fixed
		wal.log-hints writer.delay writer.pages xid.batch`)...)
}

// ignoredSettings are keys that stored plans have. The rules that they chose between now apply to every run.
var ignoredSettings = []string{"fs.commit", "fs.sync-errors", "recovery.probes", "recovery.shutdown"}

// OwnSettings returns the keys that the servers interpret, even if a common setting has the same name.
func (c *Spec) OwnSettings() []setting.Setting {
	var keys []string
	for _, dim := range c.Settings {
		keys = append(keys, dim.Key)
	}
	return setting.OnConfigLine(slices.Concat(keys, ignoredSettings, c.UnvariedSettings)...)
}

func (c *Spec) acceptedSettings() []setting.Setting {
	universal := slices.DeleteFunc(slices.Clone(setting.Common()), setting.IsOptional)
	return setting.Merge(universal, slices.Concat(c.OwnSettings(), setting.Common(), databaseSettings()))
}

// readSettings reads and validates the scenario and config lines of a plan.
func (c *Spec) readSettings(p faults.Plan) (setting.Basics, *setting.Values, error) {
	v := setting.NewValues(setting.WithoutConfig(p, c.OwnSettings()), nil)
	basics := setting.ReadBasics(v)
	return basics, v, cmp.Or(v.Err(c.acceptedSettings()), basics.Disk.Check())
}

// set is the scenario's Set.
func (c *Spec) set(p faults.Plan, key, value string) (faults.Plan, error) {
	p, err := setting.Set(p, faults.KV{Key: key, Value: value}, c.acceptedSettings(), nil)
	if err == nil {
		_, _, err = c.readSettings(p)
	}
	return p, err
}

// Setting returns the plan's value of one of Spec.Settings. m is the machine that a boot function was called with.
func Setting(m host.Machine, key string) string { return m.(*served).Setting(key) }
