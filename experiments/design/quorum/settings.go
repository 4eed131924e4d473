package quorum

import (
	"slices"
	"time"

	"tornpage/engine/cluster"
	"tornpage/engine/objects"
	"tornpage/engine/page"
	"tornpage/engine/quorum"
	"tornpage/experiments/design/internal/ha"
	"tornpage/experiments/scenario"
)

// settings configure the three designs of this package.
type settings struct {
	quorums   *quorums
	quorum    quorum.Config
	cluster   cluster.Config // of the design failover
	replicas  int
	move      time.Duration // between two moves of a segment; 0: none
	rebalance time.Duration // between two searches for a slow node; 0: none
	backup    bool          // the volume has one, though nobody restores it
	away      bool          // object storage is unavailable while the workload runs
	region    bool          // restores read a copy of the backup in another region
}

// readSettings takes the quorums from quorum.scheme, unless a System has fixed them.
func readSettings(v *scenario.Values, fixed *quorums) *settings {
	s := &settings{quorums: fixed}
	readVolume(v, s)
	readBackup(v, s)
	readRestore(v, s)
	readCluster(v, s)
	return s
}

// declare lists the settings that the readers ask for.
func declare(fixed *quorums, readers ...func(*scenario.Values, *settings)) []scenario.Setting {
	return scenario.Declare(func(v *scenario.Values) (s settings) {
		s.quorums = fixed
		for _, read := range readers {
			read(v, &s)
		}
		return s
	})
}

// volumeDesign adds what the three designs have in common to d. more reads its further settings.
func volumeDesign(d scenario.Design, fixed *quorums, more ...func(*scenario.Values, *settings)) scenario.Design {
	d.Offers, d.Marks, d.Checks = scenario.ComputeFeatures, volumeMarks(), slices.Concat(d.Checks, volumeChecks)
	d.Settings = slices.Concat(declare(fixed, readVolume), declare(fixed, more...), scenario.ReplicaSettings(), scenario.Common("cores.storage"),
		scenario.RoleSettings("storage", hotlogDisk, pagesDisk))

	d.ReadSettings = func(v *scenario.Values) any { return readSettings(v, fixed) }
	d.Facts = func(v *scenario.Values) []scenario.Fact { return readSettings(v, fixed).facts() }
	d.CanMissCommits = func(v *scenario.Values) bool { return !readSettings(v, fixed).quorums.overlap }
	d.IneffectiveSettings = func(v *scenario.Values) []string {
		if s := readSettings(v, fixed); s.rebalance > 0 && len(s.quorum.Node.Nodes) <= s.quorums.startNodes() {
			return []string{"quorum.rebalance has no effect, because there is no node to move a segment to; set quorum.spares=3"}
		}
		return nil
	}
	return d
}

