package pgwire

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"strconv"
	"time"

	"github.com/jackc/pgx/v5/pgproto3"

	"tornpage/engine/host"
)

// ClientConfig configures a Client. User and Database default to "postgres".
type ClientConfig struct {
	User, Database string
	Timeout        time.Duration // longest silence of the server; 0: unlimited
}

// Client is a deterministic frontend for one task at a time. It uses the text
// format and no password.
//
// An *Error means that the server rejected the statement and the session continues.
// After any other error the connection is closed and the outcome is unknown.
type Client struct {
	LastError *pgproto3.ErrorResponse // of the last response, even if it was fatal; nil if there was none
	// The OIDs that the server has described last.
	ParamTypes, ColumnTypes []uint32

	conn     *Conn
	status   byte
	prepared map[string]string // statement names by SQL text
	parsed   bool              // the last response had a ParseComplete
}

// Result is the response to one statement.
type Result struct {
	Columns []string
	Rows    [][][]byte // nil is NULL
	Tag     string     // such as "UPDATE 1"
}

// Connect opens a session with a server or proxy.
func Connect(m host.Machine, process string, port host.Port, cfg ClientConfig) (*Client, error) {
	conn, err := m.Dial(m.Lookup(process), port)
	if err != nil {
		return nil, err
	}
	c := &Client{conn: NewConn(m, conn), prepared: map[string]string{}}
	c.conn.SetTimeout(cfg.Timeout)
	c.conn.Send(&pgproto3.StartupMessage{ProtocolVersion: pgproto3.ProtocolVersion30,
		Parameters: map[string]string{"user": cmp.Or(cfg.User, "postgres"), "database": cmp.Or(cfg.Database, "postgres")}})
	if _, err := c.roundTrip(); err != nil {
		c.Close()
		return nil, err
	}
	return c, nil
}

// Close ends the session, which rolls back its transaction.
func (c *Client) Close() { c.conn.Close() }

// Broken returns the error that ended the connection, or nil.
func (c *Client) Broken() error { return c.conn.err }

// TxStatus returns 'I' outside a transaction block, 'T' in one and 'E' in a failed one.
func (c *Client) TxStatus() byte { return c.status }

// Query runs statements with the simple protocol and returns the last one's result.
func (c *Client) Query(sql string) (*Result, error) {
	c.conn.Send(&pgproto3.Query{String: sql})
	return c.roundTrip()
}

// Exec runs a statement with the extended protocol. It is prepared at its first use.
func (c *Client) Exec(sql string, args ...string) (*Result, error) {
	params := make([][]byte, len(args))
	for i, arg := range args {
		params[i] = []byte(arg)
	}
	return c.ExecParams(sql, params)
}

// ExecParams is like Exec, but a nil parameter is NULL.
func (c *Client) ExecParams(sql string, params [][]byte) (*Result, error) {
	name, known := c.prepared[sql]
	if !known {
		name = "s" + strconv.Itoa(len(c.prepared))
		c.conn.Send(&pgproto3.Parse{Name: name, Query: sql})
	}
	c.conn.Send(&pgproto3.Bind{PreparedStatement: name, Parameters: params})
	c.conn.Send(&pgproto3.Describe{ObjectType: 'P'})
	c.conn.Send(&pgproto3.Execute{})
	c.conn.Send(&pgproto3.Sync{})
	result, err := c.roundTrip()
	if c.parsed {
		c.prepared[sql] = name
	}
	return result, err
}

// Describe sets ParamTypes for a statement, and does not run it. Its result is empty.
func (c *Client) Describe(sql string) (*Result, error) {
	c.conn.Send(&pgproto3.Parse{Query: sql})
	c.conn.Send(&pgproto3.Describe{ObjectType: 'S'})
	c.conn.Send(&pgproto3.Sync{})
	return c.roundTrip()
}

// response accumulates the messages up to ReadyForQuery.
type response struct {
	current, last Result
	rejected      error
	ready         bool
}

func (c *Client) roundTrip() (*Result, error) {
	c.parsed, c.LastError = false, nil
	c.conn.Flush()
	var r response
	for !r.ready {
		frame, err := c.conn.Read()
		if err == nil {
			err = c.receive(frame, &r)
		}
		if fatal, ok := errors.AsType[*Error](err); ok {
			err = fmt.Errorf("%w: %s", host.ErrBroken, fatal.Error())
		}
		if err != nil {
			c.conn.abort(err)
			return nil, err
		}
	}
	if r.rejected != nil {
		return nil, r.rejected
	}
	return &r.last, nil
}

// receive adds a message to the response. An error ends the connection.
func (c *Client) receive(f Frame, r *response) (err error) {
	switch f.Type() {
	case 'R':
		if new(pgproto3.AuthenticationOk).Decode(f.Body()) != nil {
			return errors.New("the server requires a password")
		}
	case '1':
		c.parsed = true
	case 't':
		var msg pgproto3.ParameterDescription
		err = msg.Decode(f.Body())
		c.ParamTypes = msg.ParameterOIDs
	case 'T':
		var msg pgproto3.RowDescription
		err = msg.Decode(f.Body())
		c.ColumnTypes = nil
		for _, field := range msg.Fields {
			r.current.Columns = append(r.current.Columns, string(field.Name))
			c.ColumnTypes = append(c.ColumnTypes, field.DataTypeOID)
		}
	case 'D':
		var msg pgproto3.DataRow
		err = msg.Decode(bytes.Clone(f.Body()))
		r.current.Rows = append(r.current.Rows, msg.Values)
	case 'C':
		r.current.Tag = string(bytes.TrimSuffix(f.Body(), []byte{0}))
		r.last, r.current = r.current, Result{}
	case 'G':
		return errors.New("this client cannot supply data to COPY FROM STDIN")
	case 'E':
		var msg pgproto3.ErrorResponse
		err = msg.Decode(f.Body())
		r.rejected, c.LastError = &Error{Code: msg.Code, Message: msg.Message}, &msg
		if msg.Severity == "FATAL" {
			return r.rejected
		}
	case 'Z':
		var msg pgproto3.ReadyForQuery
		err = msg.Decode(f.Body())
		c.status, r.ready = msg.TxStatus, true
	}
	return err
}
