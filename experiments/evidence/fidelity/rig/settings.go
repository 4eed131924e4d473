package rig

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/exp/stats"

	"tornpage/engine/page"
	"tornpage/experiments"
	"tornpage/experiments/evidence/fidelity/rig/rigcase"
	"tornpage/experiments/evidence/measured"
	"tornpage/experiments/study"
	"tornpage/faults"
)

// machine describes what all cases have in common. Each run begins right after a checkpoint,
// the measured machine had vm.dirty_expire_centisecs=60000, and a loop device queues 128 requests.
const machine = "cores=2 client.machine=writer checksums=off disk.profile=fast disk.queue=128 disk.writeback=10m warmup=0s"

const walSegment = 16 << 20

// flushDelayMS returns how much longer a write and its flush take than the emulated disk is set to take.
// The loop device, FUSE and the emulator's timers add that time.
func flushDelayMS() float64 {
	var delays []float64
	for _, r := range measured.Read(measured.RigFlush) {
		emulated := r.Float("sync_ms") + 1000/r.Float("iops")
		delays = append(delays, r.Float("write_and_flush_ms")-emulated)
	}
	return stats.Median(delays)
}

func (s *setup) design() string {
	switch {
	case s.HasStandby() || s.Replay:
		return "streaming"
	case s.Server == rigcase.MariaDB && !isOff(s.Parameters["innodb_doublewrite"]):
		return "doublewrite"
	}
	return "local"
}

func isOff(value string) bool {
	return slices.Contains([]string{"0", "off", "false"}, strings.ToLower(value))
}

// study returns the study that a user would run for the case. It sets only what describes
// the hardware, the workload and the server's configuration.
func (s *setup) study() (study.Study, error) {
	if s.SQLDir != rigcase.NoSQL || s.WarmupSeconds > 0 {
		return study.Study{}, errors.New("a case with sql or warmup has no matching study; predict it with tornpage calibrate")
	}
	sc, err := experiments.Find(s.design() + "/" + s.Workload)
	if err != nil {
		return study.Study{}, err
	}
	mbps := s.MBps
	if s.Server == rigcase.MariaDB {
		mbps /= 2 // InnoDB's pages have 16 KiB, so each takes twice as long to transfer
	}
	text := fmt.Sprintf("%s duration=%ds keys=%d clients=%d disk.layout=%s", machine, s.Seconds, s.Rows, s.Clients, s.Disks)
	limited := "disk"
	if s.Replay {
		limited = "disk.standby"
		text += fmt.Sprintf(" standby.sync=off disk.standby.cache=%d disk.standby.read=%.0fus", s.CacheMB<<20/page.Size, s.ReadMS*1000)
	}
	text += fmt.Sprintf(" %[1]s.sync=%.0[2]fus %[1]s.mbps=%.3[3]f %[1]s.iops=%[4]d", limited, (s.SyncMS+flushDelayMS())*1000, mbps, s.IOPS)
	if s.FileSystem == rigcase.Btrfs {
		text += " protection=copy-on-write cow.fs=btrfs"
	}
	text += fmt.Sprintf(" rate=%d", s.Rate)
	if s.HasStandby() {
		text += fmt.Sprintf(" net.cross=%.0fus", s.StandbyRoundTripMS*1000/2)
		text += " standby.init-zero=on" // it is fresh from a base backup
	}
	if s.Workload == rigcase.Sysbench {
		text += " sysbench.mode=write-only sysbench.dist=uniform"
	} else {
		text += " sql.protocol=simple"
	}
	translate := s.postgresSettings
	if s.Server == rigcase.MariaDB {
		translate = s.mariadbSettings
	}
	server, err := translate()
	return study.Study{Scenario: sc, Settings: append(study.Settings(text), server...), Seeds: 1, Crashes: study.NoCrashes}, err
}

// postgresSettings returns the server's parameters. Most keep their names, which a study
// accepts; it refuses those that it cannot model.
func (s *setup) postgresSettings() (settings []faults.KV, err error) {
	for _, name := range slices.Sorted(maps.Keys(s.Parameters)) {
		kv := faults.KV{Key: name, Value: s.Parameters[name]}
		var segments int64
		switch name {
		case "max_connections":
			continue
		case "max_wal_size":
			segments, err = s.checkpointSegments()
			kv = faults.KV{Key: "checkpoint.bytes", Value: fmt.Sprint(segments * walSegment)}
		case "min_wal_size":
			segments, err = countSegments(kv.Value)
			kv = faults.KV{Key: "wal.kept", Value: fmt.Sprint(segments)}
		}
		if err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		settings = append(settings, kv)
	}
	return settings, nil
}

// checkpointSegments returns the WAL segments between checkpoints, as PostgreSQL computes them.
func (s *setup) checkpointSegments() (int64, error) {
	target := 0.9
	if text, ok := s.Parameters["checkpoint_completion_target"]; ok {
		target, _ = strconv.ParseFloat(text, 64) // the study refuses an invalid one
	}
	segments, err := countSegments(s.Parameters["max_wal_size"])
	return max(1, int64(float64(segments)/(1+target))), err
}

// countSegments reads a size whose default unit is the megabyte.
func countSegments(size string) (int64, error) {
	if _, err := strconv.Atoi(size); err == nil {
		size += "MB"
	}
	bytes, err := faults.ParseBytes(size)
	return bytes / walSegment, err
}

// mariadbSettings imitates InnoDB with the PostgreSQL-like engine: no full-page images, no
// page cache, one double-write batch, and neither PostgreSQL's race for a row nor its checkpoints'
// late start. Its clustered index, undo log, purge and page cleaner are not modelled.
func (s *setup) mariadbSettings() ([]faults.KV, error) {
	settings := study.Settings("disk.cache=1 checkpoint.time=30s checkpoint.lag=0s row.race=off")
	if s.design() == "local" {
		settings = append(settings, faults.KV{Key: "fpw", Value: "off"})
	} else {
		settings = append(settings, faults.KV{Key: "doublewrite.batches", Value: "1"})
	}
	for _, name := range slices.Sorted(maps.Keys(s.Parameters)) {
		switch value := s.Parameters[name]; {
		case name == "innodb_buffer_pool_size":
			settings = append(settings, faults.KV{Key: "shared_buffers", Value: strings.ToUpper(value) + "B"})
		case name == "innodb_doublewrite", name == "innodb_log_file_size", name == "innodb_flush_log_at_trx_commit" && value == "1":
		default:
			return nil, fmt.Errorf("no setting of tornpage corresponds to %s=%s", name, value)
		}
	}
	return settings, nil
}
