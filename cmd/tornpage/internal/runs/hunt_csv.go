package runs

import (
	"encoding/csv"
	"os"
	"slices"
	"strconv"

	"tornpage/cmd/tornpage/internal/app"
	"tornpage/experiments"
	"tornpage/experiments/harness/narrative"
	"tornpage/experiments/harness/search"
	"tornpage/experiments/scenario"
	"tornpage/internal/format"
	"tornpage/internal/outfile"
)

// seedCSV is the file of --csv, with one row per seed. A resumed hunt keeps the rows
// that the file has for its earlier seeds. A nil seedCSV writes nothing.
type seedCSV struct {
	name      string
	file      *outfile.File // nil before the first row
	firstSeed uint64
	rows      uint64     // written so far
	earlier   [][]string // rows of consecutive seeds from firstSeed, until they are copied

	// Each of these has a column after search.Columns.
	demands []scenario.Guarantees
	figures []narrative.Figure
}

// openCSV prepares the file that --csv names. The old one stays in place until the first row.
func (f *huntFlags) openCSV(sc experiments.Scenario) *seedCSV {
	if f.csv == "" {
		return nil
	}

	c := &seedCSV{name: f.csv, firstSeed: f.seed, demands: demandedBy(f.first)}
	if f.statements != nil {
		c.figures = narrative.Figures
	}
	if f.resume != "" {
		c.earlier = readSeedRows(f.csv, sc.Name, f.seed, c.columns())
	}
	return c
}

func (c *seedCSV) columns() []string {
	columns := search.Columns()
	for _, g := range c.demands {
		columns = append(columns, "demand_"+g.String())
	}
	for _, f := range c.figures {
		name := "statement_" + string(f.Kind)
		if f.IsDuration() {
			name += "_ns"
		}
		columns = append(columns, name)
	}
	return columns
}

// cells returns a seed's values in the order of columns. That of a statement is empty if the run had none.
func (c *seedCSV) cells(r *search.Row) []string {
	cells := r.Cells()
	for _, g := range c.demands {
		cells = append(cells, r.Demands[g.String()].Result())
	}
	for _, f := range c.figures {
		cell := ""
		if value, happened := f.Value(r.Statements); happened {
			cell = strconv.FormatInt(value, 10)
		}
		cells = append(cells, cell)
	}
	return cells
}

// readSeedRows returns the rows of a file for as long as they are those of a scenario's consecutive seeds.
// It reports no errors, because close warns about all rows that are missing.
func readSeedRows(name, scenarioName string, firstSeed uint64, columns []string) (rows [][]string) {
	if info, err := os.Stat(name); err != nil || !info.Mode().IsRegular() { // reading a pipe would block
		return nil
	}
	file, err := os.Open(name)
	if err != nil {
		return nil
	}
	defer file.Close()

	reader := csv.NewReader(file)
	if header, _ := reader.Read(); !slices.Equal(header, columns) {
		return nil
	}

	for seed := firstSeed; ; seed++ {
		row, err := reader.Read()
		if err != nil || row[0] != scenarioName || row[1] != strconv.FormatUint(seed, 10) {
			return rows
		}
		rows = append(rows, row)
	}
}

// add puts rows into the file at once, so that a killed hunt keeps them. Its first call replaces
// the old file, and copies from it the rows of the seeds that this process has skipped.
func (c *seedCSV) add(skipped uint64, rows ...[]string) (err error) {
	c.rows += uint64(len(rows))
	if c.file == nil {
		if c.file, err = outfile.Create(c.name); err != nil {
			return app.Unknown(err, "choose another file with --csv")
		}
		copied := c.earlier[:min(skipped, uint64(len(c.earlier)))]
		c.rows += uint64(len(copied))
		rows = slices.Concat([][]string{c.columns()}, copied, rows)
	}

	_ = csv.NewWriter(c.file).WriteAll(rows) // Publish reports a failed write
	if err := c.file.Publish(); err != nil {
		return app.Unknown(err, "choose another file with --csv")
	}
	return nil
}

// write adds the row of the next seed.
func (c *seedCSV) write(r *search.Row) error {
	if c == nil {
		return nil
	}
	return c.add(r.Seed-c.firstSeed, c.cells(r))
}

// close warns if the file lacks some of the seeds that the hunt has finished.
func (c *seedCSV) close(a *app.App, seeds uint64) error {
	if c == nil {
		return nil
	}
	if err := c.add(seeds); err != nil {
		return err
	}

	if c.rows < seeds {
		a.Warn("%s has rows for only %s of %s; the others ran in an earlier process", c.name, format.Count(c.rows), format.Plural(seeds, "seed"))
	}
	return c.file.Commit()
}
