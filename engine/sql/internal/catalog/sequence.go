package catalog

import (
	"math"
	"regexp"

	"tornpage/engine/db"
	"tornpage/engine/row"
	"tornpage/engine/sql/internal/pgerr"
	"tornpage/engine/sql/internal/store"
	"tornpage/engine/sql/internal/syntax"
	"tornpage/engine/sql/internal/types"
)

// SequenceOptions is the part of an Object that only sequences have.
//
// The state of a sequence is one counter in resourcesTable: the value before the next
// unreserved one. A process commits a block of values before any transaction that has one of
// them commits, so no committed value repeats after a crash. Arithmetic on counters wraps around.
type SequenceOptions struct {
	Type                       types.Type
	Start, Increment, Min, Max int64
	Cycle                      bool `json:",omitempty"`

	// The column that owns the sequence, if any. Dropping it drops the sequence.
	Table  int64  `json:",omitempty"`
	Column string `json:",omitempty"`
}

// Identity says whether a column is an identity column. The values are stored.
type Identity string

// The kinds of identity columns, as in pg_attribute.attidentity.
const (
	Always    Identity = "a"
	ByDefault Identity = "d"
)

// IntegerRange returns the least and greatest values of an integer type.
func IntegerRange(t types.Type) (least, greatest int64) {
	greatest = math.MaxInt64 >> (64 - 8*t.Size())
	return -greatest - 1, greatest
}

// CountingSequence returns a sequence that counts from 1 on a counter without an object of its own.
func CountingSequence(counter string, t types.Type) *Object {
	_, greatest := IntegerRange(t)
	return &Object{Kind: Sequence, Name: counter, TableOptions: TableOptions{Storage: counter},
		Sequence: &SequenceOptions{Type: t, Start: 1, Increment: 1, Min: 1, Max: greatest}}
}

// IDSequence returns the sequence that numbers objects and resources.
func IDSequence() *Object { return CountingSequence(idCounter, types.Int8) }

// OwnedSequences returns the sequences that a column owns, or with column "" those of all columns.
func (c *Catalog) OwnedSequences(table int64, column string) []*Object {
	return c.Filter(func(o *Object) bool {
		return o.Kind == Sequence && o.Sequence.Table == table && (column == "" || o.Sequence.Column == column)
	})
}

var qualifiedName = regexp.MustCompile(`^\s*(?:("(?:""|[^"])+"|[^\s."]+)\s*\.\s*)?("(?:""|[^"])+"|[^\s."]+)\s*$`)

// RelationByText finds a relation whose name is written in a string, as the argument of nextval is.
func (r Resolver) RelationByText(text string) (*Object, error) {
	parts := qualifiedName.FindStringSubmatch(text)
	if parts == nil {
		return nil, pgerr.New(pgerr.InvalidName, "invalid name syntax: %.200q", text)
	}
	return r.Relation(syntax.Unquote(parts[1]), syntax.Unquote(parts[2]))
}

// Block is a run of reserved values of a sequence.
type Block struct{ Next, Count int64 }

// Last returns the last value of a block of a sequence, even if the block is used up.
func (b Block) Last(sequence *Object) int64 { return b.Next + (b.Count-1)*sequence.Sequence.Increment }

// BlockAfter returns up to count values that follow a counter. It stops at the sequence's limit.
func BlockAfter(sequence *Object, counter, count int64) (Block, error) {
	s := sequence.Sequence
	first, end, step := s.Min, s.Max, uint64(s.Increment)
	if s.Increment < 0 {
		first, end, step = s.Max, s.Min, -step
	}
	next := counter + s.Increment
	if next < s.Min || next > s.Max {
		if !s.Cycle {
			return Block{}, pgerr.New(pgerr.SequenceExhausted, "nextval: sequence %q has no value left between %d and %d", sequence.Name, s.Min, s.Max)
		}
		next = first
	}
	further := uint64(max(next, end)-min(next, end)) / step
	return Block{next, int64(min(further, uint64(count-1))) + 1}, nil
}

// Reserve commits up to count further values of a sequence. Conn must be outside a transaction.
func Reserve(conn *store.Conn, sequence *Object, count int64) (Block, error) {
	block, err := reserve(conn, sequence, count, count*sequence.Sequence.Increment)
	if pgerr.Is(err, pgerr.OutOfRange) { // the counter is close to the limit of bigint
		return reserve(conn, sequence, count, 0)
	}
	return block, err
}

// reserve locks the counter by adding guess to it, which saves a row lock record,
// and corrects it if the block turns out to end elsewhere.
func reserve(conn *store.Conn, sequence *Object, count, guess int64) (Block, error) {
	conn.Begin(db.ReadCommitted)
	defer conn.Rollback()
	if err := updateCounter(conn, sequence, db.Set{Add: true, Value: row.NewInt8(guess)}); err != nil {
		return Block{}, err
	}
	counter, err := ReadCounter(conn, sequence)
	if err != nil {
		return Block{}, err
	}
	block, err := BlockAfter(sequence, counter-guess, count)
	if err != nil {
		return Block{}, err
	}
	if last := block.Last(sequence); last != counter {
		if err := SetCounter(conn, sequence, last); err != nil {
			return Block{}, err
		}
	}
	return block, conn.Commit()
}

// ReadCounter returns the last value of a sequence that any process has reserved.
func ReadCounter(conn *store.Conn, sequence *Object) (int64, error) {
	result, err := conn.Exec(&db.Stmt{Kind: db.Get, Table: resourcesTable, Key: []row.Value{row.NewText(sequence.Storage)}})
	if err != nil {
		return 0, err
	}
	if result.Rows() == 0 {
		return 0, pgerr.New(pgerr.UndefinedTable, "sequence %q does not exist", sequence.Name)
	}
	return result.Row(0)[1].N, nil
}

// SetCounter makes the next block of a sequence follow the given value.
func SetCounter(conn *store.Conn, sequence *Object, counter int64) error {
	return updateCounter(conn, sequence, db.Set{Value: row.NewInt8(counter)})
}

func updateCounter(conn *store.Conn, sequence *Object, change db.Set) error {
	change.Column = 1
	return conn.Run(db.Stmt{Kind: db.Update, Table: resourcesTable, Key: []row.Value{row.NewText(sequence.Storage)}, Sets: []db.Set{change}})
}
