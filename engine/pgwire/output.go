package pgwire

import (
	"encoding/binary"
	"io"
	"slices"

	"github.com/jackc/pgx/v5/pgproto3"

	"tornpage/engine/sql"
)

// maxRow limits an encoded result row, which proxies must be able to read.
const maxRow = MaxMessage

// output implements sql.Output for one Query or Execute message.
type output struct {
	*session
	columns []sql.Column
	formats formats
	held    *portal // if set, it receives the rows instead of the client
	tag     string
	fatal   error // why the connection cannot continue after this statement
}

func rowDescription(columns []sql.Column, format formats) pgproto3.BackendMessage {
	if columns == nil {
		return &pgproto3.NoData{}
	}
	fields := make([]pgproto3.FieldDescription, len(columns))
	for i, c := range columns {
		fields[i] = pgproto3.FieldDescription{Name: []byte(c.Name), DataTypeOID: c.Type.OID(), DataTypeSize: c.Type.Size(), TypeModifier: c.TypeModifier()}
		if format.binary(i) {
			fields[i].Format = pgproto3.BinaryFormat
		}
	}
	return &pgproto3.RowDescription{Fields: fields}
}

func (o *output) Columns(columns []sql.Column) {
	o.columns = columns
	o.conn.Send(rowDescription(columns, nil))
}

func (o *output) Row(values []sql.Value) error {
	buf := o.appendRow(o.conn.out, values)
	row := buf[len(o.conn.out):]
	if len(row) > maxRow {
		return sqlError(codeLimit, "result row exceeds the limit of %d MiB", maxRow>>20)
	}
	if o.held == nil {
		if inFlight := copiesInTransit * len(row); len(row) > chunkSize { // a slow client keeps its copies in memory
			if err := o.sql.Hold(inFlight); err != nil {
				return err
			}
			defer o.sql.Release(inFlight)
		}
		o.conn.out = buf
		return o.flushIfFull()
	}
	o.held.rows = append(o.held.rows, slices.Clone(row))
	return o.retain(o.held, valueOverhead+len(row))
}

// appendRow encodes a DataRow in place, which pgproto3 could do only from a copy of each value.
func (o *output) appendRow(buf []byte, values []sql.Value) []byte {
	start := len(buf)
	buf = binary.BigEndian.AppendUint16(append(buf, 'D', 0, 0, 0, 0), uint16(len(values)))
	for i, v := range values {
		buf = append(buf, 0xff, 0xff, 0xff, 0xff) // the length of NULL
		if at := len(buf); !v.IsNull() && at-start <= maxRow {
			buf = o.columns[i].Type.AppendIn(o.sql.Zone(), buf, v, o.formats.binary(i))
			binary.BigEndian.PutUint32(buf[at-4:], uint32(len(buf)-at))
		}
	}
	binary.BigEndian.PutUint32(buf[start+1:], uint32(len(buf)-start-1))
	return buf
}

func (o *output) Complete(tag string) {
	o.tag = tag
	switch tag {
	case "COMMIT", "CLOSE CURSOR ALL":
		o.dropPortals(0)
	case "ROLLBACK": // of the transaction, or to what is now the innermost savepoint
		o.dropPortals(o.sql.Savepoint())
	}
	if o.held == nil {
		o.sendComplete(tag)
		_ = o.flushIfFull() // a query may have many statements; the next flush reports an error
	}
}

func (s *session) sendComplete(tag string) {
	if tag == "" {
		s.conn.Send(&pgproto3.EmptyQueryResponse{})
	} else {
		s.conn.Send(&pgproto3.CommandComplete{CommandTag: []byte(tag)})
	}
}

func (o *output) Notice(notice *sql.Error) {
	o.sendNotice(notice)
	_ = o.flushIfFull() // a trigger may raise one for each row; the next flush reports an error
}

func (s *session) sendNotice(notice *sql.Error) {
	s.conn.Send((*pgproto3.NoticeResponse)(errorResponse(notice, notice.Severity)))
}

func (o *output) CopyIn(binaryFormat bool, columns int) io.Reader {
	var format uint16
	if binaryFormat {
		format = pgproto3.BinaryFormat
	}
	o.conn.Send(&pgproto3.CopyInResponse{OverallFormat: byte(format), ColumnFormatCodes: slices.Repeat([]uint16{format}, columns)})
	return &copyReader{output: o, err: o.flush()}
}

// copyReader joins the CopyData messages of one COPY FROM STDIN.
type copyReader struct {
	output *output
	data   []byte
	err    error
}

func (r *copyReader) Read(p []byte) (int, error) {
	for len(r.data) == 0 {
		if r.err != nil {
			return 0, r.err
		}
		r.data, r.err = r.next()
	}
	n := copy(p, r.data)
	r.data = r.data[n:]
	return n, nil
}

func (r *copyReader) next() ([]byte, error) {
	msg, err := r.output.receive()
	switch msg := msg.(type) {
	case *pgproto3.CopyData:
		return msg.Data, nil
	case *pgproto3.CopyDone:
		return nil, io.EOF
	case *pgproto3.CopyFail:
		return nil, sqlError(codeCancelled, "COPY from stdin failed: %s", msg.Message)
	case *refusedMessage:
		if msg.kind == 'd' && err == nil {
			return nil, msg.error
		}
	case *pgproto3.Flush:
		return nil, nil
	case *pgproto3.Sync: // sent before the client knew that this is a COPY
		r.output.skip()
		return nil, nil
	}
	if err == nil {
		err = errorf(codeProtocol, "unexpected message during COPY from stdin")
	}
	r.output.fatal = err
	return nil, err
}
