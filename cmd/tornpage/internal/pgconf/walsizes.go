package pgconf

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"tornpage/faults"
)

// deriveWALSizes adds the settings that PostgreSQL computes from several parameters.
// A setting that a file names itself is left alone.
func (t *translator) deriveWALSizes() error {
	segment := max(t.number("wal.segment", 16<<20), 1)
	maxWAL, err := t.megabytes("max_wal_size", 1<<30)
	if err != nil {
		return err
	}
	minWAL, err := t.megabytes("min_wal_size", 0)
	if err != nil {
		return err
	}
	// PostgreSQL's CalculateCheckpointSegments and XLOGChooseNumBuffers.
	segments := max(1, int64(float64(maxWAL/segment)/(1+t.completionTarget())))
	t.derive("checkpoint.bytes", fmt.Sprint(segments*segment>>10, "KiB"), "max_wal_size", "checkpoint_completion_target")
	t.derive("wal.kept", strconv.FormatInt(minWAL/segment, 10), "min_wal_size")
	if isOff(t.last["wal_recycle"].Value) {
		t.derive("wal.init-zero", "on", "wal_recycle")
	}
	pages := max(8, min(t.number("pool.pages", 16384)/32, segment/8192))
	t.derive("wal.buffer", fmt.Sprint(pages*8, "KiB"), "wal_buffers", "shared_buffers")
	return t.deriveHeldWAL()
}

// deriveHeldWAL sets how much WAL is kept for a standby: wal_keep_size, or what its replication slot may hold if
// that is more. No file lists a server's slots, so one is assumed if a parameter names it or limits it.
func (t *translator) deriveHeldWAL() error {
	kept, err := t.megabytes("wal_keep_size", 0)
	if t.last["primary_slot_name"].Value != "" || t.last["wal_receiver_create_temp_slot"].Value == "on" {
		t.derive("wal.held", "1TB", "primary_slot_name", "wal_receiver_create_temp_slot")
	}

	if kept > t.number("wal.held", kept) {
		t.Settings = slices.DeleteFunc(t.Settings, func(s Setting) bool { return s.From.Name == "max_slot_wal_keep_size" })
	}
	t.derive("wal.held", fmt.Sprint(min(max(kept>>10, 1), 1<<30), "KiB"), "wal_keep_size")
	return err
}

// completionTarget returns checkpoint_completion_target, before it is rounded to a percentage.
func (t *translator) completionTarget() float64 {
	for _, s := range t.Settings {
		exact, err := strconv.ParseFloat(s.From.Value, 64)
		if err == nil && s.From.Name == "checkpoint_completion_target" {
			return exact
		}
	}
	return float64(t.number("checkpoint.target", 90)) / 100
}

// derive sets key if one of the named parameters is present.
func (t *translator) derive(key, value string, names ...string) {
	i := slices.IndexFunc(names, func(name string) bool { _, ok := t.last[name]; return ok })
	if i < 0 || t.value(key) != "" {
		return
	}
	if size, err := faults.ParseBytes(value); err == nil && strings.HasSuffix(value, "KiB") && size%(1<<20) == 0 {
		value = fmt.Sprint(size>>20, "MiB")
	}
	t.set(Setting{KV: faults.KV{Key: key, Value: value}, From: t.last[names[i]], derived: true})
}

func (t *translator) value(key string) string {
	if i := slices.IndexFunc(t.Settings, func(s Setting) bool { return s.Key == key }); i >= 0 {
		return t.Settings[i].Value
	}
	return ""
}

// number returns a translated setting, or def if it is absent or invalid. An invalid
// value is reported when the setting is used.
func (t *translator) number(key string, def int64) int64 {
	n, err := faults.ParseBytes(t.value(key))
	if err != nil || n > 1<<40 {
		return def
	}
	return n
}

// megabytes returns, in bytes, a size parameter whose default unit is the megabyte.
func (t *translator) megabytes(name string, def int64) (int64, error) {
	p, ok := t.last[name]
	if !ok {
		return def, nil
	}
	text := strings.ReplaceAll(p.Value, " ", "")
	if strings.Trim(text, "0123456789.,_") == "" {
		text += "MB"
	}
	n, err := faults.ParseBytes(text)
	if err != nil || n > 1<<50 {
		return 0, fmt.Errorf("%s: %s: %w", p.Where, name, cmp.Or(err, fmt.Errorf("%s is too large", p.Value)))
	}
	return n, nil
}
