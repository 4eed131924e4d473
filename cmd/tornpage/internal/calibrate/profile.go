package calibrate

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"tornpage/cmd/tornpage/internal/app"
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

	writeShare float64 // of the transactions, those that write and commit
	// unreportedBytes is the part of sum[walBytes] that only the WAL position showed. It is negative
	// if the statistics had WAL from before the watch, and 0 if WAL files said what the bytes were.
	unreportedBytes float64
}

// observations is everything that was read of a server.
type observations struct {
	description
	*recording
	growth     float64     // bytes by which the databases grew
	statements float64     // that clients ran; 0 without pg_stat_statements
	machine    *machineUse // nil for a remote server
	walParts   []walPart   // the WAL of the watch, as far as it was read
	wal        *walSample  // that of the averaged intervals, or else a copy from another time; nil if none was read
	walNote    string      // what the user must know about it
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

// originOf returns how a setting that was added before was obtained.
func (p *profile) originOf(name string) origin {
	return p.Settings[slices.IndexFunc(p.Settings, func(s setting) bool { return s.Name == name })].Origin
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

// perWrite returns a counter per writing transaction.
func (p *profile) perWrite(c counter) float64 { return p.sum[c] / p.sum[transactions] / p.writeShare }

// fewestWrites is the number of writing transactions below which a server counts as idle.
const fewestWrites = 50

// newProfile describes a server from what was observed, with first guesses for the inputs that tune fits.
func newProfile(version int, o observations) (*profile, error) {
	all := total(o.intervals)
	if len(o.intervals) == 0 && o.lastError != nil {
		return nil, &refusal{"the statistics could not be read: " + o.lastError.Error(), "check the server's log"}
	}
	if all[xids] < fewestWrites || all[transactions] == 0 || all[walBytes] == 0 {
		const busyRate = 100_000 // bytes of WAL per second
		state := "the server was idle"
		if all[walPosition] > busyRate*all[seconds] {
			state = "the server wrote WAL, but ended too few transactions"
		}
		return nil, &refusal{fmt.Sprintf("%s: %s wrote in %.0f s, and at least %d are needed", state,
			format.Plural(int(all[xids]), "transaction"), all[seconds], fewestWrites),
			"run it during your usual load, or raise --for"}
	}

	o.trimIdle()
	intervals, cycles := o.wholeCycles()
	const shortShare = 0.4
	steady := math.Abs(throughputOf(intervals)/throughputOf(o.intervals)-1) < 0.25
	if !steady && float64(len(intervals)) < shortShare*float64(len(o.intervals)) { // on a full disk, fast and slow cycles alternate
		intervals, cycles = o.intervals, 0
	}
	if sum := total(intervals); sum[transactions] == 0 || sum[walBytes] == 0 { // the statistics of a short burst came late
		intervals, cycles = o.intervals, 0
	}

	p := &profile{Version: version, Seconds: all[seconds], Gaps: []string{}, observations: o,
		sum: total(intervals), sessions: meanSessions(intervals), samples: total(intervals)[seconds] / samplePeriod.Seconds()}
	if p.sum[transactions] == 0 || p.sum[walBytes] == 0 { // even after the last write
		p.sum = all
	}
	p.addParameters()
	p.reconcileWAL(intervals)
	p.noteBursts(intervals)
	p.addWrites()
	p.addCommitMode()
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
	if isPermanent(o.lastError) {
		p.note("The watch ended early, because the statistics could no longer be read: %v.", o.lastError)
	}
	return p, nil
}

func newerVersionNote(version int) string {
	return fmt.Sprintf("PostgreSQL %d is newer than the versions that tornpage knows, so its statistics are read like those of %d",
		version, newestVersion)
}

func (d description) fsyncOff() bool { return d.settings["fsync"] == "off" }

func (p *profile) addParameters() {
	for _, name := range parameters {
		value, exists := p.settings[name]
		onlyIfOff := name == "autovacuum" || name == "fsync" // a study would warn that "on" has no effect
		if exists && (!onlyIfOff || value == "off") {
			p.set(name, value, observed, "")
		}
	}

	p.addChangedParameters()

	if p.Version == 14 {
		p.set("recovery_prefetch", "off", observed, "PostgreSQL 14 does not prefetch")
	}
	if p.Version > newestVersion {
		p.note("%s. Compare the figures with your own monitoring.", newerVersionNote(p.Version))
	}
	if p.fsyncOff() {
		p.note("fsync is off: commits do not wait for the disk, and a power failure can corrupt this server, even with page images. " +
			"A study always flushes, so the file has a disk on which that takes no time. The study's risk does not apply to this server.")
	}
}

// addChangedParameters adds the server's other parameters that matter, so that a study honours or refuses them.
func (p *profile) addChangedParameters() {
	var missing []string
	for _, name := range slices.Sorted(maps.Keys(p.changed)) {
		isFitted := strings.Contains(name, "vacuum") // its WAL is part of the observed workload
		matters, isKnown := app.ParameterMatters(name, p.changed[name])
		switch {
		case !matters || isFitted || slices.Contains(parameters, name):
		case !isKnown || slices.Contains(textParameters, name):
			missing = append(missing, name)
		default:
			p.set(name, p.changed[name], observed, "")
		}
	}

	if len(missing) > 0 {
		p.note("The server sets %s, which this file cannot describe. A study may therefore differ from the server.", strings.Join(missing, ", "))
	}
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
	if p.inputs.asynchronous || p.fsyncOff() { // commits wait for no flush
		return
	}

	// By Little's law. So many sightings of a waiting session leave an error of about a tenth.
	const fewestSightings = 100
	if p.sessions[committing]*p.samples*sessionCounts < fewestSightings {
		p.note("Too few sessions were seen waiting for the WAL to tell the commit latency, " +
			"so a study has no figure to check the fit with. Raise --for.")
		return
	}
	latency := 1000 * p.sessions[committing] / (p.throughput() * p.writeShare)
	p.report("commit latency", latency, "ms", observed)
	p.setBaseline("commit-ms", latency, observed, "mean; held back as a check")
}
