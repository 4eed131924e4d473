package groupcommit

import (
	"tornpage/engine/page"
	"tornpage/experiments/evidence/server"
)

// Warm reads every page of every table into the pool, as on a server that has
// run for a while.
func Warm(t server.Task) error {
	for rel := page.Rel(1); rel < lastRel; rel++ {
		n, err := t.Local.Size(rel, 0)
		if err != nil {
			return err
		}
		for b := range n {
			f, err := t.Engine.Pool().Pin(page.ID{Rel: rel, Block: b})
			if err != nil {
				return err
			}
			t.Engine.Pool().Unpin(f)
		}
	}
	return nil
}

// lastRel is above every relation that the load makes.
const lastRel = 16484
