package audit

import (
	"math/rand/v2"
	"slices"

	"tornpage/checkers"
)

// Subjects are the checkers of package checkers and isolation. For others, Of makes
// one.
func Subjects() []Subject {
	return slices.Concat(dirty(), linear(), views(), durable(), []Subject{watermarks(), gauges(), progress(), pages()}, ledger(), []Subject{transactions()})
}

// draw makes a short history of any shape that suits a checker.
func draw(r *rand.Rand, suit func(*Shape)) *run {
	s := Shape{
		Clients: 2 + r.IntN(7), Keys: 1 + r.IntN(6), Ops: 60 + r.IntN(200),
		Unknown: []int{0, 20, 100}[r.IntN(3)], Abort: 50, Crash: []int{0, 500, 2000}[r.IntN(3)],
		Views: r.IntN(2) == 0, Multi: r.IntN(2) == 0, Web: r.IntN(2) == 0, Tokens: r.IntN(2) == 0,
		Named: r.IntN(4) == 0, Deletes: r.IntN(4) == 0, NoCAS: r.IntN(4) == 0,
	}
	suit(&s)
	return study(Honest(r.Uint64(), s))
}

// verdict is what one check says of a history.
func verdict(check string) func(*run) checkers.Verdict {
	return func(g *run) checkers.Verdict {
		var c checkers.Checker
		for _, v := range c.Check(g.h) {
			if v.Check == check {
				return v
			}
		}
		return checkers.Verdict{Check: check, What: "the history is malformed"}
	}
}

func dirty() []Subject {
	return underBothContracts("dirty",
		func(r *rand.Rand) *run { return draw(r, func(*Shape) {}) }, verdict("dirty"),
		Way[*run]{Name: "aborted read", Break: (*run).abortedRead},
		Way[*run]{Name: "aborted value on a replica", Break: (*run).abortedView},
		Way[*run]{Name: "swap of an aborted value", Break: (*run).abortedSwap},
		Way[*run]{Name: "value that nobody wrote", Break: (*run).madeUpRead},
	)
}

func linear() []Subject {
	return underBothContracts("linear", func(r *rand.Rand) *run { return draw(r, func(*Shape) {}) }, verdict("linear"), linearWays()...)
}

func linearWays() []Way[*run] {
	return []Way[*run]{
		{Name: "stale read", Break: (*run).staleRead},
		{Name: "read of a write to come", Break: (*run).earlyRead},
		{Name: "aborted read", Break: (*run).abortedRead},
		{Name: "lost update", Break: (*run).staleSwap},
		{Name: "two swaps of one value", Break: (*run).twinSwap},
		{Name: "swap refused for nothing", Break: (*run).refusedSwap},
		{Name: "transaction read in part", Break: (*run).tornRead},
		{Name: "transaction written in part", Break: (*run).tornWrite},
		{Name: "acknowledged commit lost", Break: (*run).lostCommit},
		{Name: "lost commit back", Break: (*run).resurrected},
		{Name: "any answer changed", Break: (*run).changedRead},
	}
}

func views() []Subject {
	return underBothContracts("views",
		func(r *rand.Rand) *run {
			return draw(r, func(s *Shape) { s.Views, s.Tokens = true, true })
		}, verdict("views"),
		Way[*run]{Name: "session goes back", Break: (*run).backwards},
		Way[*run]{Name: "beyond the durable point", Break: (*run).beyondDurable},
		Way[*run]{Name: "token not reached", Break: (*run).tokenMissed},
		Way[*run]{Name: "older value in a view", Break: (*run).olderInView},
		Way[*run]{Name: "value from above the view", Break: (*run).newerInView},
		Way[*run]{Name: "older value in a snapshot of the writer", Break: (*run).olderInSnapshot},
	)
}

func durable() []Subject {
	return underBothContracts("durable",
		func(r *rand.Rand) *run {
			return draw(r, func(s *Shape) { s.Crash = max(s.Crash, 500) })
		}, verdict("durable"),
		Way[*run]{Name: "acknowledged commit lost", Break: (*run).lostCommit},
		Way[*run]{Name: "log ends below a commit", Break: (*run).shortLog},
		Way[*run]{Name: "lost commit back", Break: (*run).resurrected},
	)
}
