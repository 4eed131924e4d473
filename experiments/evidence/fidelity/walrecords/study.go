package walrecords

import (
	"context"
	"strings"

	"tornpage/experiments/harness/resume"
	"tornpage/experiments/study/compare"
)

// Experiment compares the engine's log records with a real server's.
func Experiment() compare.Experiment {
	return compare.Experiment{
		Name:      "wal-records",
		Title:     "WAL records of single operations",
		Asks:      "Does each operation write the same WAL records as PostgreSQL, with the same lengths, images and holes?",
		Compares:  "type, length and full-page image of each WAL record of single statements",
		UsefulFor: "exactly what a statement writes to WAL",
		Run:       run,
	}
}

// job is one script with one set of settings.
type job struct {
	script
	settings
}

// name tells jobs apart in a journal, and for Job.Only.
func (j job) title() string {
	s := j.script.name
	if j.Checksums {
		s += ", checksums"
	}
	if j.Compression != "off" {
		s += ", " + j.Compression
	}
	return s
}

func jobs(j compare.Job) []job {
	var all []job
	for _, set := range []settings{{false, "off"}, {true, "off"}, {false, "pglz"}, {true, "pglz"}} {
		for _, sc := range scripts() {
			x := job{sc, set}
			if j.Short && !sc.short || set.Compression != "off" && !sc.images || !j.Selects(x.title()) {
				continue
			}
			all = append(all, x)
		}
	}
	return all
}

func run(ctx context.Context, j compare.Job) (*compare.Report, error) {
	all := jobs(j)
	j.Plan(len(all))
	found := map[key][]record{}
	for _, x := range all {
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		cases, err := resume.Once(j.Journal, x.title(), func() (map[string][]record, error) { return x.measure(j.Seed) })
		if err != nil {
			return nil, err
		}
		for name, list := range cases {
			found[key{name, x.Checksums, x.Compression, !strings.HasPrefix(name, "nofpw/")}] = list
		}
		j.Tell(x.title())
	}
	return newReport(j, found), nil
}

// measure runs the script on a server of its own.
func (x job) measure(seed uint64) (map[string][]record, error) {
	p, err := open(x.settings, seed)
	if err != nil {
		return nil, err
	}
	defer p.s.Close()
	x.script.run(p)
	return p.found, p.err
}