// readVolume reads the volume's settings. Measured runs have Aurora's 10 GiB
// segments, in extents of 1 MiB.
func readVolume(v *scenario.Values, s *settings) {
	tuning := func(key, help string) scenario.Field { return v.Config("quorum."+key, help).Runtime() }
	layout := func(key, help string) scenario.Field { return v.Config("quorum."+key, help) }
	s.quorum = quorum.Config{Writers: []string{scenario.WriterName}}
	q, n := &s.quorum, &s.quorum.Node
	if s.quorums == nil {
		s.quorums = readScheme(v)
	}
	q.Scheme = s.quorums.scheme
	q.Unacknowledged = int(tuning("unacknowledged", "WAL that may await its write quorum").Draw("4KiB", "64KiB", "1MiB").Measured("16MiB").Unscaled().Bytes(64<<10, 1<<10, 1<<30))
	s.replicas = int(tuning("replicas", "read replicas").Draw("1", "3").Unscaled().Int(1, 1, 15)) // Aurora's limit
	const maxNodes = 60
	start := s.quorums.startNodes()
	q.Spares = int(layout("spares", "spare storage nodes that replace unresponsive ones").Draw("0", "3").Unscaled().Int(int64(max(3, q.Scheme.Zones())), 0, int64(maxNodes-start)))
	nodes := max(int(layout("nodes", "storage nodes, spares included; never fewer than the members and the spares").Sometimes("9", "12").Unscaled().Int(6, 6, maxNodes)), start+q.Spares)
	s.move = tuning("move", "interval between segment moves; 0: never").Draw("0s", "60ms").Unscaled().Duration(0, 0, 24*time.Hour)
	s.rebalance = tuning("rebalance", "interval at which a segment may move off the slowest node, to a spare in its zone; 0: never").
		Sometimes("20ms").Unscaled().Duration(0, 0, 24*time.Hour)
	q.Suspect = tuning("suspect", "silence after which a segment is replaced").
		NetworkTimeout().Draw("50ms", "200ms").Measured("10s").Unscaled().Duration(100*time.Millisecond, time.Millisecond, 24*time.Hour)
	if rebuild := readRebuild(v); rebuild > 0 && q.Scheme.Repairable() {
		q.Rebuild, n.Register.Server = rebuild, metadataName
	}
	q.Extent.Extent = uint32(layout("extent", "consecutive pages placed in one protection group").Draw("1", "4", "16").Measured("128").Unscaled().Int(4, 1, 1<<20))
	q.Extent.Groups = uint32(layout("groups", "protection groups of a new volume").Draw("1", "2", "3").Measured("1").Unscaled().Int(2, 1, 64))
	q.Extent.GroupPages = uint32(layout("group-pages", "pages per protection group").Draw("8", "64").Measured("1310720").ScaledTo(1024).Int(64, 1, 1<<30))
	n.LogDisk, n.PageDisk, n.Blocks.Slack = hotlogDisk, pagesDisk, 32<<10
	n.HotLog.FileSize = layout("log-file", "size of a storage node's log files").Draw("16KiB", "64KiB").Measured("4MiB").ScaledTo(256<<10).Bytes(32<<10, 16<<10, 1<<30)
	n.Blocks.Cache = int(tuning("cache", "pages cached by a storage node").Draw("8", "32", "1000").Measured("4096").ScaledCache(page.Size, 32).Int(32, 8, 1<<24))
	n.Past = int(tuning("past", "applied WAL that a storage node keeps for gossip").Draw("1", "4KiB", "256KiB").Measured("256KiB").Unscaled().Bytes(4<<10, 1, 1<<30))
	n.Dirty = int(tuning("dirty", "dirty pages that make a storage node flush").Draw("2", "16", "200").Measured("2048").ScaledTo(128).Int(16, 1, 1<<24))
	n.Scrub = tuning("scrub", "interval between scrubbing steps").Measured("1s").Unscaled().Duration(250*time.Millisecond, time.Millisecond, 24*time.Hour)
	for i := range nodes {
		n.Nodes = append(n.Nodes, nodeName(i+1))
	}
}

func readBackup(v *scenario.Values, s *settings) {
	b := &s.quorum.Node.Backup
	if s.backup = v.Config("backup", "continuous backup to object storage; always on in the restore design").Sometimes("on").Bool(false); s.backup {
		b.Service, b.Prefix = objects.Config{Server: storeName}, backupOf
	}
	b.Every = v.Config("backup.every", "interval between uploads of a segment's WAL").Sometimes("20ms").Draw("20ms", "100ms").Measured("1s").Unscaled().Duration(50*time.Millisecond, time.Millisecond, time.Hour)
	b.Snapshot = int(v.Config("backup.snapshot", "WAL between snapshots of a segment's pages").Sometimes("8KiB").Draw("8KiB", "64KiB").Measured("64MiB").ScaledTo(64<<10).Bytes(32<<10, 1, 1<<40))
	b.Keep = v.Config("backup.keep", "point-in-time restore window; 0: unlimited").Sometimes("200ms").Draw("0s", "200ms", "1s").ScaledInterval().Duration(0, 0, 10*365*24*time.Hour)
}

func readRestore(v *scenario.Values, s *settings) {
	field := func(key, help string) scenario.Field { return v.Config(key, help).In(^scenario.Measured) }
	s.region = field("restore.region", "other: restore from a copy of the backup while the first region is unreachable").
		Draw("same", "same", "other").Choice("same", "same", "other") == "other"
	s.quorum.Node.Backup.Pace = field("restore.pace", "pause between background reads of a restore").Draw("0s", "20ms").Unscaled().Duration(0, 0, time.Hour)
	s.away = field("backup.away", "load: object storage is unavailable while the workload runs").Draw("no", "no", "load").Choice("no", "no", "load") == "load"
}

func readCluster(v *scenario.Values, s *settings) {
	s.cluster = ha.ReadConfig(v)
	s.cluster.Instances, _ = readInstances(v) // the design's Build reports the error
}

func readBalanced(v *scenario.Values) bool {
	return v.Config("cluster.readers", "balanced: read connections rotate over the replicas; direct: the nearest or the cached one").
		Measured("balanced").Runtime().Choice("direct", "direct", "balanced") == "balanced"
}
