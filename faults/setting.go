package faults

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"tornpage/internal/format"
	"tornpage/internal/suggest"
)

// postgresAlias maps a PostgreSQL parameter to the setting with the same meaning.
type postgresAlias struct {
	name, key string
	convert   func(value string) (string, error) // nil if values are the same
}

var postgresAliases = []postgresAlias{
	{"full_page_writes", "fpw", nil},
	{"data_checksums", "checksums", nil},
	{"shared_buffers", "pool.pages", sizeToPages},
	{"wal_buffers", "wal.buffer", pagesToSize},
	{"wal_writer_delay", "wal.writer-delay", defaultUnit("ms")},
	{"commit_delay", "wal.commit-delay", defaultUnit("us")},
	{"commit_siblings", "wal.commit-siblings", nil},
	{"wal_init_zero", "wal.init-zero", nil},
	{"wal_segment_size", "wal.segment", nil},
	{"wal_compression", "wal.compression", boolToCompression},
	{"max_slot_wal_keep_size", "wal.held", defaultUnit("MiB")},
	{"wal_retrieve_retry_interval", "standby.retry", defaultUnit("ms")},
	{"wal_receiver_status_interval", "standby.status-interval", defaultUnit("s")},
	{"wal_receiver_timeout", "standby.receiver-timeout", defaultUnit("ms")},
	{"wal_sender_timeout", "standby.sender-timeout", defaultUnit("ms")},
	{"checkpoint_timeout", "checkpoint.time", defaultUnit("s")},
	{"checkpoint_completion_target", "checkpoint.target", fractionToPercent},
	{"checkpoint_flush_after", "checkpoint.flush-after", sizeToPages},
	{"bgwriter_flush_after", "writer.flush-after", sizeToPages},
	{"recovery_prefetch", "recovery.prefetch", tryToOn},
	{"maintenance_io_concurrency", "redo.prefetch", nil},
	{"wal_log_hints", "wal.log-hints", nil},
	{"zero_damaged_pages", "zero-damaged", nil},
	{"data_sync_retry", "sync-retry", nil},
	{"fillfactor", "fill", nil},
	{"autovacuum_naptime", "vacuum.nap", defaultUnit("s")},
	{"autovacuum_vacuum_threshold", "vacuum.threshold", nil},
	{"autovacuum_vacuum_insert_threshold", "vacuum.inserts", nil},
	{"autovacuum_vacuum_scale_factor", "vacuum.percent", scaleFactorToPercent},
	{"autovacuum_vacuum_insert_scale_factor", "vacuum.insert-percent", scaleFactorToPercent},
	{"vacuum_cost_page_miss", "vacuum.miss-cost", nil},
	{"autovacuum_vacuum_cost_delay", "vacuum.delay", defaultUnit("ms")},
	{"vacuum_cost_delay", "vacuum.delay", defaultUnit("ms")},
	{"autovacuum_vacuum_cost_limit", "vacuum.limit", nil},
	{"vacuum_cost_limit", "vacuum.limit", nil},
	{"bgwriter_delay", "writer.delay", defaultUnit("ms")},
	{"bgwriter_lru_maxpages", "writer.pages", nil},
}

// postgresRelatives are parameters whose closest setting means something else.
// Translating them silently would run a different experiment.
var postgresRelatives = []struct{ name, key, meaning string }{
	{"max_wal_size", "checkpoint.bytes", "the WAL between checkpoints: max_wal_size / (1 + checkpoint_completion_target)"},
	{"min_wal_size", "wal.kept", "the number of WAL segments kept for recycling"},
	{"wal_keep_size", "wal.held", "the most WAL kept for a lagging standby"},
	{"synchronous_standby_names", "standby.sync", "whether a commit also waits for the standby"},
	{"hot_standby_feedback", "feedback.every", "the feedback interval; 0s turns feedback off"},
	{"maintenance_work_mem", "vacuum.dead", "the number of dead tuples per vacuum pass"},
	{"max_connections", "clients", "the number of clients that run the workload"},
}

// PostgresNames returns the PostgreSQL parameters that NormalizeSetting accepts
// in place of key.
func PostgresNames(key string) (names []string) {
	for _, a := range postgresAliases {
		if a.key == key {
			names = append(names, a.name)
		}
	}
	return names
}

// NormalizeSetting translates a setting as a user typed it into one of the known
// keys. It ignores letter case and the difference between "_", "-" and "." in
// the key, and quotes and spaces in the value. It accepts PostgreSQL's parameter
// names with their units: shared_buffers='1MB' becomes pool.pages=128. The error
// for an unknown key suggests the closest one. Values checks the value later.
func NormalizeSetting(kv KV, known []string) (KV, error) { return Aliases{}.Normalize(kv, known) }

// Normalize is NormalizeSetting with these aliases.
func (more Aliases) Normalize(kv KV, known []string) (KV, error) {
	kv, err := more.translate(kv, known)
	hasUnit := strings.HasSuffix(strings.ToLower(kv.Value), "b")
	if err == nil && hasUnit && slices.Contains(pageCounts, kv.Key) {
		return postgresAlias{kv.Key, kv.Key, sizeToWholePages}.translate(kv.Value)
	}
	return kv, err
}

// pageCounts are the settings that count 8 KiB pages, and also take a size with a unit.
var pageCounts = []string{"pool.pages", "redo.pages", "disk.cache", "standby.pool.pages", "disk.standby.cache", "disk.storage.cache", "quorum.cache"}

