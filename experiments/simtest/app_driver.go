package simtest

import (
	"context"
	"database/sql"
	"database/sql/driver"
	"errors"
	"fmt"
	"io"
	"strings"
	"sync/atomic"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgtype"

	"tornpage/engine/host/coop"
	"tornpage/engine/pgwire"
	"tornpage/experiments/workload/sqlscript"
)

// connector is a driver of database/sql on the simulated network. It has the conversions and errors
// of pgx, but not its connections, which use goroutines and real timers.
type connector struct {
	session   *Session
	toReplica bool
}

func (c connector) Driver() driver.Driver            { return c }
func (c connector) Open(string) (driver.Conn, error) { return c.Connect(context.Background()) }

func (c connector) Connect(context.Context) (driver.Conn, error) {
	if err := c.session.checkGoroutine(); err != nil {
		return nil, err
	}
	defer c.session.resume()
	opened, err := c.session.client.Connect(c.toReplica)
	return &conn{AppConn: opened, session: c.session, types: pgtype.NewMap()}, err
}

// conn is also its own driver.Tx.
type conn struct {
	sqlscript.AppConn
	session  *Session
	types    *pgtype.Map
	isKilled bool        // the client's process has died
	hasRows  atomic.Bool // a result is still open; database/sql may close it from a goroutine of its own
}

// run returns driver.ErrBadConn only if it has sent nothing, because database/sql then retries.
func (c *conn) run(ctx context.Context, query string, encode func([]uint32) ([][]byte, error)) (result *pgwire.Result, err error) {
	if _, hasDeadline := ctx.Deadline(); hasDeadline {
		c.session.misuse.Store("uses a context with a deadline, which follows the real clock")
	}
	if err := c.session.checkGoroutine(); err != nil {
		return nil, err
	} else if !c.isOpen() || c.hasRows.Load() { // pgx is still receiving those rows, and reports a busy connection so
		return nil, driver.ErrBadConn
	}
	defer c.session.resume()

	// The panic that ends a dead process would leave locks of database/sql held, and a deferred
	// Rollback would wait for them. It comes again at the next Connect or Sleep, where none is held.
	defer func() {
		if v := recover(); coop.Killed(v) {
			c.isKilled, err = true, io.ErrUnexpectedEOF
		} else if v != nil {
			panic(v)
		}
	}()

	if result, err = c.Exec(query, encode); c.Wire.LastError != nil {
		return nil, pgconn.ErrorResponseToPgError(c.Wire.LastError)
	} else if err != nil && !c.isOpen() {
		return nil, fmt.Errorf("%w: %v", io.ErrUnexpectedEOF, err)
	}
	return result, err
}

func (c *conn) BeginTx(ctx context.Context, options driver.TxOptions) (driver.Tx, error) {
	query := "BEGIN"
	if level := sql.IsolationLevel(options.Isolation); level != sql.LevelDefault {
		query += " ISOLATION LEVEL " + strings.Replace(level.String(), "Snapshot", "Repeatable Read", 1)
	}
	if options.ReadOnly {
		query += " READ ONLY"
	}

	_, err := c.run(ctx, query, nil)
	return c, err
}

func (c *conn) Commit() error {
	result, err := c.run(context.Background(), "COMMIT", nil)
	if err == nil && result.Tag == "ROLLBACK" {
		return pgx.ErrTxCommitRollback
	}
	return err
}

func (c *conn) Rollback() error {
	_, err := c.run(context.Background(), "ROLLBACK", nil)
	return err
}

func (c *conn) Close() error {
	if c.session.checkGoroutine() == nil && c.isOpen() {
		defer c.session.resume()
		c.Wire.Close()
	}
	return nil
}

func (c *conn) isOpen() bool                              { return !c.isKilled && c.Wire.Broken() == nil }
func (c *conn) IsValid() bool                             { return c.isOpen() && c.Wire.TxStatus() == 'I' }
func (c *conn) Prepare(query string) (driver.Stmt, error) { return stmt{conn: c, query: query}, nil }
func (c *conn) CheckNamedValue(*driver.NamedValue) error  { return nil } // pgtype converts all values
func (c *conn) Begin() (driver.Tx, error)                 { return nil, errors.ErrUnsupported }

// stmt reaches the server only when it runs.
type stmt struct {
	driver.Stmt // nil: database/sql never calls the deprecated Exec and Query
	conn        *conn
	query       string
}

func (s stmt) NumInput() int { return -1 }
func (s stmt) Close() error  { return nil }

func (s stmt) ExecContext(ctx context.Context, args []driver.NamedValue) (driver.Result, error) {
	result, err := s.conn.run(ctx, s.query, s.encoder(args))
	if err != nil {
		return nil, err
	}
	return driver.RowsAffected(pgconn.NewCommandTag(result.Tag).RowsAffected()), nil
}

func (s stmt) QueryContext(ctx context.Context, args []driver.NamedValue) (driver.Rows, error) {
	result, err := s.conn.run(ctx, s.query, s.encoder(args))
	if err != nil {
		return nil, err
	}
	s.conn.hasRows.Store(true)
	return rows{result, s.conn.Wire.ColumnTypes, s.conn}, nil
}

func (s stmt) encoder(args []driver.NamedValue) func(types []uint32) ([][]byte, error) {
	if len(args) == 0 {
		return nil
	}
	return func(types []uint32) (params [][]byte, err error) {
		params = make([][]byte, len(args)) // the server rejects a wrong number
		for i := 0; i < min(len(args), len(types)) && err == nil; i++ {
			params[i], err = s.conn.types.Encode(types[i], pgtype.TextFormatCode, args[i].Value, []byte{})
		}
		return params, err
	}
}

// rows has a whole result, because database/sql may close it from a goroutine of its own.
type rows struct {
	result *pgwire.Result
	oids   []uint32
	conn   *conn
}

func (r rows) Columns() []string { return r.result.Columns }

func (r rows) Close() error {
	r.conn.hasRows.Store(false)
	return nil
}

func (r rows) Next(values []driver.Value) (err error) {
	if len(r.result.Rows) == 0 {
		return io.EOF
	}

	for i := 0; i < len(values) && err == nil; i++ {
		var codec pgtype.Codec = pgtype.TextCodec{}
		if t, known := r.conn.types.TypeForOID(r.oids[i]); known {
			codec = t.Codec
		}
		values[i], err = codec.DecodeDatabaseSQLValue(r.conn.types, r.oids[i], pgtype.TextFormatCode, r.result.Rows[0][i])
	}
	r.result.Rows = r.result.Rows[1:]
	return err
}
