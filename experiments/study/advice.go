package study

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"tornpage/engine/page"
	"tornpage/experiments/harness/setting"
	"tornpage/experiments/study/internal/describe"
	"tornpage/faults"
	"tornpage/internal/format"
)

// The gains for which a change of postgresql.conf is recommended.
const leastSpeedGain, leastWALSaving = 0.05, 0.1

// recommend chooses the best safe arm, and the lines of postgresql.conf that the server should get.
func (r *Result) recommend() {
	if r.recommended = r.bestArm(); r.recommended != nil {
		r.Baseline.PostgresConf, _ = r.postgresLines(r.recommended)
	} else if r.risksTornPages(r.baseline) {
		r.Baseline.PostgresConf = []string{"full_page_writes = on"}
	}
}

// advice returns the sentences on postgresql.conf.
func (r *Result) advice() (sentences []string) {
	if r.Baseline == nil {
		return nil
	}
	if slices.ContainsFunc(r.Arms, r.risksTornPages) || r.risksTornPages(r.baseline) {
		sentences = append(sentences, "Do not run with full_page_writes = off: "+
			"a power cut can tear a page on most disks, and on Linux, kill -9 can tear one on any disk.")
	}

	switch {
	case r.recommended != nil:
		sentences = append(sentences, "The best safe arm is "+r.recommended.Name+r.statedConditions()+". Put this in postgresql.conf:")
	case r.risksTornPages(r.baseline):
		sentences = append(sentences, "Put this in postgresql.conf:")
	case r.isUnreliable(): // the headline says why
	case !r.predictsSpeed():
		sentences = append(sentences, "No change to postgresql.conf is recommended, because its effect on speed is not predicted.")
	case len(r.candidates(r.currentArm())) > 0:
		sentences = append(sentences, "Leave postgresql.conf as it is: no safe change to it that was tried is clearly better.")
	case len(r.Arms) > 1:
		sentences = append(sentences,
			"No change to postgresql.conf is recommended, because no arm differs from your server in that file alone.")
	}
	return append(sentences, r.Baseline.PostgresConf...)
}

// isStated reports whether the user has declared a setting to be a fact about the server: all
// arms have one value, which no factor gave them. A varied setting only asks what would happen.
func (r *Result) isStated(key string) bool {
	var values []string
	for _, a := range r.Arms {
		if a.run.Has(key) {
			values = append(values, a.server.Given.Lookup(key))
		}
	}

	varied := slices.ContainsFunc(r.study.Factors, func(f Factor) bool {
		return slices.ContainsFunc(f.Levels, func(l Level) bool {
			return slices.ContainsFunc(l.Settings, func(kv faults.KV) bool { return strings.EqualFold(kv.Key, key) })
		})
	})
	return !varied && len(slices.Compact(values)) == 1
}

// statedConditions names the stated settings in which the recommended arm differs from the calibration file.
func (r *Result) statedConditions() string {
	var conditions []string
	for _, key := range r.recommended.server.Differences {
		if _, ok := r.recommended.postgresLine(key); !ok {
			conditions = append(conditions, key+"="+r.recommended.server.Given.Lookup(key))
		}
	}
	if len(conditions) == 0 {
		return ""
	}
	return ", given " + format.List(conditions)
}

// risksTornPages reports whether an arm's settings could tear pages on the server's own disk,
// whatever disk the arm has.
func (r *Result) risksTornPages(a *Arm) bool {
	const key = "disk.sector"
	size, _ := faults.Lookup(r.study.Server.file().Settings, key)
	if r.isStated(key) {
		for _, arm := range r.Arms { // the baseline runs without the stated value
			size = cmp.Or(arm.server.Given.Lookup(key), size)
		}
	}

	sector, _ := faults.ParseBytes(size)
	killsTear := !slices.ContainsFunc(r.Arms, (*Arm).rulesOutTornKills)
	return a.run.Scenario.Design().Name == "local" && !a.run.IsOn("fpw") && (sector < page.Size || killsTear)
}

// currentArm returns the arm with the server's postgresql.conf on the stated hardware. If the
// study has none, it is the baseline, unless the stated settings make that incomparable.
func (r *Result) currentArm() *Arm {
	for _, a := range r.Arms {
		if lines, complete := r.postgresLines(a); complete && len(lines) == 0 {
			return a
		}
	}

	onlyPostgresConf := func(a *Arm) bool {
		return !slices.ContainsFunc(a.server.Differences, func(key string) bool {
			_, ok := a.postgresLine(key)
			return !ok && key != "disk.sector" && key != setting.TornWritesKey // they change no figure
		})
	}
	if slices.ContainsFunc(r.Arms, onlyPostgresConf) {
		return cmp.Or(r.estimatedBaseline, r.baseline)
	}
	return nil
}

// candidates returns the arms that differ from current, which may be nil, only in postgresql.conf.
func (r *Result) candidates(current *Arm) (arms []*Arm) {
	for _, a := range r.Arms {
		lines, complete := r.postgresLines(a)
		if complete && len(lines) > 0 && current != nil && a.hasSameLoad(current) {
			arms = append(arms, a)
		}
	}
	return arms
}

