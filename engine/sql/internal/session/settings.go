package session

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"tornpage/engine/sql/internal/catalog"
	"tornpage/engine/sql/internal/pgerr"
	"tornpage/engine/sql/internal/types"
	"tornpage/engine/sql/internal/zone"
)

// settings holds the values that were set, by lower-case name. It is copied on write.
type settings map[string]string

func (m settings) with(name, value string) settings {
	m = maps.Clone(m)
	if m[name] = value; name == sessionUser {
		delete(m, "role")
	}
	return m
}

const (
	sessionUser = "session_authorization"
	isolation   = "transaction_isolation"
	readOnly    = "transaction_read_only"

	synchronousCommit = "synchronous_commit"
	timeZone          = "timezone"
)

// commitLevel returns what the storage makes synchronous commits wait for.
func (e *Engine) commitLevel() string { return cmp.Or(e.cfg.CommitLevel, "on") }

// checkCommitLevel refuses a level of synchronous_commit that would not be in force.
// The storage decides for all synchronous commits what they wait for.
func (e *Engine) checkCommitLevel(level string) error {
	if level == "off" || level == e.commitLevel() {
		return nil
	}
	return pgerr.Unsupported("synchronous_commit = %s", level).
		WithHint("A session can choose only off or this server's level, which is " + e.commitLevel() + ".")
}

// parameter defines a setting.
type parameter struct {
	name, initial string
	// accepted lists the supported values in lower case, separated by "|". "*" accepts
	// any, and "" none. Values that would change behavior in ways not built are left out.
	accepted string
	// spell, if set, converts a value to the spelling in accepted, which SHOW prints.
	spell    func(value string) (spelled string, valid bool)
	synonyms bool // all accepted values mean the initial one
	list     bool // SET takes several values
	reported bool
}

const isolationLevels = "read committed|read uncommitted|repeatable read|serializable"

// parameters has all the settings. Every accepted value is honoured, unless the SQL
// reference lists the setting under "Settings without effect" with the reason.
var parameters = [...]parameter{
	{name: "application_name", accepted: "*", spell: spellName, reported: true},
	{name: "array_nulls", initial: "on", accepted: "on", spell: spellBool},
	{name: "backslash_quote", initial: "safe_encoding", accepted: "safe_encoding|on"},
	{name: "bytea_output", initial: "hex", accepted: "hex"},
	{name: "check_function_bodies", initial: "on", accepted: "on|off", spell: spellBool},
	{name: "client_encoding", initial: "UTF8", accepted: "utf8|unicode|sqlascii", spell: spellEncoding, synonyms: true, reported: true},
	{name: "client_min_messages", initial: "notice", accepted: "debug5|debug4|debug3|debug2|debug1|log|info|notice|warning|error", spell: spellMessageLevel},
	{name: "DateStyle", initial: "ISO, MDY", accepted: "iso|mdy|iso,mdy|mdy,iso|iso,us", spell: spellList, synonyms: true, list: true, reported: true},
	{name: "default_table_access_method", initial: "heap", accepted: "heap"},
	{name: "default_tablespace", accepted: "|pg_default"},
	{name: "default_toast_compression", initial: "pglz", accepted: "pglz|lz4"},
	{name: "default_" + isolation, initial: "read committed", accepted: isolationLevels},
	{name: "default_" + readOnly, initial: "off", accepted: "on|off", spell: spellBool, reported: true},
	{name: "default_with_oids", initial: "off", accepted: "off", spell: spellBool},
	{name: "escape_string_warning", initial: "on", accepted: "on|off", spell: spellBool},
	{name: "exit_on_error", initial: "off", accepted: "off", spell: spellBool},
	{name: "extra_float_digits", initial: "1", accepted: "1|2|3"},
	{name: "idle_in_transaction_session_timeout", initial: "0", accepted: "0", spell: spellTimeout},
	{name: "idle_session_timeout", initial: "0", accepted: "0", spell: spellTimeout},
	{name: "in_hot_standby", initial: "off", reported: true},
	{name: "integer_datetimes", initial: "on", reported: true},
	{name: "IntervalStyle", initial: "postgres", accepted: "postgres|postgres_verbose|sql_standard|iso_8601", reported: true},
	{name: "is_superuser", initial: "off", reported: true},
	{name: "jit", initial: "off", accepted: "off", spell: spellBool},
	{name: "lock_timeout", initial: "0", accepted: "0", spell: spellTimeout},
	{name: "max_identifier_length", initial: "63"},
	{name: "quote_all_identifiers", initial: "off", accepted: "off", spell: spellBool},
	{name: "role", initial: "none", accepted: "*"},
	{name: "row_security", initial: "on", accepted: "on|off", spell: spellBool},
	{name: "search_path", initial: catalog.DefaultSearchPath, accepted: "*", list: true},
	{name: "server_encoding", initial: "UTF8", reported: true},
	{name: "server_version", initial: "15.0 (tornpage)", reported: true},
	{name: "server_version_num", initial: "150000"},
	{name: sessionUser, accepted: "*", reported: true},
	{name: "session_replication_role", initial: "origin", accepted: "origin|local"},
	{name: "standard_conforming_strings", initial: "on", accepted: "on", spell: spellBool, reported: true},
	{name: "statement_timeout", initial: "0", accepted: "*", spell: spellTimeout},
	{name: synchronousCommit, initial: "on", accepted: "on|off|local|remote_write|remote_apply", spell: spellCommitLevel},
	{name: "TimeZone", initial: zone.UTC, accepted: "*", spell: spellZone, reported: true},
	{name: "timezone_abbreviations", initial: "Default", accepted: "default", synonyms: true},
	{name: isolation, initial: "read committed", accepted: isolationLevels},
	{name: readOnly, initial: "off", accepted: "on|off", spell: spellBool},
	{name: "transaction_timeout", initial: "0", accepted: "0", spell: spellTimeout},
	{name: "transform_null_equals", initial: "off", accepted: "off", spell: spellBool},
	{name: "xmloption", initial: "content", accepted: "content|document"},
}

