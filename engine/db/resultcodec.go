package db

import (
	"math"
	"strings"

	"tornpage/engine/errkind"
	"tornpage/engine/internal/codec"
	"tornpage/engine/row"
)

// Flags of an encoded result.
const (
	flagMore = 1 << iota
	flagErr
	flagOutcome
	flagRows
	flagResults = flagRows<<1 - 1
)

// AppendResults encodes r over dst's memory.
func AppendResults(dst []byte, r *Results) []byte {
	c := newEncoder(dst, kindResults)
	r.code(&c)
	return codec.Seal(c.Encoded())
}

// DecodeResults decodes msg into p, whose memory it uses. Rows point into msg.
// After an error p's contents mean nothing.
func DecodeResults(msg []byte, p *Results) error {
	c := newDecoder(msg, kindResults)
	p.Reset(0)
	p.code(&c)
	return finish(&c)
}

func (r *Results) code(c *codec.Codec) {
	c.U64(&r.ID)
	codec.Enum(c, &r.State, states, "state")
	n := c.Len8(len(r.list), MaxStmts, "number of results")
	for i := 0; i < n && c.Err() == nil; i++ {
		if !c.Decoding() {
			r.list[i].code(c, 0)
			continue
		}
		s := r.Add()
		s.code(c, maxValues-r.count)
		r.count += len(s.values)
	}
}

// code codes one result. A decoder needs an empty result and accepts up to
// valueLimit values in its rows.
func (r *Result) code(c *codec.Codec, valueLimit int) {
	flags := 0
	for i, present := range [...]bool{r.More, r.Err != nil, r.Outcome != Outcome{}, len(r.values) > 0} {
		if present {
			flags |= 1 << i
		}
	}
	codec.Uint8(c, &flags, flagResults, "flags of a result")
	codec.Uint32(c, &r.Count, math.MaxInt32, "count")
	c.LSN(&r.At)
	if flags&flagMore != 0 {
		next := r.Next
		if c.Bytes16(&next, MaxPosition, "length of a position"); c.Decoding() {
			r.More, r.Next = true, append(r.Next, next...)
		}
	}
	if flags&flagErr != 0 {
		if c.Decoding() {
			r.Err = new(Error)
		}
		r.Err.code(c)
	}
	if flags&flagOutcome != 0 {
		r.Outcome.code(c)
	}
	if flags&flagRows == 0 {
		return
	}
	rows := r.Rows()
	codec.Uint8(c, &r.columns, row.MaxColumns, "number of columns")
	codec.Uint32(c, &rows, maxValues, "number of rows")
	n := rows * r.columns
	if c.Decoding() && (n == 0 || n > valueLimit) {
		c.Reject("number of values in rows", uint64(n), uint64(valueLimit))
	}
	for i := range codec.Resize(c, &r.values, n) {
		codeValue(c, &r.values[i])
	}
}

func (e *Error) code(c *codec.Codec) {
	if codec.Enum(c, &e.Code, codes, "code"); c.Decoding() && e.Code == 0 {
		c.Reject("code", 0, 1)
	}

	// The kinds and the index precede the text, so that a message without them has the layout of earlier releases.
	text := string(e.kinds) + e.Text
	if e.Code == CodeUnique && e.Index != "" {
		text = e.Index + "\x00" + text
	}
	codeText(c, &text)

	if c.Decoding() {
		e.kinds, e.Index, e.Text = "", "", text
		if index, rest, ok := strings.Cut(text, "\x00"); e.Code == CodeUnique && ok && index != "" {
			e.Index, e.Text = index, rest
		} else if e.Code == CodeStorage || e.Code == CodeRequest {
			e.kinds, e.Text = errkind.Split(text)
		}
	}
	codeText(c, &e.Hint)
}
