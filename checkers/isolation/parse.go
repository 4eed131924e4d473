package isolation

import (
	"fmt"
	"strconv"
	"strings"

	"tornpage/checkers"
)

// Parse reads a history's text. Blank lines and lines that start with # are
// skipped. An error names the line and what was wanted; whether the
// transactions fit together is for Check to say.
func Parse(text string) (*History, error) {
	h, started, number := &History{}, false, 0
	for line := range strings.Lines(text) {
		number++
		fields := strings.Fields(line)
		switch {
		case len(fields) == 0 || fields[0][0] == '#':
		case !started:
			if strings.Join(fields, " ") != header {
				return nil, fmt.Errorf("line %d: %.60q, want %q first", number, strings.TrimSpace(line), header)
			}
			started = true
		default:
			t, err := parseTxn(fields)
			if err != nil {
				return nil, fmt.Errorf("line %d: %w", number, err)
			}
			h.Txns = append(h.Txns, t)
		}
	}
	if !started {
		return nil, fmt.Errorf("line %d: unexpected end of file, want %q first", number+1, header)
	}
	return h, nil
}

// parseTxn reads the fields of one transaction, from both ends.
func parseTxn(f []string) (t Txn, err error) {
	if len(f) < 4 {
		return t, fmt.Errorf("%.60q, want a transaction like T12 s3 r4=17 committed 10..24", strings.Join(f, " "))
	}
	id, ok := strings.CutPrefix(f[0], "T")
	if t.ID, err = strconv.ParseInt(id, 10, 64); !ok || err != nil {
		return t, fmt.Errorf("%.60q, want a transaction's number like T12", f[0])
	}
	session, ok := strings.CutPrefix(f[1], "s")
	n, err := strconv.ParseInt(session, 10, 32)
	if t.Session = int(n); !ok || err != nil {
		return t, fmt.Errorf("%.60q, want a session like s3", f[1])
	}
	if err := t.parseEnd(f[len(f)-2], f[len(f)-1]); err != nil {
		return t, err
	}
	f = f[2 : len(f)-2]
	for l := ReadCommitted; l <= Serializable && len(f) > 0; l++ {
		if f[0] == levelNames[l] {
			t.Level, f = l, f[1:]
			break
		}
	}
	for _, field := range f {
		o, err := parseOp(field)
		if err != nil {
			return t, err
		}
		t.Ops = append(t.Ops, o)
	}
	return t, nil
}

// parseEnd reads the outcome and the events.
func (t *Txn) parseEnd(outcome, events string) (err error) {
	for o := checkers.Committed; o <= checkers.Pending; o++ {
		if outcome == o.String() {
			t.Outcome = o
		}
	}
	if t.Outcome == 0 {
		return fmt.Errorf("%.60q, want committed, aborted, unknown or pending", outcome)
	}
	from, to, ok := strings.Cut(events, "..")
	t.Call, err = strconv.ParseInt(from, 10, 64)
	t.Return = checkers.Open
	if err == nil && to != "" {
		t.Return, err = strconv.ParseInt(to, 10, 64)
	}
	if !ok || err != nil {
		return fmt.Errorf("%.60q, want events like 10..24, or 10.. without a return", events)
	}
	return nil
}

// parseOp reads a micro-operation.
func parseOp(field string) (o Op, err error) {
	bad := func() (Op, error) {
		return Op{}, fmt.Errorf("%.60q, want r3=17 or r3=[1,2] (with ! for update), w3=18 or a3=5, + before what belongs to the statement before", field)
	}
	rest, same := strings.CutPrefix(field, "+")
	o.Same = same
	key, value, ok := strings.Cut(rest, "=")
	if !ok || key == "" {
		return bad()
	}
	if o.Key, err = strconv.ParseInt(key[1:], 10, 64); err != nil {
		return bad()
	}
	switch {
	case key[0] == 'w':
		o.Kind = Write
	case key[0] == 'a':
		o.Kind = Append
	case key[0] == 'r':
		o.Kind = Read
		value, o.Locked = strings.CutSuffix(value, "!")
	default:
		return bad()
	}
	if list, ok := strings.CutPrefix(value, "["); ok && o.Kind == Read {
		o.Kind = ReadList
		if list, ok = strings.CutSuffix(list, "]"); !ok {
			return bad()
		}
		for list != "" {
			var v string
			v, list, ok = strings.Cut(list, ",")
			n, err := strconv.ParseUint(v, 10, 64)
			if err != nil || ok && list == "" {
				return bad()
			}
			o.List = append(o.List, n)
		}
		return o, nil
	}
	if o.Value, err = strconv.ParseUint(value, 10, 64); err != nil {
		return bad()
	}
	return o, nil
}
