package study

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"tornpage/engine/page"
	"tornpage/experiments/dbrun/bench"
	"tornpage/experiments/harness/setting"
	"tornpage/experiments/scenario"
	"tornpage/experiments/scenario/protection"
	"tornpage/experiments/study/compare"
	"tornpage/experiments/study/internal/describe"
	"tornpage/experiments/study/internal/figures"
	"tornpage/faults"
)

// Keys of the metrics that show what a file system or a backup adds to the database's own I/O.
const (
	DeviceBytes = figures.DeviceBytes // written to the devices; DiskBytes counts the database's calls
	BackupBytes = "basebackup_bytes_per_txn"
)

// addStorageFigures adds replay lag, steadiness and device writes to a point.
func (p *Point) addStorageFigures(m *bench.Measurement) {
	addLagMetrics(p.Metrics, m)
	addSteadinessMetrics(p.Metrics, m)
	if m.Commits > 0 {
		p.Metrics[DeviceBytes] = float64(m.DeviceWriteBytes) / float64(m.Commits)
	}
	for _, at := range checkpointTimes(m) {
		p.Checkpoints = append(p.Checkpoints, at.Seconds())
	}
}

var deviceWrites = Metric{Key: DeviceBytes, Name: "device writes", Unit: "bytes/txn"}

// storageTables returns the tables of those figures that matter in this study.
func (r *Result) storageTables() (tables []compare.Table) {
	if r.showsSteadiness() {
		tables = append(tables, r.Table("Steadiness: throughput over a checkpoint cycle", steadinessMetrics...))
	}
	if r.has(CatchUp) || r.has(LongestStall) && len(r.study.Faults) > 0 {
		tables = append(tables, r.Table("Replication and availability", r.measured(replicationMetrics)...))
	}
	if r.has(LagMax) {
		tables = append(tables, r.Table("Replay lag", lagMetrics...))
	}
	if r.has(BackupBytes) || len(r.armsWith(protection.CopyOnWrite)) > 0 {
		tables = append(tables, r.Table("Below the database", r.measured([]Metric{
			deviceWrites, {Key: BackupBytes, Name: "backup reads", Unit: "bytes/txn"},
		})...))
	}
	return tables
}

// safetyConditions says what the arms without images depend on to keep their data.
func (r *Result) safetyConditions() []string {
	return []string{r.sectorAssumption(), r.atomicAssumption(), r.copyOnWriteAssumption(), r.btrfsAssumption()}
}

// imagelessSentences says what the arms without images give up.
func (r *Result) imagelessSentences() []string {
	return []string{r.backupCost(), r.rewindCost(), r.rewindNeedsHints(), r.unestimatedCosts()}
}

// hasPlainStorage reports whether the arm has none of the features that the validated setups lack.
func (a *Arm) hasPlainStorage() bool {
	return !a.run.Sets(protection.Key) && !a.run.Sets("standby.protection") && a.run.Number(describe.BackupKey) == 0
}

func (r *Result) armsWhere(holds func(*Arm) bool) []*Arm {
	return slices.DeleteFunc(slices.Clone(r.Arms), func(a *Arm) bool { return !holds(a) })
}

// armsWith returns the arms in which some server has a protection.
func (r *Result) armsWith(name string) []*Arm {
	return r.armsWhere(func(a *Arm) bool { return a.run.HasProtection(name) })
}

// omitsImages reports whether the arm overwrites pages in place, and has full-page writes off.
func (a *Arm) omitsImages() bool {
	return a.run.Has("checkpoint.flush-after") && a.run.Has("fpw") && !a.run.IsOn("fpw")
}

// canTearPages reports whether a power cut or a kill can tear a page of some server, without a double-write buffer to repair it.
func (a *Arm) canTearPages() bool {
	if !a.run.Has(protection.Key) {
		return true
	}

	values := scenario.NewValues(a.run.Plan, nil)
	chosen, device := protection.Read(values), setting.ReadDisk(values)
	canTear := func() bool {
		disk, _ := chosen.Disk("data", device) // the runs report the error
		return chosen.Name != protection.DoubleWrite && (disk.TearUnit() < page.Size || disk.KillTearsPages())
	}
	if isWriterExposed := canTear(); isWriterExposed || !a.run.Has("standby.protection") {
		return isWriterExposed
	}

	if own := a.run.Value("standby.protection"); slices.Contains(protection.Names(), own) {
		chosen.Name = own
	}
	device.Sector = cmp.Or(int(a.run.Size("disk.standby.sector")), device.Sector)
	return canTear()
}

func (r *Result) sectorAssumption() string {
	arms := r.armsWhere(func(a *Arm) bool {
		return a.omitsImages() && a.run.Size("disk.sector") >= page.Size && !a.run.Sets(protection.Key)
	})
	if len(arms) == 0 {
		return ""
	}
	return fmt.Sprintf("Assumed%s: not even the page cache splits a page in a power cut, which takes direct I/O. "+
		"On Linux, kill -9 can split a buffered write on any disk.", r.nameArms(arms))
}

func (r *Result) atomicAssumption() string {
	arms := r.armsWith(protection.AtomicWrite)
	if len(arms) == 0 {
		return ""
	}
	return fmt.Sprintf("Assumed%s: no layer splits or misaligns an 8 KiB write, and the server uses direct I/O (debug_io_direct).", r.nameArms(arms))
}

