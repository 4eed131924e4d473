package checkers_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"tornpage/checkers"
)

// The histories below have one key. In crashed, a recovery at event 50 truncates the WAL after the first commit.
const (
	firstCommit = `boot db/1 1 end 0/0
commit 0/10 visible 3
op 1 c1 db/1 put k0=1 committed @0/10 2..4
`
	crashed = firstCommit + `op 2 c1 db/1 put k0=2 committed @0/20 5..6
boot db/2 51 end 0/10
`
	allowsLoss = "lost 0/11 until 0/21 event 50\n"
	readsFirst = "op 9 c9 db/2 get k0=1 committed @0/10 60..61\n"

	// Another writer has committed before the first one, which is still running, loses a commit at event 50.
	deposed = firstCommit + `boot db2/1 20 end 0/10
op 2 c2 db2/1 put k0=3 committed @1/10 30..31
op 3 c1 db/1 put k0=2 committed @0/20 40..52
`

	lagging = firstCommit + `boot r/1 1 end 0/0 follower
durable 3 0/10
durable 6 0/20
commit 0/20 visible 6
op 2 c1 db/1 put k0=2 committed @0/20 5..7
`
	monotonic      = "contract monotonic-replicas\n" + lagging
	readsNew       = "op 3 c2 n1 r/1 view k0=2 committed @0/20 8..9\n"
	otherReadsOld  = "op 3 c2 r/1 view k0=1 committed @0/10 10..11\n"
	writerReadsOld = "op 3 c1 r/1 view k0=1 committed @0/10 10..11\n"

	allowsRewinds = "contract replica-rewinds\ncontract rewinds-miss-writes\n"
	rewound       = "contract read-your-writes\n" + lagging + `op 3 c1 r/0 view k0=2 committed @0/20 8..8
op 4 c1 r/0 view k0=1 committed @0/10 10..11
`

	// The commit at 0/30 overtakes the one at 0/20, and is lost later. The replica reads between the two.
	overtaken = "contract visible-on-wake\n" + firstCommit + `durable 9 0/30
commit 0/20 visible 20
op 2 c2 db/1 put k1=7 committed @0/20 5..21
op 3 c1 db/1 put k0=2 committed @0/30 10..13
op 4 c3 r/1 view k0=1 k1=7 committed @0/20 14..15
boot db2/1 51 end 0/20
op 5 c4 db2/1 mget k0=1 k1=7 committed @0/20 60..61
`
)

func parseHistory(t *testing.T, lines string) *checkers.History {
	h, err := checkers.Parse("tornpage history 1\n" + lines)
	require.NoError(t, err)

	again, err := checkers.Parse(h.String())
	require.NoError(t, err)
	require.Equal(t, h, again, "the text keeps the contract")
	return h
}

