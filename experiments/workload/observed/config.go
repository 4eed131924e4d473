package observed

import (
	"fmt"

	"tornpage/engine/page"
	"tornpage/experiments/harness/setting"
	"tornpage/experiments/scenario"
)

// one is 1 in the thousandths that fractional settings are read in.
const one = 1000

// classNames are the middle parts of the settings observed.CLASS.pages and observed.CLASS.changes.
var classNames = [...]string{"hot", "warm", "cold"}

// class is a set of equally popular pages.
type class struct {
	pages   int64
	changes int64 // thousandths of a page per writing transaction
}

type config struct {
	classes                 [len(classNames)]class
	writes, statements      int64 // thousandths
	recordBytes, addedBytes int64
	forcedBytes             int64 // the part of recordBytes that wal_compression shrinks
	imageBytes              int64
	compressed              int64 // thousandths of imageBytes
	lockRows                int64 // thousandths; with a fraction, the last row is less popular
	scale                   int64 // real pages that each simulated page stands for
}

// checkedConfig replaces the settings in checked runs.
var checkedConfig = config{
	classes: [...]class{{1, one / 2}, {2, one / 2}, {4, one}},
	writes:  9 * one / 10, statements: 4 * one, recordBytes: 900, addedBytes: 300, imageBytes: 1200, compressed: one / 2, lockRows: 4 * one,
}

func readConfig(v *scenario.Values) (c config) {
	param := func(name, help string) scenario.Field { return v.Param("observed."+name, help).In(scenario.Measured) }
	c.writes = param("writes", "share of the transactions that write").Runtime().Thousandths(one, 1, one)
	c.statements = param("statements", "statements per transaction, with BEGIN and COMMIT").Runtime().Thousandths(7*one, one, 1000*one)
	c.recordBytes = param("record-bytes", "WAL per writing transaction, without page images").Runtime().Int(500, 0, 1<<24)
	c.forcedBytes = param("forced-bytes", "part of observed.record-bytes that is page images of index builds and table rewrites").
		Runtime().Int(0, 0, 1<<24)
	c.addedBytes = param("added-bytes", "growth of the data per writing transaction").Runtime().Int(50, 0, 1<<24)
	c.lockRows = param("lock-rows", "contended rows, of which each writing transaction locks one; 0: none").
		Thousandths(0, 0, 10_000*one)
	c.imageBytes = param("image-bytes", "size of an uncompressed page image").Int(7600, 600, page.Size)
	defaults := [...]class{{}, {}, {2000, one}}
	for i, name := range classNames {
		c.classes[i].pages = param(name+".pages", "pages in the "+name+" class").Int(defaults[i].pages, 0, 80_000_000)
		c.classes[i].changes = param(name+".changes", name+" pages that a writing transaction changes").Runtime().
			Thousandths(defaults[i].changes, 0, 10_000*one)
	}
	c.compressed = param("compressed", "size of a compressed page image, as a share of the uncompressed one").Thousandths(400, 1, one)
	c.scale = param("scale", "factor by which a study divided the page classes; sessions then meet in rows as rarely as before").
		Runtime().Int(1, 1, 1<<30)
	return c
}

func divideData(s scenario.Sizes, factor float64) float64 {
	for _, name := range classNames {
		s.Divide("observed."+name+".pages", factor, 1)
	}
	s.Set("observed.scale", fmt.Sprint(int64(factor)))
	return factor
}

// unscaledVacuum keeps autovacuum as rare in a scaled-down run as at full size, because the workload imitates vacuum's WAL itself.
func unscaledVacuum() []scenario.Setting {
	nap := scenario.Common("vacuum.nap")
	nap[0].Scaling = setting.Scaling{Kind: setting.Unscaled}
	return nap
}
