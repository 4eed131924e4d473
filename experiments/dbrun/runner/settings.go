package runner

import (
	"cmp"
	"fmt"
	"slices"

	"tornpage/experiments/dbrun"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/harness/setting"
	"tornpage/experiments/scenario"
	"tornpage/faults"
)

// Settings returns the settings that affect the scenario in at least one mode.
func (s Scenario) Settings() []scenario.Setting {
	all := slices.DeleteFunc(setting.Merge(nil, slices.Concat(s.workload.Settings, s.design.Settings, scenario.Universal())),
		func(set scenario.Setting) bool { return !s.workload.Requires.Has(set.Needs) })
	if s.workload.HasIndexedTable && !s.design.Offers.Has(scenario.ComputeFeatures) {
		all = slices.DeleteFunc(all, func(set scenario.Setting) bool { return set.Key == setting.TableKey })
	}
	if s.ownEngine() {
		unused := append(scenario.ComputeSettings(), scenario.Common("prewarm")...)
		all = slices.DeleteFunc(all, func(set scenario.Setting) bool { return setting.Index(unused, set.Key) >= 0 })
	}
	if s.workload.Benchmark != nil {
		all = setting.Merge(all, scenario.Common("rate", "sql.protocol"))
	}
	for i := range all {
		if value, ok := faults.Lookup(s.measuredDefaults(), all[i].Key); ok {
			all[i].Measured = value
		}
		all[i].Drawn = nil
	}
	for _, d := range slices.Concat(s.Space.Params, s.Space.Config) {
		if i := setting.Index(all, d.Key); i >= 0 {
			all[i].Drawn = d.Values
		}
	}
	return all
}

// measuredDefaults returns the defaults that the workload and the design replace in measured runs.
func (s Scenario) measuredDefaults() []faults.KV {
	return faults.WithValues(s.design.Measured, s.workload.Measured...)
}

// acceptedSettings returns every setting that a plan of the scenario may contain.
// Those of other built-in designs and workloads are accepted and ignored.
func (s Scenario) acceptedSettings() []scenario.Setting {
	builtin, own := slices.Clone(s.catalog.Settings), slices.Concat(s.design.Settings, s.workload.Settings)

	// A workload that was written before register had the setting "table" may have one of its own.
	if i, j := setting.Index(builtin, setting.TableKey), setting.Index(own, setting.TableKey); i >= 0 && j >= 0 {
		builtin[i] = own[j]
	}
	return setting.Merge(builtin, own)
}

// RemoteApplyWarning is for the setting synchronous-commit=remote_apply in a system without a synchronous standby.
const RemoteApplyWarning = "synchronous-commit=remote_apply acts as on, because commits wait for no standby here"

// Warnings describes the settings of a plan that have no effect on it.
func (s Scenario) Warnings(p faults.Plan) (warnings []string) {
	s = s.withTableOf(p)
	set, v, err := s.readSettings(p)
	if err != nil {
		return nil // running the plan reports it
	}
	mode, own := dbrun.ModeOf(&set, scenario.ReadWindow(v), scenario.Checked), s.Settings()
	kind := map[scenario.Mode]string{scenario.Checked: "an ordinary run", scenario.Long: "a long run", scenario.Measured: "a benchmark run"}[mode]
	length := max(set.Horizon, run.LengthOf(p))
	waitsForStandby := setting.Index(own, "standby.sync") >= 0 && scenario.ReadStandbySync(v)
	for _, kv := range slices.Concat(p.Params, p.Config) {
		drawn := slices.ContainsFunc(s.Space.Config, func(d faults.Dim) bool { return d.Key == kv.Key && slices.Contains(d.Values, kv.Value) })
		switch i := setting.Index(own, kv.Key); {
		case mode == scenario.Checked && drawn, mode == scenario.Long && slices.Contains(longConfig, kv): // not the user's choice
		case kv.Key == "synchronous-commit" && set.AsyncCommit && !s.workload.ChecksAsyncCommits: // the run uses or refuses it
		case kv.Key == "synchronous-commit" && scenario.ReadCommitLevel(v) == scenario.CommitApplied && !waitsForStandby:
			warnings = append(warnings, RemoteApplyWarning)
		case i < 0:
			warnings = append(warnings, fmt.Sprintf("setting %s has no effect on %s", kv.Key, s.Name))
		case !own[i].AppliesIn(mode):
			warnings = append(warnings, fmt.Sprintf("setting %s has no effect in %s", kv.Key, kind))
		case kv.Key == "checkpoint.time" && mode == scenario.Checked && set.Local.CheckpointRecords > 0 && set.Local.CheckpointTime >= length:
			warnings = append(warnings, fmt.Sprintf("checkpoint.time=%s is unlikely to trigger: faults end after %v and checkpoint.records=%d comes first; "+
				"compare intervals with tornpage study", kv.Value, length, set.Local.CheckpointRecords))
		}
	}
	if set.Disk.SharesDevice {
		warnings = append(warnings, sharedDeviceWarnings(p)...)
	}
	return slices.Concat(warnings, restoreWarnings(p), s.InputWarnings(p))
}