func TestContracts(t *testing.T) {
	for name, c := range map[string]struct{ history, failed string }{
		"a replica shows a commit that a lost one overtook": {overtaken + "lost 0/21 until 0/31 event 50 shown 12\n", ""},
		"the same without the lost commit's event":          {overtaken + "lost 0/21 until 0/31 event 50\n", "linear"},

		"a restarted replica goes back": {rewound + "boot r/2 9 end 0/0 follower\n", "views read-your-writes"},
		"the contract allows that":      {allowsRewinds + rewound + "boot r/2 9 end 0/0 follower\n", ""},
		"a running replica may not":     {allowsRewinds + rewound, "views read-your-writes"},
		"a cancelled commit is missed":  {"contract read-your-writes\ncancel 6\n" + lagging + writerReadsOld, ""},
		"another commit was cancelled":  {"contract read-your-writes\ncancel 3\n" + lagging + writerReadsOld, "read-your-writes"},

		"a loss that is not allowed": {crashed + readsFirst, "linear durable"},
		"an allowed loss":            {allowsLoss + crashed + readsFirst, ""},
		"a lost write was read":      {allowsLoss + crashed + "op 3 c2 db/1 get k0=2 committed @0/20 7..8\n" + readsFirst, ""},
		"a stale read before the loss": {
			allowsLoss + crashed + "op 3 c2 db/1 get k0=1 committed @0/10 7..8\n" + readsFirst, "linear"},
		"a lost write returns": {
			allowsLoss + crashed + "op 3 c2 db/2 get k0=2 committed @0/10 60..61\n", "dirty linear views"},
		"an earlier commit is lost too": {
			allowsLoss + crashed + "op 3 c2 db/2 get k0=0 committed @0/8 60..61\n", "linear durable"},
		"a reused LSN survives": {
			allowsLoss + crashed + "op 3 c2 db/2 put k0=3 committed @0/20 55..56\nop 4 c2 db/2 get k0=3 committed @0/20 60..61\n", ""},
		"a reused LSN is not excused": {
			allowsLoss + crashed + "op 3 c2 db/2 put k0=3 committed @0/20 55..56\n" + readsFirst, "linear"},
		"a write through a proxy spans the recovery": {
			allowsLoss + crashed + "op 3 c2 proxy/0 put k0=3 committed @0/18 40..56\nop 4 c2 db/2 get k0=3 committed @0/18 60..61\n", ""},
		"a successor's commit survives a late loss": {
			allowsLoss + deposed + "op 4 c2 db2/1 get k0=3 committed @1/10 60..61\n", ""},
		"a late loss does not excuse the successor": {
			allowsLoss + deposed + "op 4 c2 db2/1 get k0=1 committed @1/10 60..61\n", "linear views"},

		"a replica may lag":           {lagging + writerReadsOld, ""},
		"another client's write":      {"contract read-your-writes\n" + lagging + otherReadsOld, ""},
		"a client misses its write":   {"contract read-your-writes\n" + lagging + writerReadsOld, "read-your-writes"},
		"a replica that must not lag": {"contract linearizable-views\n" + lagging + otherReadsOld, "linear"},
		"a replica that does not lag": {"contract linearizable-views\n" + lagging + "op 3 c2 r/1 view k0=2 committed @0/20 10..11\n", ""},

		"a restarted replica may go back": {lagging + readsNew + "op 4 c3 n1 r/2 view k0=1 committed @0/10 10..11\n", ""},
		"a restarted replica must not":    {monotonic + readsNew + "op 4 c3 n1 r/2 view k0=1 committed @0/10 10..11\n", "monotonic-replicas"},
		"another replica must not":        {monotonic + readsNew + "op 4 c2 n1 s/1 view k0=1 committed @0/10 10..11\n", "monotonic-replicas"},
		"another worker may":              {monotonic + readsNew + "op 4 c3 n2 s/1 view k0=1 committed @0/10 10..11\n", ""},
		"an older snapshot with the same value": {
			monotonic + "op 3 c2 n1 r/1 view k0=1 committed @0/18 8..9\nop 4 c2 n1 s/1 view k0=1 committed @0/10 10..11\n", ""},

		"an undurable view of the writer": {firstCommit + "durable 1 0/8\nop 2 c1 db/1 view k0=1 committed @0/10 5..6\n", "views"},
		"the same with asynchronous commit": {
			"contract async-commit\n" + firstCommit + "durable 1 0/8\nop 2 c1 db/1 view k0=1 committed @0/10 5..6\n", ""},
		"an undurable view of a replica": {
			"contract async-commit\n" + firstCommit + "durable 1 0/8\nop 2 c1 r/1 view k0=1 committed @0/10 5..6\n", "views"},
	} {
		var failed []string
		for _, v := range new(checkers.Checker).Check(parseHistory(t, c.history)) {
			if !v.Green() {
				failed = append(failed, v.Check)
			}
		}
		assert.Equal(t, c.failed, strings.Join(failed, " "), name)
	}
}

func TestPictureDrawsWhatWasJudged(t *testing.T) {
	picture := func(lines string) string {
		var html strings.Builder
		require.NoError(t, new(checkers.Checker).Picture(&html, parseHistory(t, lines), 0))
		return html.String()
	}

	require.Contains(t, picture(lagging+otherReadsOld), "STALE view k0=1")
	require.NotContains(t, picture("contract linearizable-views\n"+lagging+otherReadsOld), "STALE")

	require.Contains(t, picture(crashed+readsFirst), "put k0=2")
	require.NotContains(t, picture(allowsLoss+crashed+readsFirst), "put k0=2")
}
