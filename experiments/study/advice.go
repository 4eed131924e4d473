package study

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"tornpage/engine/page"
	"tornpage/faults"
)

// The gains for which a change of postgresql.conf is recommended.
const leastSpeedGain, leastWALSaving = 0.05, 0.1

// advice returns the sentences on recovery time and postgresql.conf, and sets Baseline.PostgresConf.
func (r *Result) advice() (sentences []string) {
	if r.Baseline == nil {
		return nil
	}
	sentences = append(sentences, r.recoveryTimes())
	if slices.ContainsFunc(r.Arms, (*Arm).risksTornPages) || r.baseline.risksTornPages() {
		sentences = append(sentences, "Do not run with full_page_writes = off: "+
			"a disk that writes less than 8 KiB atomically can tear pages in a power cut. "+
			"If your whole storage stack guarantees 8 KiB, as ZFS does, add --set disk.sector=8KiB.")
	}
	var lines []string
	if best := r.bestArm(); best != nil {
		lines, _ = best.postgresLines(r.study.Server)
		sentences = append(sentences, "The best safe arm is "+best.Name+". Put this in postgresql.conf:")
	} else if r.baseline.risksTornPages() {
		lines = []string{"full_page_writes = on"}
		sentences = append(sentences, "Put this in postgresql.conf:")
	} else if r.Baseline.Matches {
		sentences = append(sentences, "Leave postgresql.conf as it is: no safe change to it that was tried is clearly better.")
	}
	r.Baseline.PostgresConf = append(r.Baseline.PostgresConf, lines...)
	return append(sentences, lines...)
}

func (r *Result) recoveryTimes() string {
	phrases := r.groupArms(func(a *Arm) string {
		if s := a.Metrics[Recovery]; s.N > 0 {
			return FormatNumber(s.Median/1000) + " s"
		}
		return ""
	})
	if len(phrases) == 0 {
		return "Recovery time: not measured; a study without --estimate gives it for each arm that restarts."
	}
	return "Recovery time after a power cut in the middle of a checkpoint cycle: " + strings.Join(phrases, "; ") + "."
}

func (a *Arm) isOn(key string) bool {
	return faults.NewValues("", []faults.KV{{Key: key, Value: a.value(key)}}).Bool(key, false)
}

// risksTornPages reports whether the arm is PostgreSQL without page images on a disk that can tear pages.
func (a *Arm) risksTornPages() bool {
	sector, _ := faults.ParseBytes(a.value("disk.sector"))
	return a.scenario.Design().Name == "local" && !a.isOn("fpw") && sector < page.Size
}

// bestArm returns the safe arm that improves most on the baseline by changes to postgresql.conf alone, or nil.
// Speed decides, and between arms of about the same speed the WAL volume does.
func (r *Result) bestArm() (best *Arm) {
	if !r.Baseline.Matches {
		return nil
	}
	improves := func(a, on *Arm) bool {
		speed := a.Metrics[Throughput].Median / on.Metrics[Throughput].Median
		if a.Capacity != nil && on.Capacity != nil {
			speed = a.Capacity.Throughput / on.Capacity.Throughput
		}
		lessWAL := a.Metrics[WALBytes].Median < (1-leastWALSaving)*on.Metrics[WALBytes].Median
		return speed > 1+leastSpeedGain || speed > 1-leastSpeedGain/2 && lessWAL
	}
	current := cmp.Or(r.observedArm(), r.estimatedBaseline, r.baseline)
	for _, a := range r.Arms {
		lines, complete := a.postgresLines(r.study.Server)
		if !complete || len(lines) == 0 || a.risksTornPages() || a.harm() != "" {
			continue
		}
		if best == nil && current.risksTornPages() || improves(a, cmp.Or(best, current)) {
			best = a
		}
	}
	return best
}

// postgresLines returns the lines of postgresql.conf that turn the server into the arm. complete
// is false if that takes other hardware or another design, or gives up a guarantee such as synchronous_commit.
func (a *Arm) postgresLines(s *Server) (lines []string, complete bool) {
	for _, key := range a.differences {
		given, _ := faults.Lookup(a.givenConfig, key)
		size, _ := faults.ParseBytes(given)
		name := strings.Join(faults.PostgresNames(key), "")
		switch key {
		case "disk.sector", "wal.kept":
			continue
		case "fpw":
			given = map[bool]string{true: "on", false: "off"}[a.isOn(key)]
		case "wal.compression":
			if s.version == 14 && given == "pglz" { // a boolean in that version
				given = "on"
			} else if s.version == 14 && given != "off" {
				return nil, false
			}
		case "checkpoint.time":
			timeout := faults.NewValues("", a.givenConfig).Duration(key, 0, 0, faults.Never)
			if timeout < 30*time.Second { // PostgreSQL's minimum
				return nil, false
			}
			given = fmt.Sprintf("%.0fs", timeout.Seconds())
		case "checkpoint.bytes":
			name = "max_wal_size"
			given = cmp.Or(a.Settings[name], fmt.Sprintf("%.0fMB", math.Ceil(float64(size)/mebibyte*(1+a.number("checkpoint.target")/100))))
		case "checkpoint.target":
			given = fmt.Sprintf("%.2f", a.number(key)/100)
		case "pool.pages", "checkpoint.flush-after", "writer.flush-after":
			given = fmt.Sprintf("%dkB", size*page.Size/1024)
		case "wal.buffer":
			given = fmt.Sprintf("%dkB", size/1024)
		default:
			return nil, false
		}
		lines = append(lines, name+" = "+given)
	}
	return lines, a.scenario.Design().Name == "local"
}
