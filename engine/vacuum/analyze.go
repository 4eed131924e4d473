package vacuum

import "fmt"

// Analyze does to the table what PostgreSQL's automatic ANALYZE does, if that is due: it reads
// a random sample of pages and sets their hint bits, which can log page images. It prunes
// nothing and gathers no statistics. The caller sees to rule V6: one vacuum of a table at a time.
func (v *Vacuum) Analyze(h Horizon, p Policy, c *Counters) error {
	blocks, err := v.pg.Blocks(v.table.Rel)
	if err != nil {
		return err
	}
	due := p.blocksToAnalyze(*c, blocks)
	if due == 0 {
		return nil
	}

	c.Changed = 0
	v.h, v.balance, v.giveUp, v.analyzing = h, 0, v.giveUp[:0], true
	defer func() { v.analyzing = false }()

	for range due {
		v.analyzedBlock = (v.analyzedBlock + 1) % blocks
		if !v.sampler.Chance(uint64(p.AnalyzePages), uint64(blocks)) {
			continue
		}

		if err := v.table.Interrupt(); err != nil {
			return err
		}
		if err := v.visit(v.analyzedBlock); err != nil {
			return fmt.Errorf("ANALYZE of rel %d: %w", v.table.Rel, err)
		}
		v.rest()
	}
	return nil
}