func (r *Result) copyOnWriteAssumption() string {
	arms := slices.DeleteFunc(r.armsWith(protection.CopyOnWrite), func(a *Arm) bool { return a.run.Value("cow.fs") != "zfs" })
	if len(arms) == 0 {
		return ""
	}

	text := fmt.Sprintf("Modelled only%s: ZFS never tears a record here, which real ZFS is widely relied on for but does not guarantee. "+
		"Its costs were not compared with a real pool.",
		r.nameArms(arms))
	if interval := arms[0].run.Duration("cow.interval"); r.Estimate == nil && arms[0].Metrics[WindowSeconds].Median < 2*interval.Seconds() {
		text += fmt.Sprintf(" ZFS writes its records every %g s, so a window under %g s misses much of that cost.", interval.Seconds(), 2*interval.Seconds())
	}
	return text
}

func (r *Result) btrfsAssumption() string {
	arms := slices.DeleteFunc(r.armsWith(protection.CopyOnWrite), func(a *Arm) bool {
		return a.run.Value("cow.fs") != "btrfs" || a.run.Size("cow.record") < page.Size
	})
	if len(arms) == 0 {
		return ""
	}
	return fmt.Sprintf("Assumed%s: btrfs and the page cache keep data in blocks of %s, so no power cut tears a page. "+
		"A kill still can. On x86-64 they use 4 KiB, whatever the node size of the metadata, and full-page writes off is unsafe.",
		r.nameArms(arms), arms[0].run.Value("cow.record"))
}

func (r *Result) backupCost() string {
	arms := r.armsWhere(func(a *Arm) bool { return a.omitsImages() && a.Metrics[BackupBytes].Median > 0 })
	if len(arms) == 0 {
		return ""
	}

	text := fmt.Sprintf("The base backup forces full-page images%s, although they are turned off.", r.nameArms(arms))
	if arms[0].Risk != nil {
		text += " The crash trials run without it, so they show the risk between backups."
	}
	return text
}

// restoreLoss explains why a run with a restore can fail its checks on any storage.
func (r *Result) restoreLoss() string {
	restores := func(s faults.Step) bool {
		_, ok := s.Action.(faults.Restore)
		return ok
	}
	if !slices.ContainsFunc(r.Arms, func(a *Arm) bool { return a.FailedPoints() > 0 && slices.ContainsFunc(a.run.Plan.Steps, restores) }) {
		return ""
	}
	return "A restore loses the commits after its snapshot, which counts as wrong data. " +
		"To check only consistency, restore at the time of the last snapshot."
}

// rewindNeedsHints names the arms that have images, and still cannot use pg_rewind.
func (r *Result) rewindNeedsHints() string {
	arms := r.armsWhere(func(a *Arm) bool {
		return a.run.HasStandby() && !a.omitsImages() && !a.run.LogsHints()
	})
	if len(arms) == 0 {
		return ""
	}
	return fmt.Sprintf("A former writer cannot use pg_rewind%s, because that needs checksums or wal_log_hints.", r.nameArms(arms))
}

// rewindCost says what a failover costs without images.
func (r *Result) rewindCost() string {
	arms := r.armsWhere(func(a *Arm) bool { return a.omitsImages() && a.run.HasStandby() })
	if len(arms) == 0 {
		return ""
	}

	const exampleBytes = 100e9
	rate := arms[0].copyRate()
	copyTime := time.Duration(exampleBytes / rate * float64(time.Second)).Round(time.Second)
	return fmt.Sprintf("PostgreSQL's manual requires full-page writes for pg_rewind, so plan for a full copy of a former writer. "+
		"That takes at least %v for each 100 GB, at the %s MB/s of the slowest disk or link.", copyTime, FormatNumber(rate/1e6))
}

// copyRate returns the bytes per second at which the second server's files can be copied to the first.
func (a *Arm) copyRate() float64 {
	const requestBytes = 128 << 10 // of a base backup
	v := scenario.NewValues(a.run.Plan, nil)
	to := scenario.ReadRole(v, "data").Disk
	standby := faults.NewValues("", a.run.Plan.Config)

	rate := scenario.ReadHardware(v).Net.Bandwidth
	for _, limit := range []int64{
		to.WriteBytes, to.WriteIOPS * requestBytes,
		cmp.Or(1000*standby.Thousandths("disk.standby.mbps", 0, 0, 1<<40), to.ReadBytes),
		cmp.Or(standby.Int("disk.standby.iops", 0, 0, 1<<40), to.ReadIOPS) * requestBytes,
	} {
		if limit > 0 {
			rate = min(rate, limit)
		}
	}
	return float64(rate)
}

// unestimatedCosts names what the analytic model leaves out.
func (r *Result) unestimatedCosts() string {
	arms := r.armsWhere(func(a *Arm) bool {
		name := a.run.Value(protection.Key)
		return name == protection.AtomicWrite || name == protection.CopyOnWrite || a.run.Number(describe.BackupKey) > 0
	})
	if r.Estimate == nil || len(arms) == 0 {
		return ""
	}
	return fmt.Sprintf("The estimate is too good%s: it leaves out the costs of direct I/O, copy-on-write and backups. "+
		"Run the study without --estimate.", r.nameArms(arms))
}
