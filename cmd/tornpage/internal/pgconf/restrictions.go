package pgconf

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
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

// Use is what a configuration is for.
type Use struct {
	Served bool // a real server, and not a study
	Fitted bool // a study of the workload that calibrate measured on the configured server
	// Has reports whether the design or the workload has a setting. It is asked only before a refusal.
	Has func(faults.KV) bool
}

// isIn reports whether a scope of parameters.txt covers the use.
func (u Use) isIn(scope string) bool {
	switch scope {
	case "study":
		return !u.Served
	case "serve":
		return u.Served
	case "workload": // a fitted workload already has the WAL and the costs that the parameter causes
		return !u.Served && !u.Fitted
	case "script":
		return !u.Served && u.Has(faults.KV{Key: "sql.script", Value: "builtin"})
	case "standby":
		return u.Has(faults.KV{Key: "standby.sync", Value: "on"})
	case "replicas":
		return u.Has(faults.KV{Key: "feedback.every", Value: "0s"})
	case "served-replicas":
		return u.Served && u.isIn("replicas")
	}
	return true
}

// Matters reports whether tornpage knows a parameter, and whether its value can change or refuse some study.
func Matters(name, value string, known []string) (matters, isKnown bool) {
	c, err := Translate([]Parameter{{Name: name, Value: value}}, known, nil)
	if err != nil || len(c.unknown) > 0 {
		return true, false
	}

	err = c.Enforce(Use{Has: func(faults.KV) bool { return true }})
	return err != nil || len(c.Settings)+len(c.Unsafe)+len(c.Assumptions) > 0, true
}

// check refuses a parameter that parameters.txt does not accept, and records what a study must assume for it.
func (c *Config) check(p Parameter, use Use) error {
	if slices.Contains(c.unknown, p.Name) {
		return p.refuse("tornpage does not know this parameter, so it may change the results")
	}

	for _, r := range rulesFor(p.Name) {
		if !r.accepts(p.Value) && slices.ContainsFunc(r.scopes, use.isIn) {
			return p.refuse(r.reason)
		}
		if a, isNeeded := r.assume(p); isNeeded && !use.Served {
			c.Assumptions = append(c.Assumptions, a)
			c.Ignored = slices.DeleteFunc(c.Ignored, func(ignored string) bool { return ignored == p.Name })
		}
	}
	return nil
}

// Enforce refuses all parameters that could change the results and cannot be honoured.
// It fills Assumptions for a study, and SessionDefaults for a real server.
func (c *Config) Enforce(use Use) error {
	var refusals []error
	for _, name := range slices.Sorted(maps.Keys(c.last)) {
		refusals = append(refusals, c.check(c.last[name], use))
	}
	if err := errors.Join(refusals...); err != nil {
		return err
	}

	c.SessionDefaults = map[string]string{}
	for _, name := range sessionParameters {
		p, isGiven := c.last[name]
		if !isGiven || !use.Served {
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
	if rulesFor(p.Name) == nil {
		advice = "correct or remove that line"
	}
	if strings.HasPrefix(p.Where, "--") {
		advice = "leave it out"
	}
	return fmt.Errorf("%s: cannot honour %s = '%s' (%s); %s", p.Where, p.Name, p.typed, reason, advice)
}