func findParameter(name string) (parameter, error) {
	for i := range len(parameters) {
		if len(name) == len(parameters[i].name) && strings.EqualFold(name, parameters[i].name) {
			return parameters[i], nil
		}
	}
	return parameter{name: name}, pgerr.Unsupported("the configuration parameter %q", name)
}

// CheckSetting returns the error that SET would for a parameter's value.
func CheckSetting(name, value string) error {
	p, err := findParameter(name)
	if err == nil {
		_, err = p.normalize(value)
	}
	return err
}

func displayName(name string) string {
	p, _ := findParameter(name)
	return p.name
}

func (p parameter) valueIn(m settings) string {
	if value, ok := m[strings.ToLower(p.name)]; ok {
		return value
	}
	return p.initial
}

func (p parameter) normalize(value string) (string, error) {
	if p.accepted == "" {
		return "", pgerr.New(pgerr.ReadOnlySetting, "parameter %q cannot be changed", p.name)
	}
	spelled, valid := value, true
	if p.spell != nil {
		spelled, valid = p.spell(value)
	}
	switch lower := strings.ToLower(spelled); {
	case !valid:
		return "", pgerr.New(pgerr.InvalidParameter, "invalid value for parameter %q: %q", p.name, value)
	case p.accepted == "*":
		return spelled, types.CheckEncoding([]byte(spelled))
	case !slices.Contains(strings.Split(p.accepted, "|"), lower):
		return "", pgerr.Unsupported("%s = %s", p.name, value).WithHint("Supported: " + p.accepted)
	case p.synonyms:
		return p.initial, nil
	default:
		return lower, nil
	}
}

func (s *Session) useSettings(m settings) {
	s.current, s.reportDue = m, true
	if s.timeout = 0; m["statement_timeout"] != "" {
		s.timeout, _ = parseTimeout(m["statement_timeout"])
	}
	if name := cmp.Or(m[timeZone], zone.UTC); name != s.ctx.Zone.Name() {
		s.ctx.Zone, _ = zone.Load(name) // spellZone has checked it
	}
	s.ctx.Names.SearchPath = s.Setting("search_path")
	if s.ctx.Names.User = s.Setting("role"); s.ctx.Names.User == "none" {
		s.ctx.Names.User = m[sessionUser]
	}
}

// Zone returns the time zone in which the session's values are read and written as text.
func (s *Session) Zone() *zone.Zone { return s.ctx.Zone }

// Setting returns what SHOW would, or "" for an unknown name.
func (s *Session) Setting(name string) string {
	value, _ := s.show(name)
	return value
}

func (s *Session) show(name string) (string, error) {
	p, err := findParameter(name)
	switch {
	case p.name == readOnly && s.engine.replica:
		return "on", nil
	case (p.name == isolation || p.name == readOnly) && !s.tx.active:
		return s.show("default_" + p.name)
	case p.name == isolation:
		return s.tx.isolation, nil
	case p.name == readOnly:
		return onOff(s.tx.readOnly), nil
	case p.name == "is_superuser":
		return onOff(s.ctx.Names.IsSuperuser()), nil
	}
	return p.valueIn(s.current), err
}

// ReportSettings calls report for each ParameterStatus value that changed since the last call.
func (s *Session) ReportSettings(report func(name, value string)) {
	for i := 0; i < len(parameters) && s.reportDue; i++ {
		name := parameters[i].name
		if last, ok := s.reported[name]; parameters[i].reported && (!ok || last != s.Setting(name)) {
			s.reported[name] = s.Setting(name)
			report(name, s.reported[name])
		}
	}
	s.reportDue = false
}
