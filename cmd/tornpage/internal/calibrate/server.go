package calibrate

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
)

// The supported major versions. pg_stat_wal came with the oldest.
const oldestVersion, newestVersion = 14, 18

// queryTimeout limits each statement on the server. The client waits twice as long.
const queryTimeout = 10 * time.Second

// refusal is a reason why a server cannot be calibrated, with what to do about it.
type refusal struct{ reason, advice string }

func (r *refusal) Error() string { return r.reason }

// server is a connection to the watched server, which is reopened after an error.
type server struct {
	config  *pgx.ConnConfig
	conn    *pgx.Conn // nil or closed while disconnected
	version int       // major

	ownTransactions, ownStatements float64 // which the server's statistics include
}

// newServer parses a connection string. PG* variables and .pgpass supply what it leaves out.
func newServer(address string) (*server, error) {
	config, err := pgx.ParseConfig(address)
	if err != nil {
		// The error would repeat the string, and cannot hide a password in one that is malformed.
		return nil, &refusal{"the connection string cannot be parsed, or names a file that cannot be read",
			"use postgres://USER@HOST/DATABASE, and put the password in ~/.pgpass"}
	}
	config.DefaultQueryExecMode = pgx.QueryExecModeExec
	config.RuntimeParams["application_name"] = "tornpage calibrate"
	config.RuntimeParams["default_transaction_read_only"] = "on"
	config.RuntimeParams["statement_timeout"] = fmt.Sprint(queryTimeout.Milliseconds())
	return &server{config: config}, nil
}

// query runs one statement that returns one row.
func (s *server) query(ctx context.Context, sql string, into func(pgx.Row) error) (err error) {
	ctx, cancel := context.WithTimeout(ctx, 2*queryTimeout)
	defer cancel()
	s.ownTransactions++
	s.ownStatements++
	if s.conn == nil || s.conn.IsClosed() {
		if s.conn, err = pgx.ConnectConfig(ctx, s.config); err != nil {
			return err
		}
	}
	return into(s.conn.QueryRow(ctx, sql))
}

func (s *server) close() {
	if s.conn != nil {
		_ = s.conn.Close(context.Background())
	}
}

// check connects, and refuses a server whose statistics would be missing or misleading.
func (s *server) check(ctx context.Context) error {
	var standby, monitor, counts bool
	err := s.query(ctx, `select current_setting('server_version_num')::int / 10000, pg_is_in_recovery(),
		pg_has_role('pg_read_all_stats', 'usage') and pg_has_role('pg_read_all_settings', 'usage'),
		current_setting('track_counts')::bool`,
		func(r pgx.Row) error { return r.Scan(&s.version, &standby, &monitor, &counts) })
	rejected, isRejected := errors.AsType[*pgconn.PgError](err)
	switch {
	case isRejected && rejected.Code == "28P01":
		return &refusal{rejected.Message, "put the right password in ~/.pgpass or PGPASSWORD"}
	case isRejected:
		return &refusal{rejected.Message, "check that psql can connect with the same string"}
	case err != nil:
		return &refusal{err.Error(), "check that psql can connect with the same string"}
	case s.version < oldestVersion || s.version > newestVersion:
		return &refusal{fmt.Sprintf("the server is PostgreSQL %d; versions %d to %d are supported",
			s.version, oldestVersion, newestVersion),
			"give its postgresql.conf to tornpage study --config instead"}
	case standby:
		return &refusal{"the server is a standby, which writes no WAL of its own", "connect to the primary"}
	case !monitor:
		return &refusal{fmt.Sprintf("the role %q cannot see other sessions or all settings", s.config.User),
			"as a superuser, run: GRANT pg_monitor TO " + pgx.Identifier{s.config.User}.Sanitize()}
	case !counts:
		return &refusal{"track_counts is off, so the server counts no transactions", "turn track_counts on"}
	}
	return nil
}

// parameters are the settings that a study uses, in the order of the output.
var parameters = []string{
	"full_page_writes", "wal_compression", "data_checksums", "synchronous_commit", "shared_buffers",
	"wal_buffers", "wal_writer_delay", "wal_segment_size", "max_wal_size", "min_wal_size",
	"checkpoint_timeout", "checkpoint_completion_target", "checkpoint_flush_after",
	"bgwriter_delay", "bgwriter_lru_maxpages", "bgwriter_flush_after", "autovacuum", "autovacuum_naptime",
}

// description is what is read from the server only before and after it is watched.
type description struct {
	settings  map[string]string
	dataBytes float64 // of all databases; 0 if reading their sizes timed out
	calls     float64 // statements in pg_stat_statements, without calibrate's own; 0 if it is not installed
	pid       int     // of this connection's backend
}

func (s *server) describe(ctx context.Context) (d description, err error) {
	// Only sizes, switches and the data directory are selected: other settings, such as
	// primary_conninfo and archive_command, may hold passwords.
	err = s.query(ctx, `select json_object_agg(name, current_setting(name)), pg_backend_pid() from pg_settings
		where vartype <> 'string' or name = 'data_directory'`,
		func(r pgx.Row) error { return r.Scan(&d.settings, &d.pid) })
	if err != nil {
		return d, err
	}
	// This visits every file, so it may time out. The size is then reported as missing.
	_ = s.query(ctx, `select sum(pg_database_size(oid))::float8 from pg_database where not datistemplate`,
		func(r pgx.Row) error { return r.Scan(&d.dataBytes) })
	var schema string // regnamespace quotes it
	_ = s.query(ctx, `select extnamespace::regnamespace::text from pg_extension where extname = 'pg_stat_statements'`,
		func(r pgx.Row) error { return r.Scan(&schema) })
	if schema != "" {
		// The argument false leaves out the query texts.
		err := s.query(ctx, `select sum(calls)::float8 from `+schema+`.pg_stat_statements(false) where toplevel`,
			func(r pgx.Row) error { return r.Scan(&d.calls) })
		if err == nil {
			d.calls -= s.ownStatements
		}
	}
	return d, nil
}

