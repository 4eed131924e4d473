// Package rigcase defines the cases and results that the rig (experiments/evidence/rig) and the
// experiment "rig" share. It imports only the standard library, because the rig is a
// module of its own.
//
// This package is not supported API and may change in any release.
package rigcase

import (
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// The values of the keys server, workload, disks and fs.
const (
	Postgres, MariaDB = "postgres", "mariadb"
	TPCB, Sysbench    = "tpcb", "sysbench"
	Shared, Separate  = "shared", "separate"
	Btrfs             = "btrfs"
)

// RowsPerScale is the number of accounts per unit of pgbench's scale.
const RowsPerScale = 100_000

// Case is one server, workload and set of emulated hardware.
type Case struct {
	Text string // as it was given

	Server, Workload       string
	Rows, Clients, Seconds int
	// SQLDir, unless it is NoSQL, holds init.sql and the pgbench script run.sql, which replace the workload.
	SQLDir        string
	WarmupSeconds int  // of load on the limited disks before the measurement
	Rate          int  // transactions per second of all clients; 0: no limit
	Crash         bool // the server crashes at the end, and its recovery is timed

	Disks              string // Shared, or Separate for WAL on a second disk of the same kind
	SyncMS, MBps       float64
	IOPS               int
	StandbyRoundTripMS float64 // to a synchronous standby on a disk of the same kind; 0: none

	FileSystem string  // "ext4" or Btrfs
	ReadMS     float64 // latency of a read, during which the disk serves other requests
	// Replay adds an asynchronous standby, and measures how fast it replays. Only its disk is limited.
	Replay  bool
	CacheMB int // MiB of page cache for that standby's tables

	Parameters map[string]string // of the server, with the rig's defaults

	values map[string]string // every key, with the defaults
}

// Defaults are the keys that describe the setup. Any other key is a server parameter.
const Defaults = "server=postgres workload=tpcb rows=1000000 clients=8 seconds=90 " +
	"disks=shared sync_ms=8 mbps=2.5 iops=250 standby_rtt_ms=0 sql=none warmup=0 rate=0 crash=off fs=ext4 read_ms=0 replay=off cache_mb=32"

// NoSQL is the value of the key sql in a case that runs a built-in workload.
const NoSQL = "none"

var defaultParameters = map[string]string{
	Postgres: "full_page_writes=on wal_compression=off shared_buffers=512MB wal_buffers=4MB " +
		"checkpoint_timeout=30s max_wal_size=8GB min_wal_size=640MB max_connections=150",
	MariaDB: "innodb_doublewrite=1 innodb_buffer_pool_size=32M innodb_log_file_size=32M innodb_flush_log_at_trx_commit=1",
}

var keyPattern = regexp.MustCompile(`^[a-z][a-z0-9_.]*$`)

// Parse reads a case: KEY=VALUE words, separated by spaces.
func Parse(text string) (Case, error) {
	c, err := parse(text)
	if err != nil {
		return Case{}, fmt.Errorf("case %q: %w", text, err)
	}
	return c, nil
}

func parse(text string) (Case, error) {
	given, err := splitWords(text)
	if err != nil {
		return Case{}, err
	}
	c := Case{Text: text}
	setup, _ := splitWords(Defaults)
	c.values = maps.Clone(setup)
	maps.Copy(c.values, given)
	if err := c.readSetup(); err != nil {
		return Case{}, err
	}
	c.Parameters, _ = splitWords(defaultParameters[c.Server])
	for key, value := range given {
		if _, isSetup := setup[key]; !isSetup {
			c.Parameters[key] = value
		}
	}
	maps.Copy(c.values, c.Parameters)
	if _, isGiven := given["cache_mb"]; isGiven && !c.Replay {
		return Case{}, errors.New("cache_mb needs replay=on")
	}
	return c, c.check()
}

func splitWords(text string) (map[string]string, error) {
	values := map[string]string{}
	for word := range strings.FieldsSeq(text) {
		key, value, _ := strings.Cut(word, "=")
		if key == "standby_rtt_ms" && value == "" {
			value = "0"
		}
		if !keyPattern.MatchString(key) || value == "" {
			return nil, fmt.Errorf("expected KEY=VALUE with a lower-case key, found %q", word)
		}
		if _, twice := values[key]; twice {
			return nil, fmt.Errorf("%s is given twice", key)
		}
		values[key] = value
	}
	return values, nil
}

func (c *Case) readSetup() error {
	var errs []error
	choice := func(key string, options ...string) string {
		if !slices.Contains(options, c.values[key]) {
			errs = append(errs, fmt.Errorf("%s is %q; use %s", key, c.values[key], strings.Join(options, " or ")))
		}
		return c.values[key]
	}
	number := func(key string, least, most float64) float64 {
		n, err := strconv.ParseFloat(c.values[key], 64)
		if err != nil || !(least <= n && n <= most) {
			errs = append(errs, fmt.Errorf("%s is %q; use a number from %g to %g", key, c.values[key], least, most))
		}
		return n
	}
	integer := func(key string, most int) int {
		n, err := strconv.Atoi(c.values[key])
		if err != nil || n < 1 || n > most {
			errs = append(errs, fmt.Errorf("%s is %q; use a whole number from 1 to %d", key, c.values[key], most))
		}
		return n
	}
	c.Server = choice("server", Postgres, MariaDB)
	c.Workload = choice("workload", TPCB, Sysbench)
	c.Disks = choice("disks", Shared, Separate)
	c.Rows = integer("rows", 10_000_000) // the emulated disk holds 4 GiB
	c.Clients = integer("clients", 1000)
	c.Seconds = integer("seconds", 86_400)
	c.SQLDir = c.values["sql"]
	c.WarmupSeconds = int(number("warmup", 0, 86_400))
	c.Rate = int(number("rate", 0, 1_000_000))
	c.Crash = choice("crash", "off", "on") == "on"
	c.Replay = choice("replay", "off", "on") == "on"
	c.CacheMB = integer("cache_mb", 4096)
	c.FileSystem = choice("fs", "ext4", Btrfs)
	c.ReadMS = number("read_ms", 0, 10_000)
	c.IOPS = integer("iops", 1_000_000)
	c.SyncMS = number("sync_ms", 0.001, 10_000)
	c.MBps = number("mbps", 0.001, 100_000)
	c.StandbyRoundTripMS = number("standby_rtt_ms", 0, 10_000)
	return errors.Join(errs...)
}

func (c *Case) check() error {
	switch {
	case c.Workload == TPCB && c.Rows%RowsPerScale != 0:
		return fmt.Errorf("rows is %d; workload tpcb needs a multiple of %d", c.Rows, RowsPerScale)
	case c.SQLDir != NoSQL && c.Workload != TPCB:
		return errors.New("sql replaces the workload; give only one of them")
	case c.Replay && (c.Server != Postgres || c.Workload != TPCB || c.Disks != Shared || c.HasStandby() || c.Crash || c.WarmupSeconds > 0):
		return errors.New("replay=on needs server=postgres, workload=tpcb and one disk, and no other standby, crash or warmup")
	case c.ReadMS > 0 && !c.Replay:
		return errors.New("read_ms needs replay=on")
	case c.Crash && (c.Server != Postgres || c.HasStandby()):
		return errors.New("crash=on needs server=postgres and no standby")
	case c.Server == MariaDB && (c.Workload != Sysbench || c.Disks != Shared || c.HasStandby() || c.WarmupSeconds > 0):
		return errors.New("server=mariadb needs workload=sysbench, one disk, no standby and no warmup")
	}
	return nil
}

// HasStandby reports whether commits wait for a standby.
func (c *Case) HasStandby() bool { return c.StandbyRoundTripMS > 0 }

// Value returns the value of a key, given or by default.
func (c *Case) Value(key string) string { return c.values[key] }

// DifferentKeys returns the keys whose values differ between two cases, sorted.
func (c *Case) DifferentKeys(other *Case) (keys []string) {
	all := maps.Clone(c.values)
	maps.Copy(all, other.values)
	for _, key := range slices.Sorted(maps.Keys(all)) {
		if c.values[key] != other.values[key] {
			keys = append(keys, key)
		}
	}
	return keys
}

// Result is one run of a case. A results file has one in JSON on each line.
type Result struct {
	Case       string  `json:"case"`
	Throughput float64 `json:"txn_per_s"`
	MeanMS     float64 `json:"mean_ms"`
	P99MS      float64 `json:"p99_ms"`
	*PostgresCounters
	Disks     []DiskCounters `json:"disks"`      // data, then WAL if separate, then the standby's
	IdleCores float64        `json:"idle_cores"` // of the whole machine, during the run

	RecoverySeconds float64 `json:"recovery_s,omitempty"` // with crash=on: from the start of redo until the server was ready
}

// MinIdleCores is how much CPU must stay idle during a run for the disks to be the only limit.
const MinIdleCores = 0.5

// PostgresCounters are from pg_stat_wal and pg_stat_bgwriter.
type PostgresCounters struct {
	WALBytesPerTxn  int64 `json:"wal_bytes_per_txn"`
	Checkpoints     int64 `json:"checkpoints"`
	CheckpointPages int64 `json:"checkpoint_pages"`

	ReplayRate float64 `json:"replayed_txn_per_s,omitempty"` // of the standby, with replay=on
	CachedMB   float64 `json:"cached_mb,omitempty"`          // MiB of its tables that mincore found in the page cache at the end
}

// DiskCounters count what reached an emulated disk, so they include the file system's journal.
type DiskCounters struct {
	Ops     int64 `json:"ops"` // reads and writes
	Reads   int64 `json:"reads"`
	Bytes   int64 `json:"bytes"`
	Flushes int64 `json:"flushes"`
}
