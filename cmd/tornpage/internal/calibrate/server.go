package calibrate

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgtype"
)

// The known major versions. pg_stat_wal came with the oldest. A newer one is read like the newest.
const oldestVersion, newestVersion = 14, 18

// queryTimeout limits each statement on the server. The client waits twice as long.
const queryTimeout = 10 * time.Second

// refusal is a reason why a server cannot be calibrated, with what to do about it.
type refusal struct{ reason, advice string }

func (r *refusal) Error() string { return r.reason }

// server is a connection to the watched server, which is reopened after an error.
type server struct {
	config  *pgconn.Config
	conn    *pgconn.PgConn // nil or closed while disconnected
	types   *pgtype.Map
	version int // major

	// What calibrate has run, which the server's statistics include.
	ownTransactions, ownSelects, ownUtilities float64
}

// newServer parses a connection string, and does not connect yet.
func newServer(address string) (*server, error) {
	config, err := parseConnection(address)
	return &server{config: config, types: pgtype.NewMap()}, err
}

// safeguards begins every transaction. Its settings end with the transaction: a pooler
// rejects them as startup parameters, and would hand session settings to its next client.
var safeguards = fmt.Sprintf("set transaction isolation level read committed, read only; set local statement_timeout = %d; ",
	queryTimeout.Milliseconds())

// query runs a SELECT in a transaction of its own, and scans its only row.
func (s *server) query(ctx context.Context, sql string, into ...any) (err error) {
	ctx, cancel := context.WithTimeout(ctx, 2*queryTimeout)
	defer cancel()
	if s.conn == nil || s.conn.IsClosed() {
		if s.conn, err = pgconn.ConnectConfig(ctx, s.config); err != nil {
			return err
		}
	}

	s.ownTransactions++
	return s.exec(ctx, safeguards+sql, into...)
}

// exec sends statements in one message, and scans the row of the last one if into is given.
// The simple protocol needs no prepared statement, and keeps no snapshot after a statement.
func (s *server) exec(ctx context.Context, sql string, into ...any) error {
	results, err := s.conn.Exec(ctx, sql).ReadAll()
	for _, result := range results {
		if result.CommandTag.Select() {
			s.ownSelects++
		} else {
			s.ownUtilities++
		}
	}
	if err != nil || len(into) == 0 {
		return err
	}

	if len(results) == 0 || len(results[len(results)-1].Rows) == 0 {
		return pgx.ErrNoRows
	}
	last := results[len(results)-1]
	return pgx.ScanRow(s.types, last.FieldDescriptions, last.Rows[0], into...)
}

func (s *server) close() {
	if s.conn != nil {
		_ = s.conn.Close(context.Background())
	}
}

// isPermanent reports whether repeating a statement cannot help: the server lacks a feature
// or an object, or has refused the login or a privilege.
func isPermanent(err error) bool {
	rejected, ok := errors.AsType[*pgconn.PgError](err)
	return ok && slices.ContainsFunc([]string{"0A", "28", "3D", "42"}, func(class string) bool {
		return strings.HasPrefix(rejected.Code, class)
	})
}

const useSettingsOnly = "give its postgresql.conf to tornpage study --config instead"

// check connects, and refuses a server whose statistics would be missing or misleading.
func (s *server) check(ctx context.Context) error {
	var aurora, standby, monitor, counts bool
	err := s.query(ctx, `select current_setting('server_version_num')::int / 10000,
		exists (select from pg_proc where proname = 'aurora_version'), pg_is_in_recovery(),
		pg_has_role('pg_read_all_stats', 'usage') and pg_has_role('pg_read_all_settings', 'usage'),
		current_setting('track_counts')::bool`, &s.version, &aurora, &standby, &monitor, &counts)
	rejected, isRejected := errors.AsType[*pgconn.PgError](err)
	switch {
	case isRejected && rejected.Code == "28P01":
		return &refusal{rejected.Message, "put the right password in ~/.pgpass or PGPASSWORD"}
	case isRejected:
		return &refusal{rejected.Message, "check that psql can connect with the same string"}
	case err != nil:
		return &refusal{err.Error(), "check that psql can connect with the same string"}
	case aurora:
		return &refusal{"the server is Amazon Aurora, which has no WAL statistics and no checkpoints to watch",
			"calibrate a PostgreSQL server that runs the same workload"}
	case s.version < oldestVersion:
		return &refusal{fmt.Sprintf("the server is PostgreSQL %d; version %d or later is needed", s.version, oldestVersion),
			useSettingsOnly}
	case standby:
		return &refusal{"the server is a standby, which writes no WAL of its own", "connect to the primary"}
	case !monitor:
		return &refusal{fmt.Sprintf("the role %q cannot see other sessions or all settings", s.config.User),
			"as a superuser, run: GRANT pg_monitor TO " + pgx.Identifier{s.config.User}.Sanitize()}
	case !counts:
		return &refusal{"track_counts is off, so the server counts no transactions", "turn track_counts on"}
	}
	return s.checkStatistics(ctx)
}

