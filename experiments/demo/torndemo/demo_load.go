package torndemo

import (
	"fmt"
	"slices"
	"time"

	"tornpage/engine"
	"tornpage/engine/host"
	"tornpage/experiments/dbrun/runner"
	localdesign "tornpage/experiments/design/local"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/workload/register"
	"tornpage/faults"
)

const (
	// Name is the scenario's.
	Name     = "demo/torn-page"
	loadName = "load" // the demo's only client
)

// Scenario is the demo's scenario: fill a table, checkpoint, change some
// rows, have every changed page written, cut the power, recover, read all.
func Scenario(c *runner.Catalog) runner.Scenario {
	b := faults.LocalBudget()
	one := func(key, value string) faults.Dim { return faults.Dim{Key: key, Values: []string{value}} }
	return c.Fixed(runner.FixedScenario{
		About:         "why full-page writes exist: one load and one power cut; set fpw, checksums and protection",
		ClientName:    loadName,
		Serve:         serveCheckpoints,
		Design:        localdesign.Design(),
		Workload:      register.TornPage(),
		RequiredMarks: []string{"buffer.evicted-dirty", "checkpoint.done", "recovery.redone", register.MarkRead},
		Steps: []faults.Step{{
			Comment: []string{"every change is acknowledged; no changed page was synced"},
			Trigger: faults.OnMark(1, register.MarkCut, loadName), For: 20 * time.Millisecond,
			Action: faults.PowerOff{Machine: "db-m"},
		}},
		Space: faults.Space{
			Scenario: Name,
			// 16 pages of 56 rows. A tuple of a value of 31 bytes has 64, an
			// eighth of a sector, so that what a sector holds is whole rows; the
			// line pointers of two versions of every row fit in sector 0.
			Params: []faults.Dim{one("keys", "896"), one("group", "14"), one("horizon", "5s")},
			Config: []faults.Dim{
				one("rows.per-page", "56"), one("value.bytes", "31"), one("pool.pages", "4"),
				one("checkpoint.records", "0"), // on demand only
				one("fpw", "on"), one("checksums", "off"), one("disk.sector", "512"),
			},
			Horizon: 5*time.Second + run.QuietTail,
			Quiet:   run.QuietTail,
			Budget:  &b,
		},
	})
}

// Catalog knows only the demo and its design, so that a program need not link the other designs.
func Catalog() *runner.Catalog {
	c := runner.NewCatalog()
	c.Accept(slices.Concat(localdesign.Design().Settings, register.TornPage().Settings))
	c.Find = func(name string) (runner.Scenario, error) {
		if name != Name {
			return runner.Scenario{}, fmt.Errorf("no scenario is named %q in this program", name)
		}
		return Scenario(c), nil
	}
	return c
}

// serveCheckpoints lets a client ask for a checkpoint, as CHECKPOINT does.
func serveCheckpoints(m host.Machine, st engine.Storage) {
	m.Listen(register.CheckpointPort, func(c host.Conn) {
		m.Go("checkpoint on demand", func() {
			if _, err := c.Recv(nil); err == nil {
				st.(interface{ Checkpoint() }).Checkpoint()
				c.Send([]byte("done"))
			}
		})
	})
}