// sharedDeviceWarnings names the limits that a plan gives twice, and differently, for one device.
func sharedDeviceWarnings(p faults.Plan) (warnings []string) {
	for _, limit := range []string{"sync", "mbps", "iops"} {
		wal, _ := faults.Lookup(p.Config, "disk.wal."+limit)
		data, _ := faults.Lookup(p.Config, "disk.data."+limit)
		if wal != "" && data != "" && wal != data {
			warnings = append(warnings, fmt.Sprintf("disk.data.%s=%s has no effect: "+
				"with disk.layout=shared the one device has disk.wal.%s=%s",
				limit, data, limit, wal))
		}
	}
	return warnings
}

// InputWarnings describes the parts of a plan's files and settings that have no effect.
func (s Scenario) InputWarnings(p faults.Plan) (warnings []string) {
	set, v, err := s.readSettings(p)
	if err != nil {
		return nil
	}

	if s.workload.InputWarnings != nil {
		warnings = s.workload.InputWarnings(v)
	}

	// Hunts draw settings independently of each other.
	isChecked := dbrun.ModeOf(&set, scenario.ReadWindow(v), scenario.Checked) == scenario.Checked
	if s.design.IneffectiveSettings != nil && !isChecked {
		warnings = append(warnings, s.design.IneffectiveSettings(v)...)
	}
	if scenario.ReadWindow(v).Measure && setting.Index(s.design.Settings, setting.ServiceProfileKey) >= 0 {
		warnings = append(warnings, setting.DisklessWarnings(p)...)
	}
	return warnings
}

// readSettings reads and validates the scenario and config lines of a plan.
func (s Scenario) readSettings(p faults.Plan) (set Settings, v *scenario.Values, err error) {
	known := s.acceptedSettings()
	if s.custom != nil { // its engine interprets its own keys, even if ours have the same names
		p = setting.WithoutConfig(p, s.design.Settings)
	}
	v = scenario.NewValues(s.withStress(p), s.measuredDefaults())
	scenario.ReadSettings(v, &set)
	if s.design.ReadSettings != nil {
		set.Design = s.design.ReadSettings(v)
	}
	return set, v, cmp.Or(v.Err(known), set.Disk.Check())
}

// Aliases returns the other names of AcceptedSettings, besides PostgreSQL's.
func (s Scenario) Aliases() faults.Aliases {
	return slices.Concat(s.design.Aliases, s.catalog.Aliases)
}

// NormalizeSetting translates a setting as a user typed it into one of AcceptedSettings.
func (s Scenario) NormalizeSetting(typed faults.KV) (faults.KV, error) {
	return setting.Normalize(typed, s.acceptedSettings(), s.Aliases())
}

// Set changes one setting of a plan, on the line it belongs to, and checks the
// value. It accepts the spellings of NormalizeSetting.
func (s Scenario) Set(p faults.Plan, key, value string) (faults.Plan, error) {
	p, err := setting.Set(p, faults.KV{Key: key, Value: value}, s.acceptedSettings(), s.Aliases())
	if err == nil {
		_, _, err = s.readSettings(p)
	}
	return p, err
}

// restoreWarnings describes the restores of a plan that test something else than their author may expect.
func restoreWarnings(p faults.Plan) (warnings []string) {
	for _, step := range p.Steps {
		restore, ok := step.Action.(faults.Restore)
		if !ok {
			continue
		}

		snapshots := slices.DeleteFunc(slices.Clone(p.Steps), func(s faults.Step) bool {
			snapshot, ok := s.Action.(faults.Snapshot)
			return !ok || snapshot.Machine != restore.Machine
		})
		switch {
		case len(snapshots) == 0:
			warnings = append(warnings, fmt.Sprintf("%q only cuts the power, because no step takes a snapshot of that machine", restore))
		case !slices.ContainsFunc(snapshots, func(s faults.Step) bool { return s.Trigger == step.Trigger }):
			const format = "%q can lose the commits since the snapshot, and the checks report that; " +
				"to check only that the snapshots are consistent, give it the trigger of the last one"
			warnings = append(warnings, fmt.Sprintf(format, restore))
		}
	}
	return warnings
}

// CheckMarks returns an error if a step of the plan waits for a mark that is
// neither in experiments.MarkNames nor declared by the scenario. Such a plan still runs, but
// unless other code reaches the mark, the step never triggers.
func (s Scenario) CheckMarks(p faults.Plan) error {
	known := slices.Concat(s.catalog.Marks, s.Must(), s.Space.Names.Marks)
	slices.Sort(known)
	return p.CheckMarks(slices.Compact(known))
}
