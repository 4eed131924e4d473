package isolation_test

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"tornpage/checkers"
	"tornpage/checkers/isolation"
)

// someCommitOrderFits tries every order in which the transactions of rest can follow those of done.
func someCommitOrderFits(done, rest []isolation.Txn, opt isolation.Options) bool {
	for i, t := range rest {
		early := opt.Order == isolation.RealTime && slices.ContainsFunc(rest, func(u isolation.Txn) bool { return u.Return < t.Call })
		if !early && someCommitOrderFits(append(slices.Clone(done), t), slices.Concat(rest[:i], rest[i+1:]), opt) {
			return true
		}
	}
	return len(rest) == 0 && readsFit(done, opt.Adya)
}

// readsFit reports whether every read saw a prefix of the versions in commit order. At PL2
// the prefix must end with an earlier transaction or with an earlier write of the reader.
func readsFit(order []isolation.Txn, level isolation.AdyaLevel) bool {
	versions, visible := map[int64][]uint64{}, map[[2]uint64]bool{}
	for _, t := range order {
		for _, o := range t.Ops {
			if o.Kind == isolation.Write || o.Kind == isolation.Append {
				versions[o.Key] = append(versions[o.Key], o.Value)
			}
		}
	}
	for _, t := range order {
		own := map[int64][]uint64{}
		for _, o := range t.Ops {
			last := o.Value
			switch {
			case o.Kind == isolation.Write || o.Kind == isolation.Append:
				own[o.Key] = append(own[o.Key], o.Value)
			case !slices.Equal(o.List, versions[o.Key][:len(o.List)]):
				return false
			case len(o.List) > 0:
				last = o.List[len(o.List)-1]
			}
			if level == isolation.PL2 && last != 0 && !visible[[2]uint64{uint64(o.Key), last}] && !slices.Contains(own[o.Key], last) {
				return false
			}
		}
		for key, values := range own {
			visible[[2]uint64{uint64(key), values[len(values)-1]}] = true
		}
	}
	return true
}

func TestAdyaLevelsAgainstAllOrders(t *testing.T) {
	each(t, func(t *rapid.T, r *rand.Rand) {
		h, opt := wild(r, r.IntN(2) == 0)
		opt.Adya = isolation.PL1 + isolation.AdyaLevel(r.IntN(2))
		if r.IntN(2) == 0 {
			h.Txns[len(h.Txns)-1].Ops = nil // the final read
		}
		for i := range h.Txns {
			h.Txns[i].Outcome = checkers.Committed
			if opt.Adya == isolation.PL1 { // which allows a list to reorder the appends of one transaction
				keys := map[int64]bool{}
				for _, o := range h.Txns[i].Ops {
					if o.Kind == isolation.Append && keys[o.Key] {
						return
					}
					keys[o.Key] = keys[o.Key] || o.Kind == isolation.Append
				}
			}
		}
		v := isolation.Check(h, opt)
		require.Equal(t, someCommitOrderFits(nil, h.Txns, opt), v.Green(), "%+v\n%v\n%v", opt, v, h)
	})
}
