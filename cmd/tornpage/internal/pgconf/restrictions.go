package pgconf

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"tornpage/engine/sql"
	"tornpage/faults"
	"tornpage/internal/format"
)

// sessionParameters change the results of clients' statements. A real server gives them to its
// sessions, and refuses the values that SET does.
var sessionParameters = strings.Fields(`array_nulls backslash_quote bytea_output check_function_bodies client_encoding
	client_min_messages datestyle default_table_access_method default_tablespace default_transaction_isolation
	default_transaction_read_only exit_on_error extra_float_digits idle_in_transaction_session_timeout
	idle_session_timeout intervalstyle lock_timeout quote_all_identifiers row_security search_path
	session_replication_role standard_conforming_strings statement_timeout timezone timezone_abbreviations
	transaction_timeout transform_null_equals xmloption`)

// scope is where a parameter can change results.
type scope struct {
	studied, served bool
	needs           faults.KV // if set, only on designs that have this setting
}

var (
	inStudies      = scope{studied: true}
	whenServed     = scope{served: true}
	withStandby    = scope{studied: true, served: true, needs: faults.KV{Key: "standby.sync", Value: "on"}}
	withReplicas   = scope{studied: true, served: true, needs: faults.KV{Key: "feedback.every", Value: "0s"}}
	servedReplicas = scope{served: true, needs: withReplicas.needs}
)

// longTimeout matches no timeout, and those of a second or more, which are far longer than a workload's transactions.
const longTimeout = `0+ ?[a-z]*|[1-9]\d{3,} ?(ms)?|[1-9][\d.]* ?(s|min|h|d)`

// restrictions lists the parameters that change results, and of which only some values are supported.
var restrictions = []struct {
	name     string
	scope    scope
	accepted string // a regular expression for the value, as readValue returns it
	reason   string
}{
	{"default_transaction_isolation", inStudies, "read (un)?committed", "each workload chooses its own isolation level"},
	{"default_transaction_read_only", inStudies, "off", "a study's workload writes"},
	{"statement_timeout", inStudies, longTimeout, "a study cancels no statements"},
	{"lock_timeout", inStudies, longTimeout, "a study cancels no statements"},
	{"transaction_timeout", inStudies, longTimeout, "a study ends no sessions"},
	{"idle_in_transaction_session_timeout", inStudies, longTimeout, "a study ends no sessions"},
	{"idle_session_timeout", inStudies, longTimeout, "a study ends no sessions"},
	{"session_replication_role", inStudies, "origin|local", "triggers and foreign keys always apply"},
	{"restart_after_crash", scope{studied: true, served: true}, "on", "a server that exits is restarted"},
	{"ignore_checksum_failure", whenServed, "off", "damage that is detected stops the read"},
	{"ignore_invalid_pages", whenServed, "off", "damage that is detected stops recovery"},
	{"old_snapshot_threshold", whenServed, "-1", "snapshots never expire"},
	{"synchronous_standby_names", withStandby, `[^(]*|\s*(any|first)?\s*1\s*\(.*`, "the design has only one standby"},
	{"wal_level", withStandby, "replica|logical|archive|hot_standby", "the design has a standby"},
	{"max_wal_senders", withStandby, `[1-9]\d*`, "the design has a standby"},
	{"wal_keep_segments", withStandby, "0", "wal_keep_size has replaced it"},
	{"recovery_min_apply_delay", withReplicas, "0", "replicas apply WAL as soon as they can"},
	{"vacuum_defer_cleanup_age", withReplicas, "0", "only hot_standby_feedback delays cleanup"},
	{"hot_standby", servedReplicas, "on", "replicas always accept queries"},
	{"max_standby_streaming_delay", servedReplicas, "30000", "replay waits 30 s for a conflicting query"},
}

func isRestricted(name string) bool {
	for _, r := range restrictions {
		if r.name == name {
			return true
		}
	}
	return slices.Contains(sessionParameters, name)
}

// Enforce refuses the parameters that would change the results of a study, or of a real server if served
// is set, and cannot be honoured. For a real server it also fills SessionDefaults. applies reports
// whether the design has a setting, and is asked only before a refusal.
func (c *Config) Enforce(served bool, applies func(faults.KV) bool) error {
	for _, r := range restrictions {
		p, isGiven := c.last[r.name]
		isInScope := served && r.scope.served || !served && r.scope.studied
		if !isGiven || !isInScope || regexp.MustCompile(`(?i)^(`+r.accepted+`)$`).MatchString(p.Value) {
			continue
		}
		if r.scope.needs.Key == "" || applies(r.scope.needs) {
			return p.refuse(r.reason)
		}
	}

	c.SessionDefaults = map[string]string{}
	for _, name := range sessionParameters {
		p, isGiven := c.last[name]
		if !isGiven || !served {
			continue
		}
		if err := sql.CheckSetting(name, p.Value); err != nil {
			return p.refuse(cmp.Or(sql.AsError(err).Hint, sql.AsError(err).Message))
		}
		c.SessionDefaults[name] = p.Value
		c.Ignored = slices.DeleteFunc(c.Ignored, func(ignored string) bool { return ignored == name })
	}
	return nil
}

// MaxConnections returns that parameter, or 0 if it is not given. It refuses one below the number of sessions that are needed.
func (c *Config) MaxConnections(needed int) (int, error) {
	p, isGiven := c.last["max_connections"]
	if !isGiven {
		return 0, nil
	}

	limit, err := strconv.Atoi(p.Value)
	if err != nil || limit < needed {
		return 0, p.refuse("the clients need " + format.Plural(needed, "connection"))
	}
	c.Ignored = slices.DeleteFunc(c.Ignored, func(ignored string) bool { return ignored == p.Name })
	return limit, nil
}

func (p Parameter) refuse(reason string) error {
	advice := fmt.Sprintf("remove that line, or override it with --set %s=VALUE", p.Name)
	if strings.HasPrefix(p.Where, "--") {
		advice = "leave it out"
	}
	return fmt.Errorf("%s: cannot honour %s = '%s' (%s); %s", p.Where, p.Name, p.typed, reason, advice)
}
