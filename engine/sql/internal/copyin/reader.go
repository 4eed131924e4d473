package copyin

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/binary"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"tornpage/engine/row"
	"tornpage/engine/sql/internal/pgerr"
	"tornpage/engine/sql/internal/types"
	"tornpage/engine/sql/internal/zone"
)

const (
	maxRowBytes     = 1 << 20
	binarySignature = "PGCOPY\n\xff\r\n\x00"
)

// Reader decodes rows from a stream.
type Reader struct {
	Format
	// Zone is the time zone of timestamps without an offset.
	Zone *zone.Zone

	in      *bufio.Reader
	columns []types.Column
	fields  [][]byte // of the current row; nil is NULL
	buffer  []byte
	line    int
	column  string // whose value was invalid
}

// NewReader returns a Reader of rows with the given columns.
func NewReader(in io.Reader, format Format, columns []types.Column) *Reader {
	return &Reader{Format: format, in: bufio.NewReaderSize(in, 32<<10), columns: columns}
}

// Position names the current row for an error message.
func (r *Reader) Position() string {
	if r.column != "" {
		return fmt.Sprintf("line %d, column %s", r.line, r.column)
	}
	return fmt.Sprintf("line %d", r.line)
}

func badFormat(format string, args ...any) error {
	return pgerr.New(pgerr.BadCopyFormat, format, args...)
}

// Read decodes the next row into values, which the caller may keep. After the last
// row it consumes the rest of the stream and returns io.EOF.
func (r *Reader) Read(values []row.Value) error {
	err := r.readFields()
	if err == nil && r.header && r.line == 1 {
		err = r.readFields()
	}
	switch {
	case err == io.EOF:
		rest, err := io.Copy(io.Discard, r.in)
		if err == nil && rest > 0 && r.Binary {
			return badFormat("received copy data after EOF marker")
		}
		return cmp.Or(err, io.EOF)
	case err != nil:
		return err
	case len(r.fields) > len(r.columns):
		return badFormat("extra data after last expected column")
	}
	for i := range r.columns {
		c := &r.columns[i]
		if i >= len(r.fields) {
			return badFormat("missing data for column %q", c.Name)
		}
		if values[i] = (row.Value{}); r.fields[i] == nil {
			continue
		}
		if values[i], err = c.Type.DecodeIn(r.Zone, r.fields[i], r.Binary); err == nil && c.Modifier.Length != 0 {
			values[i], err = types.Fit(values[i], *c, types.Assignment)
		}
		if err != nil {
			r.column = c.Name
			return err
		}
	}
	return nil
}

func (r *Reader) readFields() error {
	r.line++
	r.fields = r.fields[:0]
	if r.Binary {
		return r.readBinary()
	}
	if plain, err := r.splitPlainLine(); plain || err != nil {
		return err
	}
	line, err := r.readLine()
	if err != nil {
		return err
	}
	if string(line) == `\.` {
		return io.EOF
	}
	decode := r.textField
	if r.csv {
		decode = r.csvField
	}
	for free := make([]byte, 0, len(line)); ; {
		field, length := decode(free, line)
		if free = field[len(field):]; string(line[:length]) == r.null {
			field = nil
		}
		if r.fields = append(r.fields, slices.Clip(field)); length == len(line) {
			return nil
		}
		line = line[length+1:]
	}
}

// splitPlainLine is the fast path of readFields, for a buffered line that ends in LF and
// has no backslash, quote or CR. It reports whether the next line is such a line.
func (r *Reader) splitPlainLine() (bool, error) {
	if _, err := r.in.Peek(1); err != nil {
		return false, err
	}
	buffered, _ := r.in.Peek(r.in.Buffered())
	end := bytes.IndexByte(buffered, '\n')
	if end < 0 {
		return false, nil
	}
	line := buffered[:end]
	if bytes.IndexByte(line, '\\') >= 0 || bytes.IndexByte(line, '\r') >= 0 || r.csv && bytes.IndexByte(line, r.quote) >= 0 {
		return false, nil
	}
	line = bytes.Clone(line)
	_, _ = r.in.Discard(end + 1) // the bytes are buffered
	for start, i := 0, 0; i <= len(line); i++ {
		if i == len(line) || line[i] == r.delimiter {
			field := line[start:i:i]
			if string(field) == r.null {
				field = nil
			}
			r.fields, start = append(r.fields, field), i+1
		}
	}
	return true, nil
}

