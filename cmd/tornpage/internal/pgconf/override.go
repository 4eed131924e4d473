package pgconf

import (
	"slices"
	"strings"
	"unicode"

	"tornpage/faults"
)

// derivationKeys are the settings that deriveWALSizes and deriveFeedback read or write.
var derivationKeys = strings.Fields("wal.segment checkpoint.target pool.pages checkpoint.bytes wal.kept wal.buffer standby.status-interval")

// Override converts a setting of the command line into a parameter that follows the files'
// last line. ok is false for a setting that neither is a PostgreSQL parameter nor affects one.
func Override(flag string, kv faults.KV) (p Parameter, ok bool) {
	name := strings.NewReplacer("-", "_", ".", "_").Replace(strings.ToLower(strings.TrimSpace(kv.Key)))
	if dotted := strings.ToLower(strings.TrimSpace(kv.Key)); rulesByName()[dotted] != nil {
		name = dotted
	}
	p = Parameter{Name: name, Value: strings.Trim(kv.Value, ` '"`), Where: flag}
	if name == "search_path" { // double quotes are part of its value
		p.Value = strings.Trim(kv.Value, " '")
	}
	if valueReaders[name] != nil || rulesFor(name) != nil || p.OnlyDerives() {
		return p, true
	}
	p.Name, ok = faults.Aliases{}.Key(kv.Key, derivationKeys)
	return p, ok
}

// NeedsTranslation reports whether a setting of the command line has a meaning only as a line of a file,
// as max_wal_size and autovacuum_vacuum_cost_limit=-1 do.
func NeedsTranslation(kv faults.KV, known []string) bool {
	p, isParameter := Override("", kv)
	if !isParameter {
		return false
	}

	_, isSetting := faults.Aliases{}.Key(p.Name, known)
	p.Value = readValue(p)
	t := translator{Config: Config{last: map[string]Parameter{p.Name: p}}}
	_, isLimited := limits[p.Name]
	return !isSetting || strings.HasPrefix(p.Value, "-") || isLimited && (p.Value == "0" || t.limit(p) != p.Value)
}

// Respell returns a setting of the command line with the usual spelling of a PostgreSQL
// keyword, such as off for "f". Numbers stay as they were typed.
func Respell(kv faults.KV) faults.KV {
	p, _ := Override("", kv)
	if read := valueReaders[p.Name]; read != nil {
		if value, ok := read(p.Value); ok && unicode.IsLetter(rune(value[0])) {
			kv.Value = value
		}
	}
	return kv
}

// Derived returns the settings that were computed from several parameters.
func (c Config) Derived() []Setting {
	return slices.DeleteFunc(slices.Clone(c.Settings), func(s Setting) bool { return !s.derived })
}

// OnlyDerives reports whether a parameter has no setting of its own, but enters into derived ones.
func (p Parameter) OnlyDerives() bool {
	names := []string{"max_wal_size", "min_wal_size", "wal_keep_size", "primary_slot_name", "wal_receiver_create_temp_slot", "hot_standby_feedback"}
	return slices.Contains(names, p.Name) || p.Name == "wal_buffers" && p.Value == "-1"
}

// AffectsDerived reports whether a parameter can change a derived setting.
func (p Parameter) AffectsDerived() bool {
	_, ok := faults.Aliases{}.Key(p.Name, derivationKeys)
	return ok || p.OnlyDerives()
}
