package pgconf

import (
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// valueReader reads the value of one parameter as PostgreSQL does, and returns it in a form
// that tornpage's settings accept. ok is false if PostgreSQL would reject the value.
type valueReader func(text string) (value string, ok bool)

// valueReaders has the parameters whose values matter to Translate. A value that PostgreSQL
// rejects is passed on as it was typed, because tornpage allows more: checkpoint_timeout = 200ms.
var valueReaders = map[string]valueReader{
	"autovacuum":              readBool,
	"data_sync_retry":         readBool,
	"fsync":                   readBool,
	"full_page_writes":        readBool,
	"ignore_checksum_failure": readBool,
	"ignore_invalid_pages":    readBool,
	"wal_init_zero":           readBool,
	"wal_recycle":             readBool,
	"wal_log_hints":           readBool,
	"zero_damaged_pages":      readBool,

	"hot_standby":                   readBool,
	"restart_after_crash":           readBool,
	"hot_standby_feedback":          readBool,
	"default_transaction_read_only": readBool,
	"wal_receiver_create_temp_slot": readBool,

	"recovery_prefetch":  enum("try"),
	"synchronous_commit": enum("local", "remote_write", "remote_apply"),
	"wal_compression":    enum("pglz", "lz4", "zstd"),

	"bgwriter_flush_after":   integer(memoryUnits, "8kB", 0),
	"checkpoint_flush_after": integer(memoryUnits, "8kB", 0),
	"max_slot_wal_keep_size": integer(memoryUnits, "MB", -1),
	"max_wal_size":           integer(memoryUnits, "MB", 2),
	"min_wal_size":           integer(memoryUnits, "MB", 2),
	"shared_buffers":         integer(memoryUnits, "8kB", 16),
	"wal_keep_size":          integer(memoryUnits, "MB", 0),
	"wal_buffers":            integer(memoryUnits, "8kB", -1),

	"autovacuum_naptime": integer(timeUnits, "s", 1),
	"bgwriter_delay":     integer(timeUnits, "ms", 10),
	"checkpoint_timeout": integer(timeUnits, "s", 30),
	"wal_writer_delay":   integer(timeUnits, "ms", 1),

	"max_standby_streaming_delay":  integer(timeUnits, "ms", -1),
	"recovery_min_apply_delay":     integer(timeUnits, "ms", 0),
	"wal_receiver_status_interval": integer(timeUnits, "s", 0),
	"wal_receiver_timeout":         integer(timeUnits, "ms", 0),
	"wal_sender_timeout":           integer(timeUnits, "ms", 0),
	"wal_retrieve_retry_interval":  integer(timeUnits, "ms", 1),

	"autovacuum_vacuum_cost_limit":       integer(nil, "", -1),
	"autovacuum_vacuum_insert_threshold": integer(nil, "", -1),
	"autovacuum_vacuum_threshold":        integer(nil, "", 0),
	"bgwriter_lru_maxpages":              integer(nil, "", 0),
	"commit_delay":                       integer(nil, "", 0),
	"commit_siblings":                    integer(nil, "", 0),
	"maintenance_io_concurrency":         integer(nil, "", 0),
	"vacuum_cost_limit":                  integer(nil, "", 1),

	"autovacuum_vacuum_cost_delay": fractional(timeUnits, "ms"),
	"checkpoint_completion_target": fractional(nil, ""),
	"vacuum_cost_delay":            fractional(timeUnits, "ms"),
}

// readValue returns a parameter's value as "postgres -C" prints it, or unchanged.
func readValue(p Parameter) string {
	if read := valueReaders[p.Name]; read != nil {
		if value, ok := read(p.Value); ok {
			return value
		}
	}
	return p.Value
}

// readBool accepts any unambiguous prefix of true, false, yes, no, on and off.
func readBool(text string) (string, bool) {
	text = strings.ToLower(text)
	abbreviates := func(word string) bool { return strings.HasPrefix(word, text) }
	on := slices.ContainsFunc([]string{"on", "true", "yes", "1"}, abbreviates)
	off := slices.ContainsFunc([]string{"off", "false", "no", "0"}, abbreviates)
	if on {
		return "on", !off
	}
	return "off", off
}

// enum accepts the given words and the booleans, which cannot be abbreviated here.
func enum(words ...string) valueReader {
	return func(text string) (string, bool) {
		text = strings.ToLower(text)
		switch text {
		case "on", "true", "yes", "1":
			return "on", true
		case "off", "false", "no", "0":
			return "off", true
		}
		return text, slices.Contains(words, text)
	}
}

type unit struct {
	name string
	size float64
}

// Units are case-sensitive, and listed from the largest.
var (
	memoryUnits = []unit{{"TB", 1 << 40}, {"GB", 1 << 30}, {"MB", 1 << 20}, {"kB", 1 << 10}, {"B", 1}}
	timeUnits   = []unit{{"d", 86400e6}, {"h", 3600e6}, {"min", 60e6}, {"s", 1e6}, {"ms", 1e3}, {"us", 1}}
	baseUnits   = map[string]float64{"B": 1, "kB": 1 << 10, "8kB": 8 << 10, "MB": 1 << 20, "s": 1e6, "ms": 1e3}
)

// The prefixes that C's strtol, with base 0, and strtod accept.
var (
	integerPrefix = regexp.MustCompile(`^[-+]?(0[xX][0-9a-fA-F]+|0[0-7]*|[1-9]\d*)`)
	realPrefix    = regexp.MustCompile(`^[-+]?(0[xX][0-9a-fA-F]+\.?[0-9a-fA-F]*([pP][-+]?\d+)?|(\d+\.?\d*|\.\d+)([eE][-+]?\d+)?)`)
)

// integer reads a whole number of the base unit. It may be hexadecimal or octal, and a fraction is rounded.
func integer(units []unit, base string, least float64) valueReader {
	return func(text string) (string, bool) {
		text = strings.TrimSpace(text)
		digits := integerPrefix.FindString(text)
		whole, err := strconv.ParseInt(digits, 0, 64)
		n, rest := float64(whole), text[len(digits):]
		ok := err == nil
		if !ok || strings.IndexAny(rest, ".eE") == 0 {
			n, rest, ok = cutReal(text)
		}
		n, known := convertUnit(n, rest, units, base)
		n = math.RoundToEven(n)
		return strconv.FormatInt(int64(n), 10), ok && known && n >= least && n <= math.MaxInt32
	}
}

// fractional reads a parameter of PostgreSQL's type real.
func fractional(units []unit, base string) valueReader {
	return func(text string) (string, bool) {
		n, rest, ok := cutReal(strings.TrimSpace(text))
		n, known := convertUnit(n, rest, units, base)
		n = math.Round(n*1e6) / 1e6
		if n == 0 {
			n = 0 // not negative zero
		}
		return strconv.FormatFloat(n, 'f', -1, 64), ok && known
	}
}

func cutReal(text string) (n float64, rest string, ok bool) {
	digits := realPrefix.FindString(text)
	rest = text[len(digits):]
	if strings.ContainsAny(digits, "xX") && !strings.ContainsAny(digits, "pP") {
		digits += "p0" // Go requires the exponent
	}
	n, err := strconv.ParseFloat(digits, 64)
	return n, rest, err == nil
}

// convertUnit converts n from the named unit to the base unit. Like PostgreSQL, it first
// rounds n to a multiple of the next smaller unit.
func convertUnit(n float64, name string, units []unit, base string) (converted float64, known bool) {
	name = strings.TrimSpace(name)
	i := slices.IndexFunc(units, func(u unit) bool { return u.name == name })
	if i < 0 {
		return n, name == ""
	}
	n *= units[i].size / baseUnits[base]
	if i+1 < len(units) {
		step := units[i+1].size / baseUnits[base]
		n = math.RoundToEven(n/step) * step
	}
	return n, true
}
