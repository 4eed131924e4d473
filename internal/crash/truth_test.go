package crash

import (
	"bytes"
	"errors"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// One scan of a mapping finds a header of two sectors and a data sector. No sync makes the header atomic.
func TestTornStoreIsNoMissingSync(t *testing.T) {
	for _, secondSector := range []int64{512, 2048} {
		b := NewBuilder()
		id := addFile(b, "f", make([]byte, 8192))
		b.EndSetup()
		if secondSector == 512 {
			addWrite(b, "f", 0, bytes.Repeat([]byte{1}, 1024))
		} else {
			addWrite(b, "f", 0, []byte{1})
			addWrite(b, "f", secondSector, []byte{1})
		}
		addWrite(b, "f", 4096, []byte{1})
		for i := b.SetupOps; i < len(b.Ops); i++ {
			b.Ops[i].Call = "mmap"
		}
		b.Join(b.SetupOps)
		b.Add(Op{Kind: OpSync, Inode: id})

		s := &Survey{Model: POSIX, Seed: 1, Jobs: 1, Check: func(_ int, img Image) error {
			if data := content(img.State, "f"); data[0] != data[secondSector] {
				return errors.New("torn header")
			}
			return nil
		}}
		s.Explore(t.Context(), b.Recording, 100, noDeadline)
		findings, _ := s.Group(t.Context(), time.Time{})
		require.Len(t, findings, 1)
		require.Equal(t, TornWrite, findings[0].Mechanism)
	}
}

func TestFailureCountsOnlyAlone(t *testing.T) {
	var calls atomic.Int32
	s := &Survey{Model: POSIX, Seed: 1, Jobs: 2, Check: func(int, Image) error {
		if calls.Add(1) == 5 {
			return errors.New("port in use")
		}
		return nil
	}}
	s.Explore(t.Context(), databaseRecording(3, 0, 2), 30, noDeadline)

	require.False(t, s.HasFailures())
	require.EqualError(t, s.Interference, "port in use")
	require.Equal(t, 1, s.Jobs)
	require.Equal(t, 30, s.checked())
}

func TestFormat4KeepsItsRules(t *testing.T) {
	b := NewBuilder()
	id := addFile(b, "f", []byte("old"))
	b.EndSetup()
	b.Add(Op{Kind: OpWrite, Inode: id, Data: make([]byte, 5000), Attributes: Attributes{ModTime: 1}})

	count := func(format string, model Model) (n int) {
		_, img, err := Decode(strings.NewReader(strings.Replace(string(encode(t, b.Final())), savedFormat, format, 1)))
		require.NoError(t, err)
		require.Contains(t, string(encode(t, img)), format)
		for range img.Recording.enumerateNew(model, imageSet{}) {
			n++
		}
		return n
	}
	for _, model := range []Model{Kill, Ext4} {
		require.Equal(t, count(savedFormat4, model)+1, count(savedFormat, model), model)
	}
}

// A sync still covers the same writes after an acknowledgement has moved into its duration.
func TestBackdateAcksKeepsOverlaps(t *testing.T) {
	b := NewBuilder()
	id := b.Add(Op{Kind: OpCreate, To: Entry{Root, "f"}})
	b.EndSetup()
	addWrite(b, "f", 0, []byte("covered"))
	addWrite(b, "f", 0, []byte("overlapping"))
	b.Add(Op{Kind: OpSync, Inode: id, Overlap: 1})
	b.Add(Op{Kind: OpAck})

	b.BackdateAcks(map[int]AckTime{4: {Point: 3, Earliest: 3}}, nil)
	require.Equal(t, OpAck, b.Ops[3].Kind)
	require.Equal(t, 2, b.Ops[4].Overlap)
}

// Two clients print in the opposite order to their replies. The second line must not take the first back with it.
func TestParallelClientsRaiseNoDoubt(t *testing.T) {
	b := NewBuilder()
	id := b.Add(Op{Kind: OpCreate, To: Entry{Root, "f"}})
	b.EndSetup()
	for _, data := range []string{"a", "b"} {
		addWrite(b, "f", 0, []byte(data))
		b.Add(Op{Kind: OpSync, Inode: id})
	}
	b.Add(Op{Kind: OpAck, Data: []byte("b")})
	b.Add(Op{Kind: OpAck, Data: []byte("a")})

	b.BackdateAcks(map[int]AckTime{5: {Point: 5, Earliest: 5}, 6: {Point: 3, Earliest: 3}}, nil)
	require.Empty(t, b.doubtfulAcks)
}

// The first check of the broken image reads the scratch file of another check, and passes.
func TestPassIsRepeatedAlone(t *testing.T) {
	b := NewBuilder()
	b.EndSetup()
	addFile(b, "f", nil)
	b.Add(Op{Kind: OpAck})

	var calls atomic.Int32
	s := &Survey{Model: POSIX, Seed: 1, Jobs: 2, Check: func(_ int, img Image) error {
		if len(img.Acked) > 0 && img.State.Lookup(Entry{Root, "f"}) == 0 && calls.Add(1) > 1 {
			return errors.New("lost")
		}
		return nil
	}}
	s.Explore(t.Context(), b.Recording, 30, noDeadline)
	require.True(t, s.HasFailures())
}