// sizeToWholePages rounds up, because 0 pages can mean no limit.
func sizeToWholePages(value string) (string, error) {
	n, err := ParseBytes(value)
	return strconv.FormatInt((n-1+postgresPage)/postgresPage, 10), err
}

func (more Aliases) translate(kv KV, known []string) (KV, error) {
	aliases, relatives := slices.Clip(postgresAliases), slices.Clip(postgresRelatives)
	for _, a := range more {
		if a.Differs == "" {
			aliases = append(aliases, postgresAlias{a.Name, a.Key, a.Convert})
		} else {
			relatives = append(relatives, struct{ name, key, meaning string }{a.Name, a.Key, a.Differs})
		}
	}
	kv = KV{strings.TrimSpace(kv.Key), normalizeValue(kv.Value)}
	if slices.Contains(known, kv.Key) {
		return kv, nil
	}
	name, candidates := foldKey(kv.Key), slices.Clone(known)
	for _, a := range aliases {
		if !slices.Contains(known, a.key) {
			continue
		}
		if foldKey(a.name) == name {
			return a.translate(kv.Value)
		}
		candidates = append(candidates, a.name)
	}
	for _, key := range known {
		if foldKey(key) == name {
			return KV{key, kv.Value}, nil
		}
	}
	for _, r := range relatives {
		if foldKey(r.name) == name && slices.Contains(known, r.key) {
			return kv, fmt.Errorf("%s has no exact equivalent; did you mean %q? It sets %s", r.name, r.key, r.meaning)
		}
	}
	if name == "fsync" {
		return kv, errors.New(`fsync is no setting, because the engine always syncs. To see what fsync=off can lose, ` +
			`make a disk ignore syncs with the fault lost-sync, as in "at 0s disk db-m/wal lost-sync" for the design local, and then cut the power`)
	}
	return kv, suggest.Unknown("setting", kv.Key, candidates)
}

// Key returns the known key that Normalize would translate name into.
func (more Aliases) Key(name string, known []string) (key string, ok bool) {
	name = foldKey(strings.TrimSpace(name))
	for _, a := range more {
		if a.Differs == "" && foldKey(a.Name) == name && slices.Contains(known, a.Key) {
			return a.Key, true
		}
	}
	for _, a := range postgresAliases {
		if foldKey(a.name) == name && slices.Contains(known, a.key) {
			return a.key, true
		}
	}
	if i := slices.IndexFunc(known, func(key string) bool { return foldKey(key) == name }); i >= 0 {
		return known[i], true
	}
	return "", false
}

func (a postgresAlias) translate(value string) (kv KV, err error) {
	if a.convert != nil {
		if value, err = a.convert(value); err != nil {
			return kv, fmt.Errorf("%s: %w", a.name, err)
		}
	}
	return KV{a.key, value}, nil
}

var keySeparators = strings.NewReplacer(".", "_", "-", "_")

func foldKey(key string) string { return keySeparators.Replace(strings.ToLower(key)) }

const quoteMarks = "'\"`"

func normalizeValue(value string) string {
	value = strings.TrimRight(strings.TrimSpace(value), ",;")
	value = strings.TrimSpace(strings.Trim(value, quoteMarks))
	if words := strings.Fields(value); len(words) == 2 && isUnit(words[1]) {
		return words[0] + words[1]
	}
	if _, ok := parseBool(value); ok {
		return strings.ToLower(value)
	}
	return value
}

// postgresPage is the unit of shared_buffers and wal_buffers, in bytes.
const postgresPage = 8 << 10

func defaultUnit(unit string) func(string) (string, error) {
	return func(value string) (string, error) {
		if _, _, ok := decimal(value); ok {
			value += unit
		}
		return value, nil
	}
}

func sizeToPages(value string) (string, error) {
	if _, ok := wholeNumber(value); ok {
		return value, nil
	}
	n, err := ParseBytes(value)
	if err == nil && n%postgresPage != 0 {
		err = fmt.Errorf("%s is not a multiple of the 8kB page size", value)
	}
	return strconv.FormatInt(n/postgresPage, 10), err
}

func pagesToSize(value string) (string, error) {
	if n, ok := wholeNumber(value); ok && n < 1<<50 {
		return format.Bytes(int64(n) * postgresPage), nil
	}
	return value, nil
}

func fractionToPercent(value string) (string, error) {
	num, den, ok := decimal(value)
	if !ok || num > den || num*100%den != 0 {
		return "", fmt.Errorf("expected a fraction from 0 to 1 with at most two decimals, found %s", quote(value))
	}
	return strconv.FormatUint(num*100/den, 10), nil
}

// scaleFactorToPercent rounds to a thousandth of a percent.
func scaleFactorToPercent(value string) (string, error) {
	factor, err := strconv.ParseFloat(value, 64)
	if isInRange := factor >= 0 && factor <= 100; err != nil || !isInRange {
		return "", fmt.Errorf("expected a number from 0 to 100, found %s", quote(value))
	}
	return FormatThousandths(int64(math.Round(factor * 100_000))), nil
}

func boolToCompression(value string) (string, error) {
	if on, _ := parseBool(value); on {
		return "pglz", nil
	}
	return value, nil
}

// tryToOn reads "try" as on Linux, which supports prefetching.
func tryToOn(value string) (string, error) {
	if strings.EqualFold(value, "try") {
		return "on", nil
	}
	return value, nil
}
