package pgconf

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"tornpage/faults"
	"tornpage/internal/suggest"
)

// Setting is a setting of tornpage and the parameter that it came from.
type Setting struct {
	faults.KV
	From    Parameter
	derived bool
}

// Config is what a list of parameters means for tornpage.
type Config struct {
	Settings []Setting // each key once
	Ignored  []string  // names of the parameters that have no setting
	Notes    []string  // where the simulated server differs from the configured one in a way that changes results
	Unsafe   []string  // lines such as "fsync = off", which are not simulated and let a power cut corrupt the server

	SessionDefaults map[string]string // set by Enforce
	Assumptions     []Assumption      // set by Enforce

	last    map[string]Parameter // by name
	unknown []string             // names that have neither a setting nor a rule
}

// Translate maps parameters to the known keys. The last assignment of a setting wins.
// Values are converted to tornpage's units, but their ranges are not checked.
func Translate(parameters []Parameter, known []string, aliases faults.Aliases) (Config, error) {
	t := translator{known: known, aliases: aliases, Config: Config{last: map[string]Parameter{}}}
	parameters = slices.Clone(parameters)
	for i := range parameters {
		parameters[i].typed = parameters[i].Value
		parameters[i].Value = readValue(parameters[i])
		t.last[parameters[i].Name] = parameters[i]
	}
	for i, p := range parameters {
		if t.last[p.Name] == p {
			parameters[i].Value = t.limit(p)
			t.last[p.Name] = parameters[i]
		}
	}
	for _, p := range parameters {
		if t.last[p.Name] != p {
			continue
		}
		if err := t.translate(p); err != nil {
			return Config{}, fmt.Errorf("%s: %w", p.Where, err)
		}
	}
	err := errors.Join(t.deriveWALSizes(), t.deriveFeedback())
	return t.Config, err
}

type translator struct {
	Config
	known   []string
	aliases faults.Aliases
}

func (t *translator) translate(p Parameter) error {
	if p.OnlyDerives() {
		return nil // see deriveWALSizes and deriveFeedback
	}
	typed, used := t.resolveSpecialValue(p)
	if !used {
		t.Ignored = append(t.Ignored, p.Name)
		return nil
	}
	if _, isSetting := t.aliases.Key(typed.Key, t.known); !isSetting {
		return t.ignore(p)
	}
	kv, err := t.aliases.Normalize(typed, t.known)
	if err == nil {
		t.set(Setting{KV: kv, From: p})
	}
	return err
}

// deriveFeedback makes replicas report their oldest snapshot once per wal_receiver_status_interval, as a standby does.
func (t *translator) deriveFeedback() error {
	switch p, isGiven := t.last["hot_standby_feedback"]; {
	case p.Value == "on":
		t.derive("feedback.every", cmp.Or(t.value("standby.status-interval"), "10s"), p.Name)
		if t.last["primary_slot_name"].Value != "" { // a slot keeps the last report of a standby that is gone
			t.derive("feedback.expiry", "24h", p.Name)
		}
	case p.Value == "off":
		t.derive("feedback.every", "0s", p.Name)
	case isGiven:
		return p.refuse("it must be on or off")
	}
	return nil
}

func (t *translator) set(setting Setting) {
	t.Settings = slices.DeleteFunc(t.Settings, func(s Setting) bool { return s.Key == setting.Key })
	t.Settings = append(t.Settings, setting)
}

// ignore lists a parameter that has no setting. A name that begins like tornpage's
// own is a typing error.
func (t *translator) ignore(p Parameter) error {
	if group, _, dotted := strings.Cut(p.Name, "."); dotted &&
		slices.ContainsFunc(t.known, func(key string) bool { return strings.HasPrefix(key, group+".") }) {
		return suggest.Unknown("setting", p.Name, t.known)
	}
	t.Ignored = append(t.Ignored, p.Name)
	if rulesFor(p.Name) == nil {
		t.unknown = append(t.unknown, p.Name)
	}

	switch off := isOff(p.Value); {
	case off && p.Name == "fsync":
		t.note(p, "every commit waits for its WAL flush. The fault lost-sync shows what fsync = off can lose")
		t.Unsafe = append(t.Unsafe, "fsync = off")
	case !off && (p.Name == "ignore_checksum_failure" || p.Name == "ignore_invalid_pages"):
		t.note(p, "damage that is detected stops the read")
		t.Unsafe = append(t.Unsafe, p.Name+" = on")
	}
	return nil
}

func (t *translator) note(p Parameter, instead string) {
	t.Notes = append(t.Notes, fmt.Sprintf("%s: %s = %s is not supported; %s", p.Where, p.Name, p.Value, instead))
}

func isOff(value string) bool { return value == "off" || value == "0" }

// resolveSpecialValue rewrites the values with which PostgreSQL switches a feature off
// or refers to another parameter. used is false if the parameter has no effect.
func (t *translator) resolveSpecialValue(p Parameter) (kv faults.KV, used bool) {
	const never = "1h" // longer than a measured run
	kv = faults.KV{Key: p.Name, Value: p.Value}
	switch p.Name + "=" + strings.ToLower(p.Value) {
	case "wal_buffers=0", "wal_buffers=1", "wal_buffers=2", "wal_buffers=3":
		kv.Value = "4" // PostgreSQL's minimum
	case "autovacuum_vacuum_cost_delay=-1":
		if _, ok := t.last["vacuum_cost_delay"]; ok {
			return kv, false
		}
		kv.Value = "0"
	case "autovacuum_vacuum_cost_limit=-1", "autovacuum_vacuum_cost_limit=0":
		return kv, false
	case "autovacuum_vacuum_threshold=0", "autovacuum_vacuum_insert_threshold=0":
		kv.Value = "1"
	case "autovacuum_vacuum_insert_threshold=-1":
		kv.Value = "1000000000"
	case "max_slot_wal_keep_size=-1":
		kv.Value = "1TB"
	case "max_slot_wal_keep_size=0":
		kv.Value = "1kB"
	case "bgwriter_lru_maxpages=0":
		kv = faults.KV{Key: "bgwriter_delay", Value: never}
	}
	switch p.Name {
	case "synchronous_standby_names":
		kv = faults.KV{Key: "standby.sync", Value: "on"}
		if p.Value == "" {
			kv.Value = "off"
		}
	case "checkpoint_completion_target": // the setting is a whole percentage
		if target, err := strconv.ParseFloat(p.Value, 64); err == nil {
			kv.Value = strconv.FormatFloat(target, 'f', 2, 64)
		}
	case "autovacuum":
		return faults.KV{Key: "autovacuum_naptime", Value: "0s"}, isOff(p.Value)
	case "autovacuum_naptime":
		return kv, !isOff(t.last["autovacuum"].Value)
	case "wal_init_zero":
		// A server that has run for a while recycles its segments and fills none. A simulated
		// one starts with none to recycle, so "on" would make it fill all of them.
		return kv, isOff(p.Value)
	case "wal_recycle":
		return faults.KV{Key: "wal.kept", Value: "0"}, isOff(p.Value)
	case "bgwriter_delay":
		return kv, t.last["bgwriter_lru_maxpages"].Value != "0"
	case "vacuum_cost_delay": // autovacuum uses it only if its own parameter is -1
		return kv, t.last["autovacuum_vacuum_cost_delay"].Value == "-1"
	case "vacuum_cost_limit":
		own, ok := t.last["autovacuum_vacuum_cost_limit"]
		return kv, !ok || own.Value == "-1" || own.Value == "0"
	}
	return kv, true
}
