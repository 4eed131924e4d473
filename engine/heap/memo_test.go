package heap

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"tornpage/engine/buffer"
	"tornpage/internal/testtier"
)

func init() { testtier.Rapid(25) }

// twins holds a plan of what is remembered of each page against a plan of the
// whole page.
func (c *client) twins() {
	n, err := c.pg.Blocks(sceneRel)
	c.must(err)
	x := c.txns.begin(c.m)
	defer x.end(false)
	for b := range n {
		f, err := c.h.read(b)
		c.must(err)
		if offs, ok := remembered(f); ok {
			whole, part := slowPlan{Plan: Plan{Indexed: true}}, Plan{Indexed: true}
			for whole.make(f.Page(), x); len(whole.Ask) > 0; whole.make(f.Page(), x) {
				for _, xid := range whole.Ask {
					x.known[xid] = true
				}
			}
			part.makeFrom(f.Page(), x, offs)
			comparePlans(c.t, &whole.Plan, &part)
			if !part.Empty() {
				c.planned++
			}
		}
		c.h.done(f)
	}
}

func TestMemoHoldsSoMany(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var m buffer.Memo
		var want []uint16
		for _, off := range rapid.SliceOf(rapid.Uint16Range(1, 20)).Draw(t, "offs") {
			_, have := slices.BinarySearch(want, off)
			require.Equal(t, have || len(want) < len(m.Items), add(&m, off))
			if !have && len(want) < len(m.Items) {
				want = append(want, off)
				slices.Sort(want)
			}
		}
		got := slices.Clone(m.Items[:])
		require.Equal(t, append(want, make([]uint16, len(got)-len(want))...), got)
	})
}