// checkStatistics runs the statement of a sample, so that a server without the statistics is refused before the long wait.
func (s *server) checkStatistics(ctx context.Context) error {
	err := s.query(ctx, sampleQuery(s.version))
	if err == nil {
		return nil
	}

	reason := "the statistics could not be read: " + err.Error()
	rejected, isRejected := errors.AsType[*pgconn.PgError](err)
	switch {
	case isRejected && rejected.Code == "42501":
		return &refusal{reason, "grant that privilege to the role " + pgx.Identifier{s.config.User}.Sanitize()}
	case s.version > newestVersion:
		reason = fmt.Sprintf("the server is PostgreSQL %d, tornpage knows versions up to %d, and %s", s.version, newestVersion, reason)
		return &refusal{reason, "update tornpage, or " + useSettingsOnly}
	}
	return &refusal{reason, "check the server's log, or " + useSettingsOnly}
}

// parameters are the settings that a study uses, in the order of the output.
var parameters = []string{
	"full_page_writes", "wal_compression", "data_checksums", "wal_log_hints", "synchronous_commit", "shared_buffers",
	"wal_buffers", "wal_writer_delay", "wal_segment_size", "max_wal_size", "min_wal_size",
	"checkpoint_timeout", "checkpoint_completion_target", "checkpoint_flush_after",
	"bgwriter_delay", "bgwriter_lru_maxpages", "bgwriter_flush_after", "autovacuum", "autovacuum_naptime", "fsync",
	"recovery_prefetch", "maintenance_io_concurrency",
}

// textParameters have strings that can change results, and hold no passwords.
var textParameters = []string{"shared_preload_libraries", "synchronous_standby_names"}

// description is what is read from the server only before and after it is watched.
type description struct {
	settings  map[string]string
	changed   map[string]string // the settings that differ from PostgreSQL's defaults, in their base units
	dataBytes float64           // of all databases; 0 if reading their sizes timed out
	calls     float64           // statements in pg_stat_statements, without calibrate's own; 0 if it is not installed
	pid       int               // of this connection's backend
	user      string            // as the server knows it; a pooler may log in under another name
	pooled    bool              // a pooler or a proxy is between calibrate and the server
	// ownCommitMode says that synchronous_commit was set for calibrate's role or connection, not for the server.
	ownCommitMode bool
}

func (s *server) describe(ctx context.Context) (d description, err error) {
	// Only sizes, switches and the data directory are selected: other settings, such as
	// primary_conninfo and archive_command, may hold passwords.
	err = s.query(ctx, `select json_object_agg(name, current_setting(name)), pg_backend_pid(), session_user::text,
			bool_or(name = 'synchronous_commit' and source in ('user', 'database user', 'client', 'session'))
		from pg_settings where vartype <> 'string' or name = 'data_directory'`, &d.settings, &d.pid, &d.user, &d.ownCommitMode)
	if err != nil {
		return d, err
	}
	// reset_val is the value before this session's own safeguards.
	err = s.query(ctx, `select coalesce(json_object_agg(name, reset_val), '{}') from pg_settings
		where reset_val <> boot_val and context <> 'internal' and (vartype <> 'string' or name in ('`+strings.Join(textParameters, "', '")+`'))`, &d.changed)
	if err != nil {
		return d, err
	}
	d.pooled = uint32(d.pid) != s.conn.PID() // a pooler makes up the PID that it sends at login

	// This visits every file, so it may time out. The size is then reported as missing.
	_ = s.query(ctx, `select sum(pg_database_size(oid))::float8 from pg_database where not datistemplate`, &d.dataBytes)

	var schema string // regnamespace quotes it
	_ = s.query(ctx, `select extnamespace::regnamespace::text from pg_extension where extname = 'pg_stat_statements'`, &schema)
	if schema == "" {
		return d, nil
	}
	// The argument false leaves out the query texts.
	if s.query(ctx, `select sum(calls)::float8 from `+schema+`.pg_stat_statements(false) where toplevel`, &d.calls) == nil {
		d.calls -= s.ownSelects
		if d.settings["pg_stat_statements.track_utility"] == "on" {
			d.calls -= s.ownUtilities
		}
	}
	return d, nil
}
