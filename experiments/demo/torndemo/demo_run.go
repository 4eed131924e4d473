package torndemo

import (
	"fmt"
	"slices"

	"tornpage/engine/compute"
	"tornpage/engine/local"
	"tornpage/engine/page"
	"tornpage/experiments/dbrun/runner"
	"tornpage/experiments/harness/pagehistory"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/scenario"
	"tornpage/experiments/workload/register"
	"tornpage/faults"
	"tornpage/sim"
	"tornpage/sim/trace"
)

// tornRun is one of the demo's runs with what was seen from outside, at its
// marks: nothing of it changes the run, so that Run of its plan has the same
// hash and verdicts.
type tornRun struct {
	*run.Result
	filled, loaded, cut, read tornTable   // the table's file at each mark
	filledLog, loadedLog      local.Stats // of the boot that the power cut ended
	recovery                  local.Stats // of the first boot after it, once it had redone or refused
	cutAt                     int64       // event of the power cut, 0: there was none
	file                      string      // the table's
	disk                      sim.Crash   // what the power cut did to the data disk
	pages                     pagehistory.History
}

// tornTable is the content of the table's file, page by page.
type tornTable []page.Page

// runTorn carries out a plan of demo/torn-page.
func runTorn(sc runner.Scenario, p faults.Plan, opt run.Options) (t *tornRun, err error) {
	t = &tornRun{file: fmt.Sprintf("rel-%d", compute.DefaultRel)}
	opt.Trace = func(_ *sim.World, e *trace.Event) { t.pages.See(e) }
	if t.Result, err = runner.Inspect(sc, p, opt, t.observe); err != nil {
		return nil, err
	}
	i := slices.IndexFunc(t.Crashes, func(c sim.Crash) bool { return c.Machine == machine && c.Disk == "data" })
	if t.cutAt == 0 || i < 0 {
		return t, fmt.Errorf("demo: the power was not cut: the load had not ended after %v; look at the trace of\n%s", t.Virtual, faults.Print(p))
	}
	t.disk, t.cut = t.Crashes[i], t.tableAt(uint64(t.cutAt))
	return t, nil
}

const machine = "db-m"

// observe copies the table and the storage's counters at the run's marks.
func (t *tornRun) observe(w *sim.World, stats func() local.Stats) {
	t.pages.Attach(w, pagehistory.RelationFiles)
	w.OnMark(register.MarkFilled, loadName, 1, func() { t.filledLog, t.filled = stats(), t.tableAt(w.Event()) })
	w.OnMark(register.MarkLoaded, loadName, 1, func() { t.loadedLog, t.loaded = stats(), t.tableAt(w.Event()) })
	// Behind the plan's own step, which was there first.
	w.OnMark(register.MarkCut, loadName, 1, func() { t.cutAt = int64(w.Event()) })
	w.OnMark(register.MarkRead, loadName, 1, func() { t.read = t.tableAt(w.Event()) })
	// The first boot marks recovery.redone too, over an empty disk.
	w.OnMark("recovery.redone", scenario.WriterName, 2, func() { t.recovery = stats() })
	w.OnMark("recovery.refused", scenario.WriterName, 1, func() { t.recovery = stats() })
}

// tableAt returns the table's file after an event.
func (t *tornRun) tableAt(event uint64) (table tornTable) {
	for id := (page.ID{Rel: compute.DefaultRel}); ; id.Block++ {
		stored := t.pages.Copy(machine, id).FileAt(event)
		if stored == nil {
			return table
		}
		table = append(table, *stored.Page())
	}
}

// torn are the blocks of the table that the power cut tore.
func (t *tornRun) torn() (blocks []int64) {
	for _, tear := range t.pages.Tears {
		if tear.File == t.file && tear.At == t.disk.At {
			blocks = append(blocks, tear.Block)
		}
	}
	return blocks
}

// demoSector is the unit of the picture, whatever the disk's is.
const demoSector = pagehistory.SectorSize

// sectors compares a page after the cut with the two versions that the disk
// could choose from: N new, o old, = the same in both, b one in between.
func (t *tornRun) sectors(block int64) string {
	old, loaded, now := t.filled.page(block), t.loaded.page(block), t.cut.page(block)
	var s []byte
	for at := 0; at < page.Size; at += demoSector {
		o, n, is := old[at:at+demoSector], loaded[at:at+demoSector], now[at:at+demoSector]
		switch {
		case slices.Equal(is, n) && slices.Equal(is, o):
			s = append(s, '=')
		case slices.Equal(is, n):
			s = append(s, 'N')
		case slices.Equal(is, o):
			s = append(s, 'o')
		default:
			s = append(s, 'b')
		}
	}
	return string(s)
}

// page is a page of the table, zeros if the file does not reach it.
func (t tornTable) page(block int64) *page.Page {
	if block >= int64(len(t)) {
		return &page.Page{}
	}
	return &t[block]
}