// readLine reads up to an LF, CR or CRLF that is neither quoted nor escaped.
func (r *Reader) readLine() ([]byte, error) {
	var quoted, escaped bool
	for r.buffer = r.buffer[:0]; len(r.buffer) <= maxRowBytes; {
		c, err := r.in.ReadByte()
		switch {
		case err == io.EOF && quoted:
			return nil, badFormat("unterminated CSV quoted field")
		case err == io.EOF && len(r.buffer) > 0:
			return r.buffer, nil
		case err != nil:
			return nil, err
		case escaped:
			escaped = false
		case r.csv && c == r.quote:
			quoted = !quoted
		case quoted:
			escaped = c == r.escape
		case c == '\\':
			escaped = !r.csv
		case c == '\n':
			return r.buffer, nil
		case c == '\r':
			if c, err = r.in.ReadByte(); err == nil && c != '\n' {
				err = r.in.UnreadByte()
			} else if err == io.EOF {
				err = nil
			}
			return r.buffer, err
		}
		r.buffer = append(r.buffer, c)
	}
	return nil, pgerr.New(pgerr.LimitExceeded, "line %d of the COPY data is longer than %d bytes", r.line, maxRowBytes)
}

// csvField appends the first field of line to dst, and returns its length in line.
func (r *Reader) csvField(dst, line []byte) (field []byte, length int) {
	i := 0
	for quoted := false; i < len(line) && (quoted || line[i] != r.delimiter); i++ {
		switch c := line[i]; {
		case quoted && c == r.escape && i+1 < len(line) && (line[i+1] == r.quote || line[i+1] == r.escape):
			i++
			dst = append(dst, line[i])
		case c == r.quote:
			quoted = !quoted
		default:
			dst = append(dst, c)
		}
	}
	return dst, i
}

// textField is csvField for the text format.
func (r *Reader) textField(dst, line []byte) (field []byte, length int) {
	i := 0
	for ; i < len(line) && line[i] != r.delimiter; i++ {
		if line[i] != '\\' {
			dst = append(dst, line[i])
		} else if i+1 < len(line) {
			c, size := unescape(line[i+1:])
			dst, i = append(dst, c), i+size
		}
	}
	return dst, i
}

// unescape decodes what follows a backslash.
func unescape(s []byte) (c byte, size int) {
	if i := strings.IndexByte("bfnrtv", s[0]); i >= 0 {
		return "\b\f\n\r\t\v"[i], 1
	}
	start, base := 0, 8
	if s[0] == 'x' {
		start, base = 1, 16
	}
	for end := min(3, len(s)); end > start; end-- {
		if n, err := strconv.ParseUint(string(s[start:end]), base, 16); err == nil {
			return byte(n), end
		}
	}
	return s[0], 1
}

func (r *Reader) take(size int) ([]byte, error) {
	data := make([]byte, size)
	_, err := io.ReadFull(r.in, data)
	if err == io.EOF || err == io.ErrUnexpectedEOF {
		err = badFormat("unexpected EOF in COPY data")
	}
	return data, err
}

// takeCounted reads a length and that many bytes. Length -1 gives nil.
func (r *Reader) takeCounted() ([]byte, error) {
	word, err := r.take(4)
	switch size := int32(binary.BigEndian.Uint32(word)); {
	case err != nil || size == -1:
		return nil, err
	case size < 0 || size > maxRowBytes:
		return nil, badFormat("invalid field size %d", size)
	default:
		return r.take(int(size))
	}
}

func (r *Reader) readBinary() error {
	if r.line == 1 {
		header, err := r.take(len(binarySignature) + 4)
		if err != nil || !bytes.HasPrefix(header, []byte(binarySignature+"\x00\x00")) {
			return cmp.Or(err, badFormat("COPY file signature or flags not recognized"))
		}
		if _, err := r.takeCounted(); err != nil { // header extension
			return err
		}
	}
	if _, err := r.in.Peek(1); err != nil {
		return err
	}
	word, err := r.take(2)
	switch count := int(int16(binary.BigEndian.Uint16(word))); {
	case err != nil:
		return err
	case count == -1:
		return io.EOF
	case count != len(r.columns):
		return badFormat("row field count is %d, expected %d", count, len(r.columns))
	}
	for range r.columns {
		field, err := r.takeCounted()
		if err != nil {
			return err
		}
		r.fields = append(r.fields, field)
	}
	return nil
}