// counter is one of the server's cumulative statistics.
type counter int

const (
	seconds counter = iota // of the server's clock
	transactions
	writingTransactions // XIDs, which subtransactions take too
	rowsInserted
	rowsUpdated
	rowsDeleted
	walRecords
	walImages
	walBytes
	walFlushes
	walFlushSeconds
	checkpointPages
	counterCount
)

// counters holds totals, or their growth in an interval.
type counters [counterCount]float64

// gauge counts the client sessions in some state.
type gauge int

const (
	working       gauge = iota // in a transaction, or in one during the last second
	inTransaction              // or in a statement
	running                    // on a CPU, or waiting for one
	committing                 // waiting for the WAL
	locked                     // waiting for a row or a table
	reading                    // waiting for a data file or a standby
	served                     // active, and not waiting for the client or sleeping
	remote                     // working, and connected from another machine
	flushing                   // 1 if any session is committing
	gaugeCount
)

type gauges [gaugeCount]float64

// sessionsQuery selects an array in the order of the gauges.
const sessionsQuery = `select array[count(*), count(*) filter (where state <> 'idle'),
		count(*) filter (where state = 'active' and wait_event is null), count(*) filter (where wait_event ilike 'wal%'),
		count(*) filter (where wait_event_type = 'Lock'),
		count(*) filter (where wait_event in ('DataFileRead', 'AioIoCompletion', 'SyncRep')),
		count(*) filter (where state = 'active' and coalesce(wait_event_type, '') not in ('Client', 'Timeout')),
		count(*) filter (where not (client_addr <<= '127.0.0.0/8' or client_addr = '::1')),
		least(count(*) filter (where wait_event ilike 'wal%'), 1)]::float8[]
	from pg_stat_activity where backend_type = 'client backend' and pid <> pg_backend_pid()
		and (state <> 'idle' or state_change > clock_timestamp() - interval '1s')`

// sample is the server's statistics at one moment.
type sample struct {
	totals   counters
	sessions gauges
	// epoch changes when the server starts and when statistics are reset.
	epoch           string
	ownTransactions float64
	flushedLSN      float64
	redoLSN         float64 // of the last completed checkpoint
	redoTime        float64 // when that checkpoint began, in seconds
	checkpointing   bool
}

// sampleQuery returns the statement for a major version. Its array follows the order of the counters.
func sampleQuery(version int) string {
	flushes := `select wal_sync as count, wal_sync_time as ms, stats_reset from pg_stat_wal`
	if version >= 18 {
		flushes = `select sum(fsyncs) as count, sum(fsync_time) as ms, max(stats_reset) as stats_reset
			from pg_stat_io where object = 'wal' and context = 'normal'`
	}
	checkpoints := `select buffers_checkpoint as pages, stats_reset from pg_stat_bgwriter`
	if version >= 17 {
		checkpoints = `select buffers_written as pages, stats_reset from pg_stat_checkpointer`
	}
	return `select array[extract(epoch from clock_timestamp()), d.transactions, pg_snapshot_xmax(pg_current_snapshot())::text::float8,
			d.inserted, d.updated, d.deleted, w.wal_records, w.wal_fpi, w.wal_bytes, f.count, f.ms / 1000, c.pages]::float8[],
		concat_ws(' ', pg_postmaster_start_time(), d.stats_reset, w.stats_reset, f.stats_reset, c.stats_reset),
		(` + sessionsQuery + `),
		exists (select from pg_stat_activity where backend_type = 'checkpointer' and wait_event is distinct from 'CheckpointerMain'),
		(pg_current_wal_flush_lsn() - '0/0')::float8,
		(p.redo_lsn - '0/0')::float8, extract(epoch from p.checkpoint_time)::float8
	from pg_stat_wal w, pg_control_checkpoint() p, (` + flushes + `) f, (` + checkpoints + `) c,
		(select sum(xact_commit + xact_rollback) as transactions, sum(tup_inserted) as inserted, sum(tup_updated) as updated,
			sum(tup_deleted) as deleted, max(stats_reset) as stats_reset from pg_stat_database) d`
}

// A sample averages several counts of the sessions, because each is only a glimpse.
const sessionCounts, sessionPause = 5, 30 * time.Millisecond

func (s *server) sample(ctx context.Context) (sample, error) {
	var result sample
	var totals, sessions []float64
	err := s.query(ctx, sampleQuery(s.version), func(r pgx.Row) error {
		return r.Scan(&totals, &result.epoch, &sessions, &result.checkpointing, &result.flushedLSN, &result.redoLSN, &result.redoTime)
	})
	copy(result.totals[:], totals)
	for i := range sessionCounts {
		if err == nil && i > 0 {
			time.Sleep(sessionPause)
			err = s.query(ctx, sessionsQuery, func(r pgx.Row) error { return r.Scan(&sessions) })
		}
		for g, count := range sessions {
			result.sessions[g] += count / sessionCounts
		}
	}
	result.ownTransactions = s.ownTransactions
	return result, err
}
