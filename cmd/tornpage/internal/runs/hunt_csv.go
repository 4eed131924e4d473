package runs

import (
	"encoding/csv"
	"errors"
	"os"
	"slices"
	"strconv"

	"tornpage/cmd/tornpage/internal/app"
	"tornpage/experiments"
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
}

// openCSV starts the file that --csv names. The old one stays in place until close.
func (f *huntFlags) openCSV(sc experiments.Scenario) (*seedCSV, error) {
	if f.csv == "" {
		return nil, nil
	}

	file, err := outfile.Create(f.csv)
	if err != nil {
		return nil, app.Unknown(err, "give another file with --csv")
	}

	c := &seedCSV{name: f.csv, file: file, writer: csv.NewWriter(file), firstSeed: f.seed}
	if f.resume != "" {
		c.earlier = readSeedRows(f.csv, sc.Name, f.seed)
	}
	return c, c.writer.Write(experiments.Columns())
}

// readSeedRows returns the rows of a file for as long as they are those of a scenario's consecutive seeds.
// It reports no errors, because close warns about all rows that are missing.
func readSeedRows(name, scenario string, firstSeed uint64) (rows [][]string) {
	if info, err := os.Stat(name); err != nil || !info.Mode().IsRegular() { // reading a pipe would block
		return nil
	}
	file, err := os.Open(name)
	if err != nil {
		return nil
	}
	defer file.Close()

	reader := csv.NewReader(file)
	if header, _ := reader.Read(); !slices.Equal(header, experiments.Columns()) {
		return nil
	}

	for seed := firstSeed; ; seed++ {
		row, err := reader.Read()
		if err != nil || row[0] != scenario || row[1] != strconv.FormatUint(seed, 10) {
			return rows
		}
		rows = append(rows, row)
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
	return c.writer.Write(r.Cells())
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
