package calibrate

import (
	"fmt"
	"math"
	"slices"

	"tornpage/experiments/study"
	"tornpage/internal/format"
)

// origin says how a value was obtained.
type origin string

const (
	observed origin = "observed"
	fitted   origin = "fitted"
	assumed  origin = "assumed"
)

// setting is a line of the output that a study uses.
type setting struct {
	Name    string `json:"name"`
	Value   string `json:"value"`
	Origin  origin `json:"origin"`
	Meaning string `json:"meaning,omitempty"`
}

// figure describes the server's load, for people.
type figure struct {
	Name   string  `json:"name"`
	Value  float64 `json:"value"`
	Unit   string  `json:"unit"`
	Origin origin  `json:"origin"`
}

// profile is the result of a calibration. Its JSON form is the output of --json.
type profile struct {
	Version  int       `json:"postgresql_version"`
	Seconds  float64   `json:"observed_s"`
	Settings []setting `json:"settings"`
	Figures  []figure  `json:"figures"`
	Gaps     []string  `json:"gaps"` // what could not be observed, and what a study loses by it

	observations
	// The totals and the mean sessions of whole checkpoint cycles, or of all intervals if there are none.
	sum      counters
	sessions gauges
	samples  float64
	inputs   inputs
}

// observations is everything that was read of a server.
type observations struct {
	description
	*recording
	growth     float64     // bytes by which the databases grew
	statements float64     // that clients ran; 0 without pg_stat_statements
	machine    *machineUse // nil for a remote server
	wal        *walSample  // nil if no WAL was read
	pgbench    *pgbenchLog // nil without --pgbench-log
}

// set adds a setting, or replaces it.
func (p *profile) set(name, value string, from origin, meaning string) {
	s := setting{name, value, from, meaning}
	if i := slices.IndexFunc(p.Settings, func(s setting) bool { return s.Name == name }); i >= 0 {
		p.Settings[i] = s
	} else {
		p.Settings = append(p.Settings, s)
	}
}

// setBaseline adds a figure that a study compares with, or otherwise needs of the real server.
func (p *profile) setBaseline(name string, value float64, from origin, meaning string) {
	p.set(study.BaselinePrefix+name, fmt.Sprintf("%.6g", value), from, meaning)
}

func (p *profile) report(name string, value float64, unit string, from origin) {
	p.Figures = append(p.Figures, figure{name, value, unit, from})
}

func (p *profile) note(format string, args ...any) {
	p.Gaps = append(p.Gaps, fmt.Sprintf(format, args...))
}

func (p *profile) throughput() float64 { return p.sum[transactions] / p.sum[seconds] }

func throughputOf(intervals []interval) float64 {
	sum := total(intervals)
	return sum[transactions] / sum[seconds]
}

// writeShare returns the share of transactions that write. Subtransactions take XIDs too, so it is an upper bound.
func (p *profile) writeShare() float64 {
	return min(max(p.sum[writingTransactions]/p.sum[transactions], 0.001), 1)
}

// perWrite returns a counter per writing transaction.
func (p *profile) perWrite(c counter) float64 { return p.sum[c] / p.sum[transactions] / p.writeShare() }

// fewestWrites is the number of writing transactions below which a server counts as idle.
const fewestWrites = 50

// newProfile describes a server from what was observed, with first guesses for the inputs that tune fits.
func newProfile(version int, o observations) (*profile, error) {
	all := total(o.intervals)
	if len(o.intervals) == 0 && o.lastError != nil {
		return nil, &refusal{"the statistics could not be read: " + o.lastError.Error(), "check the server's log"}
	}
	if all[writingTransactions] < fewestWrites || all[transactions] == 0 || all[walBytes] == 0 {
		return nil, &refusal{fmt.Sprintf("the server was idle: %s wrote in %.0f s, and at least %d are needed",
			format.Plural(int(all[writingTransactions]), "transaction"), all[seconds], fewestWrites),
			"run it during your usual load, or raise --for"}
	}
	o.trimIdle()
	intervals, cycles := o.wholeCycles()
	const shortShare = 0.4
	steady := math.Abs(throughputOf(intervals)/throughputOf(o.intervals)-1) < 0.25
	if !steady && float64(len(intervals)) < shortShare*float64(len(o.intervals)) { // on a full disk, fast and slow cycles alternate
		intervals, cycles = o.intervals, 0
	}
	p := &profile{Version: version, Seconds: all[seconds], Gaps: []string{}, observations: o,
		sum: total(intervals), sessions: meanSessions(intervals), samples: float64(len(intervals))}
	if p.sum[transactions] == 0 || p.sum[walBytes] == 0 { // the statistics of a short burst came late
		p.sum = all
	}
	for _, name := range parameters {
		if name != "autovacuum" || o.settings[name] == "off" { // a study would warn that "on" has no effect
			p.set(name, o.settings[name], observed, "")
		}
	}
	if !steady {
		p.note("Throughput differed by more than a quarter between checkpoint cycles, so its mean is uncertain. Raise --for.")
	}
	p.addClients()
	p.addTransactions()
	p.addWAL()
	p.addPages(cycles)
	p.addCheckpoints(cycles)
	p.addMachine()
	p.addDisk()
	p.guessInputs()
	p.setInputs()
	p.addBaseline()
	if o.discarded > 0 {
		p.note("The figures leave out %s with a statistics reset, a restart or a lost connection.", format.Plural(o.discarded, "interval"))
	}
	return p, nil
}

func (p *profile) addCheckpoints(cycles int) {
	if cycles == 0 {
		p.note("Too few checkpoints began while the server was watched to average over whole cycles. " +
			"WAL per transaction falls during each cycle, so its mean may be far off. Raise --for.")
		return
	}
	p.report("checkpoint distance", p.sum[walBytes]/float64(cycles)/(1<<20), "MiB", observed)
	p.report("checkpoint interval", p.sum[seconds]/float64(cycles), "s", observed)
	p.report("checkpoint writes", p.sum[checkpointPages]/p.sum[seconds], "pages/s", observed)
	p.report("whole cycles watched", float64(cycles), "", observed)
}

func (p *profile) addBaseline() {
	p.setBaseline("version", float64(p.Version), observed, "")
	p.setBaseline("throughput", p.throughput(), observed, "txn/s")
	p.setBaseline("wal-bytes", p.sum[walBytes]/p.sum[transactions], observed, "per transaction")
	// By Little's law. So many sightings of a waiting session leave an error of about a tenth.
	const fewestSightings = 100
	if p.sessions[committing]*p.samples*sessionCounts < fewestSightings || p.settings["synchronous_commit"] == "off" {
		p.note("Too few sessions were seen waiting for the WAL to tell the commit latency, " +
			"so a study has no figure to check the fit with. Raise --for.")
		return
	}
	latency := 1000 * p.sessions[committing] / (p.throughput() * p.writeShare())
	p.report("commit latency", latency, "ms", observed)
	p.setBaseline("commit-ms", latency, observed, "mean; held back as a check")
}