// hasSameLoad reports whether two arms run the same workload under the same faults.
func (a *Arm) hasSameLoad(other *Arm) bool {
	differentParam := slices.ContainsFunc(slices.Concat(a.server.Given.Plan.Params, other.server.Given.Plan.Params), func(kv faults.KV) bool {
		return !describe.SameValue(a.server.Given.Lookup(kv.Key), other.server.Given.Lookup(kv.Key))
	})
	sameFaults := fmt.Sprint(a.run.Plan.Steps) == fmt.Sprint(other.run.Plan.Steps)
	return a.run.Scenario.Name == other.run.Scenario.Name && sameFaults && !differentParam
}

// bestArm returns the safe candidate that improves most on the current arm, or nil.
func (r *Result) bestArm() (best *Arm) {
	if !r.predictsSpeed() {
		return nil
	}
	current := r.currentArm()
	for _, a := range r.candidates(current) {
		if r.risksTornPages(a) || a.losesMoreThan(current) {
			continue
		}
		worthChanging := r.risksTornPages(current) || a.improves(current)
		if worthChanging && (best == nil || a.improves(best)) {
			best = a
		}
	}
	return best
}

// losesMoreThan reports whether power cuts did harm to the arm that the server does not accept today.
func (a *Arm) losesMoreThan(current *Arm) bool {
	acceptsRollbacks := current.commitsAsynchronously()
	return slices.ContainsFunc(a.crashes(), func(t Trial) bool {
		return t.Outcome.harms() && (t.Outcome != RolledBack || !acceptsRollbacks)
	})
}

// improves reports whether the arm is faster than another, or writes less WAL at about the same
// speed. A difference counts only if its interval excludes zero.
func (a *Arm) improves(other *Arm) bool {
	speed := a.Ratio(other, Throughput).Median
	faster := speed > 1+leastSpeedGain && a.differs(other, Throughput)
	if a.Capacity != nil && other.Capacity != nil && a.Capacity.Headroom > 0 {
		speed = a.Capacity.Throughput / other.Capacity.Throughput
		faster = speed > 1+leastSpeedGain
	}

	lessWAL := a.Ratio(other, WALBytes).Median < 1-leastWALSaving && a.differs(other, WALBytes)
	return faster || lessWAL && speed > 1-leastSpeedGain/2
}

// postgresLines returns the lines of postgresql.conf that turn the server into the arm. complete is
// false if that also takes another design, or hardware or settings that the user has not stated.
func (r *Result) postgresLines(a *Arm) (lines []string, complete bool) {
	for _, key := range a.server.Differences {
		line, ok := a.postgresLine(key)
		switch {
		case line != "":
			lines = append(lines, line)
		case !ok && !r.isStated(key):
			return nil, false
		}
	}
	return lines, a.run.Scenario.Design().Name == "local"
}

// postgresLine returns the line of postgresql.conf that gives a setting the arm's value, or "" if it
// follows from another line. ok is false for hardware, for a value that the server would
// refuse, and for a setting that gives up a guarantee, such as synchronous_commit.
func (a *Arm) postgresLine(key string) (line string, ok bool) {
	s, given := a.server.File, a.server.Given.Lookup(key)
	size, _ := faults.ParseBytes(given)
	name := strings.Join(faults.PostgresNames(key), "")

	switch key {
	case "wal.kept":
		return "", true
	case "fpw":
		given = map[bool]string{true: "on", false: "off"}[a.run.IsOn(key)]
	case "wal.compression":
		if s.Version == 14 && given == "pglz" { // a boolean in that version
			given = "on"
		} else if s.Version == 14 && given != "off" {
			return "", false
		}
	case "checkpoint.time":
		timeout := a.server.StatedCycle()
		if timeout < 30*time.Second { // PostgreSQL's minimum
			return "", false
		}
		given = fmt.Sprintf("%.0fs", timeout.Seconds())
	case "checkpoint.bytes":
		if size == 0 { // PostgreSQL always has a limit
			return "", false
		}
		name = "max_wal_size"
		given = cmp.Or(a.Settings[name], fmt.Sprintf("%.0fMB", math.Ceil(float64(size)/mebibyte*(1+a.run.Number("checkpoint.target")/100))))
	case "checkpoint.target":
		given = fmt.Sprintf("%.2f", a.run.Number(key)/100)
	case "pool.pages":
		// More shared_buffers may need memory that the machine does not have.
		inFile, _ := faults.Lookup(s.Settings, key)
		if present, _ := faults.ParseBytes(inFile); size > present {
			return "", false
		}
		fallthrough
	case "checkpoint.flush-after", "writer.flush-after":
		given = fmt.Sprintf("%dkB", size*page.Size/1024)
	case "wal.buffer":
		given = fmt.Sprintf("%dkB", size/1024)
	default:
		return "", false
	}
	return name + " = " + given, true
}
