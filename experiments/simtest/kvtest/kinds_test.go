package kvtest_test

import (
	"bytes"
	"encoding/binary"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"tornpage/checkers"
	"tornpage/engine/host"
	"tornpage/experiments/simtest/kvtest"
	"tornpage/faults"
	"tornpage/internal/testtier"
)

// What a sector is asked for; 0 is to read.
const (
	write         = 1
	compareAndSet = 2
)

// sector is an engine that keeps 64 rows in one sector, which no crash tears, and
// so can change several at once. A request is a byte, read, write or compareAndSet,
// and 24 bytes for each row: its key, the value that it must hold, the one that it
// gets. The answer is a byte that says whether rows changed, then what they held.
func sector(m host.Machine) {
	must := func(err error) {
		if err != nil {
			m.Exit(err)
		}
	}
	f, err := m.Disk("disk").Open("rows", host.ClassData, true)
	must(err)
	must(m.Disk("disk").SyncDir())
	rows := make([]byte, 8*64)
	size, err := f.Size()
	must(err)
	if size > 0 {
		_, err = f.ReadAt(rows, 0)
		must(err)
	}
	save := func(next []byte) {
		_, err := f.WriteAt(next, 0)
		must(err)
		must(f.Sync())
		rows = next
	}
	save(rows) // what was read may not be on the disk
	writer := host.NewLatch(m, host.WaitDataWrite)
	answer := func(request []byte) []byte {
		writer.Lock()
		defer writer.Unlock()
		next, held := slices.Clone(rows), []byte{min(request[0], 1)}
		for r := range slices.Chunk(request[1:], 24) {
			row := next[8*binary.LittleEndian.Uint64(r):][:8]
			if request[0] == compareAndSet && !bytes.Equal(row, r[8:16]) {
				held[0] = 0
			}
			held = append(held, row...)
			copy(row, r[16:])
		}
		if held[0] == 1 {
			save(next)
		}
		return held
	}
	m.Listen(port, func(c host.Conn) {
		m.Go("client", func() {
			for request, err := c.Recv(nil); err == nil; request, err = c.Recv(nil) {
				c.Send(answer(request))
			}
		})
	})
	for {
		m.Sleep(time.Hour)
	}
}

// everything draws operations of every kind that a single server has.
func everything(r *host.Rand, op *checkers.Op) {
	kinds := []checkers.Kind{checkers.Get, checkers.Put, checkers.CAS, checkers.MultiPut, checkers.MultiGet}
	op.Kind = kinds[r.N(uint64(len(kinds)))]
	if op.Kind == checkers.MultiPut || op.Kind == checkers.MultiGet {
		op.Keys = []int64{0, 1, 2}
	}
}

func askSector(c *kvtest.Client, op *checkers.Op) error {
	calls, _ := c.State.(int)
	c.State = calls + 1
	request := []byte{map[checkers.Kind]byte{checkers.Put: write, checkers.MultiPut: write, checkers.CAS: compareAndSet}[op.Kind]}
	for i, k := range op.Keys {
		value := uint64(0)
		if op.Writes() {
			value = op.Values[i]
		}
		for _, v := range []uint64{uint64(k), op.Old, value} {
			request = binary.LittleEndian.AppendUint64(request, v)
		}
	}
	answer, err := c.Call("store", port, request)
	if err != nil {
		return err
	}
	if op.Kind == checkers.CAS {
		op.OK = answer[0] == 1
	}
	if op.Reads() || op.Kind == checkers.CAS && !op.OK {
		for v := range slices.Chunk(answer[1:], 8) {
			op.Results = append(op.Results, binary.LittleEndian.Uint64(v))
		}
	}
	return nil
}

// Clients may ask for more than gets and puts: all kinds of the history are judged.
func TestEveryKind(t *testing.T) {
	t.Chdir(t.TempDir())
	s := scenario(sector)
	s.Next, s.Do = everything, askSector
	swapped, failed, several := 0, 0, 0
	s.Checks = append(s.Checks, func(h *checkers.History) checkers.Verdict {
		for _, o := range h.Ops {
			switch {
			case o.Outcome != checkers.Committed:
			case o.Kind == checkers.CAS && o.OK:
				swapped++
			case o.Kind == checkers.CAS:
				failed++
			case o.Kind == checkers.MultiGet && o.Results[0] != 0:
				several++
			}
		}
		return checkers.Verdict{Check: "seen", Result: checkers.Holds}
	})
	w := watch(t, "TestStore", run(s), "seed=3")
	require.Empty(t, w.errors)
	require.Positive(t, swapped)
	require.Positive(t, failed)
	require.Positive(t, several)
	s.Checks = nil
	require.Empty(t, watch(t, "TestStore", run(s), testtier.Pick("seeds=3", "seeds=60")).errors)
}

// Only what a budget names is tried. A plan that somebody wrote may go beyond: nothing
// survives a disk that lies about its syncs until power fails.
func TestBudget(t *testing.T) {
	t.Chdir(t.TempDir())
	s := scenario(sector)
	s.Next, s.Do = everything, askSector
	s.Budget = faults.Budget{Claims: []faults.Claim{{Kinds: []faults.Kind{faults.KindPowerOff}}}}
	w := watch(t, "TestStore", run(s), testtier.Pick("seeds=5", "seeds=30"))
	require.Empty(t, w.errors)
	require.Regexp(t, "faults that took effect: power-off; hash", w.logs[0])

	require.NoError(t, os.WriteFile("lie.plan", []byte(`tornpage plan 1
scenario TestStore
seed 1
at 100ms for 500ms disk server/disk lost-sync
at 500ms for 10ms power-off server
at 1s quiet
`), 0o600))
	w = watch(t, "TestStore", run(s), "plan=lie.plan")
	require.Len(t, w.errors, 1)
	require.Contains(t, w.errors[0], `"disk server/disk lost-sync`)
}
