package runs

import (
	"encoding/csv"
	"errors"
	"os"
	"slices"
	"strconv"

	"tornpage/cmd/tornpage/internal/app"
	"tornpage/experiments"
	"tornpage/experiments/scenario"
	"tornpage/faults"
	"tornpage/internal/outfile"
)

// seedCSV is the file of --csv, with one row per seed. A resumed hunt keeps the rows
// that the file has for its earlier seeds. A nil seedCSV writes nothing.
type seedCSV struct {
	name      string
	file      *outfile.File
	writer    *csv.Writer
	firstSeed uint64
	rows      uint64     // written so far
	earlier   [][]string // rows of consecutive seeds from firstSeed, until they are copied

	// Each of these has a column after experiments.Columns.
	demands []scenario.Guarantees
	figures []experiments.Figure
}

// openCSV starts the file that --csv names. The old one stays in place until close.
func (f *huntFlags) openCSV(sc experiments.Scenario, first faults.Plan) (*seedCSV, error) {
	if f.csv == "" {
		return nil, nil
	}

	file, err := outfile.Create(f.csv)
	if err != nil {
		return nil, app.Unknown(err, "give another file with --csv")
	}

	c := &seedCSV{name: f.csv, file: file, writer: csv.NewWriter(file), firstSeed: f.seed, demands: demandedBy(first)}
	if f.statements != nil {
		c.figures = experiments.Figures()
	}
	if f.resume != "" {
		c.earlier = readSeedRows(f.csv, sc.Name, f.seed, c.columns())
	}
	return c, c.writer.Write(c.columns())
}

func (c *seedCSV) columns() []string {
	columns := experiments.Columns()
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
func (c *seedCSV) cells(r *experiments.Row) []string {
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
	header, _ := reader.Read()
	isOlderHeader := slices.Equal(header, experiments.Columns()) // earlier releases had no columns for demands
	if !isOlderHeader && !slices.Equal(header, columns) {
		return nil
	}

	for seed := firstSeed; ; seed++ {
		row, err := reader.Read()
		if err != nil || row[0] != scenarioName || row[1] != strconv.FormatUint(seed, 10) {
			return rows
		}
		rows = append(rows, append(row, make([]string, len(columns)-len(row))...))
	}
}

// copyEarlier writes the old rows of the seeds that this process has skipped. Only its first call does anything.
func (c *seedCSV) copyEarlier(skipped uint64) error {
	rows := c.earlier[:min(skipped, uint64(len(c.earlier)))]
	c.earlier = nil
	if len(rows) == 0 {
		return nil
	}

	c.rows += uint64(len(rows))
	return c.writer.WriteAll(rows)
}

// write adds the row of the next seed.
func (c *seedCSV) write(r *experiments.Row) error {
	if c == nil {
		return nil
	}
	if err := c.copyEarlier(r.Seed - c.firstSeed); err != nil {
		return err
	}

	c.rows++
	return c.writer.Write(c.cells(r))
}

// close replaces the old file, and warns if the new one lacks some of the seeds that the hunt has finished.
func (c *seedCSV) close(a *app.App, seeds uint64) error {
	if c == nil {
		return nil
	}

	err := c.copyEarlier(seeds)
	if c.rows < seeds {
		a.Warn("%s has rows for only %s of %s; the others ran in an earlier process", c.name, app.Count(c.rows), app.Plural(seeds, "seed"))
	}

	c.writer.Flush()
	return errors.Join(err, c.writer.Error(), c.file.Commit())
}
