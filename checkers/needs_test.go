package checkers

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"tornpage/engine/page"
)

// talkOfNeeds is a good run: replica r reads as of 500 from 10 ms on, and XIDs 7 and 8
// commit at 600 and 700.
func talkOfNeeds() *Needs {
	n := NewNeeds(100 * time.Millisecond)
	n.Committed(5, 450)
	n.Told(Word{Replica: "r", At: 10 * time.Millisecond, Oldest: 500, Next: 7, Running: 7, Published: 500})
	n.Committed(8, 600)
	n.Committed(7, 700)
	n.Removed(710, 20*time.Millisecond, 5)
	n.Keeps(20*time.Millisecond, 500)
	return n
}

func TestNeedsHold(t *testing.T) {
	ms := time.Millisecond
	n := talkOfNeeds()
	n.Removed(720, 110*ms, 8) // it has expired
	n.Waited("r", 720, 500)
	n.Waited("r", 710, 490) // a read that began before the writer knew the replica
	n.Keeps(150*ms, 500)    // as the writer may still believe
	n.Told(Word{Replica: "r", At: 200 * ms, Oldest: 500, Next: 9, Running: 9, Published: 700})
	n.Removed(730, 210*ms, 8) // free to go before it was heard of again
	n.Told(Word{Replica: "r", At: 250 * ms, Oldest: 700, Next: 9, Running: 9, Published: 700})
	n.Told(Word{Replica: "r", At: 251 * ms, Oldest: 600, Next: 9, Running: 9, Published: 700}) // late
	n.Removed(740, 260*ms, 8)
	n.Keeps(400*ms, 700)
	n.Keeps(900*ms, 700) // just woken up
	n.Keeps(901*ms, 0)
	require.Equal(t, Holds, n.Verdict().Result, n.Verdict().What)
}

// A replica reports a snapshot that the writer has not published yet. Only delayed reports follow.
func TestNeedsWithLateReports(t *testing.T) {
	ms := time.Millisecond
	n := talkOfNeeds()
	n.Told(Word{Replica: "r", At: 30 * ms, Oldest: 900, Next: 9, Running: 9, Published: 700})
	for at := 40 * ms; at < 400*ms; at += 10 * ms {
		n.Told(Word{Replica: "r", At: at, Oldest: 600, Next: 9, Running: 9, Published: 900})
		n.Keeps(at, 700)
	}
	require.Equal(t, Holds, n.Verdict().Result, n.Verdict().What)
}

func TestNeedsBroken(t *testing.T) {
	ms := time.Millisecond
	for _, c := range []struct {
		what string
		do   func(*Needs)
	}{
		{"up to XID 8, and XID 7 committed at 0/2BC", func(n *Needs) { n.Removed(720, 30*ms, 8) }},
		{"r reported a snapshot at 0/1F4", func(n *Needs) {
			n.Told(Word{Replica: "s", At: 30 * ms, Oldest: 700, Next: 9, Running: 9, Published: 700})
			n.Removed(720, 30*ms, 8)
		}},
		{"removes row versions that r needs", func(n *Needs) { n.Waited("r", 710, 500) }},
		{"no replica has sent feedback for 200ms", func(n *Needs) {
			for at := 150 * ms; at < 500*ms; at += 10 * ms {
				n.Keeps(at, 500)
			}
		}},
		{"the oldest reported in the last 200ms is s's at 0/2BC", func(n *Needs) {
			for at := 150 * ms; at < 500*ms; at += 10 * ms {
				n.Told(Word{Replica: "s", At: at, Oldest: 700, Next: 9, Running: 9, Published: 700})
				n.Keeps(at, 500)
			}
		}},
	} {
		n := talkOfNeeds()
		require.True(t, n.Verdict().Green())
		c.do(n)
		require.Equal(t, Broken, n.Verdict().Result, c.what)
		require.Contains(t, n.Verdict().What, c.what)
	}
}

func TestNeedsForgetOldCommits(t *testing.T) {
	n := NewNeeds(time.Second)
	for i := range 3 * maxNeeds {
		n.Committed(uint32(i), page.LSN(i))
	}
	require.LessOrEqual(t, len(n.commits), maxNeeds)
	require.Equal(t, page.LSN(3*maxNeeds-1), n.commits[len(n.commits)-1].lsn)
}
