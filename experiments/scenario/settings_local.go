package scenario

import (
	"slices"
	"time"

	"tornpage/engine/local"
)

// LocalSettings returns the settings of engine/local.
func LocalSettings() []Setting {
	return append(declareFields(readLocal), Common("fpw.toggle")...)
}

// ReadCompression reads the setting wal.compression.
func ReadCompression(v *Values) local.Compression {
	names := local.Compressions()
	field := v.Config("wal.compression", "compression of full-page images").Runtime().Draw("off", "pglz").Sometimes("lz4", "zstd")
	return local.Compression(max(slices.Index(names, field.Choice("off", names...)), 0))
}

// readLocal fills s.Local, after readCommon. The defaults for
// measured runs are those of PostgreSQL 15.
func readLocal(v *Values, s *Settings) {
	tuning := func(key, help string) Field { return v.Config(key, help).Runtime() }
	c := &s.Local
	c.WALBuffer = int(tuning("wal.buffer", "WAL buffer size").Draw("8KiB", "16KiB", "64KiB").Measured("4MiB").Unscaled().Bytes(32<<10, 8<<10, 1<<30))
	c.SegmentSize = uint32(v.Config("wal.segment", "WAL segment size, a power of two").Draw("16KiB", "32KiB", "64KiB").Measured("16MiB").Unscaled().Bytes(32<<10, 16<<10, 1<<30))
	c.SegmentsKept = int(v.Config("wal.kept", "old WAL segments kept for recycling").Draw("2", "0", "4").Measured("5").Unscaled().Int(2, 0, 1<<20))
	c.ZeroSegments = v.Config("wal.init-zero", "fill new WAL segments with zeros; on by default under serve").Sometimes("on").Bool(false)
	c.WriterDelay = tuning("wal.writer-delay", "how long WAL that no commit waits for stays unflushed; 200ms for register with synchronous-commit=off").Measured("200ms").Unscaled().Duration(0, 0, 10*time.Second)
	s.Compute.WALWriterDelay = c.WriterDelay
	c.CommitDelay = tuning("wal.commit-delay", "pause before a WAL flush, so that more commits share it").Unscaled().Duration(0, 0, 100*time.Millisecond)
	c.CommitSiblings = int(tuning("wal.commit-siblings", "other active transactions without which wal.commit-delay does not apply").Unscaled().Int(5, 0, 1000))
	c.CheckpointRecords = uint64(tuning("checkpoint.records", "WAL records between checkpoints; 0: no limit").Draw("40", "120", "400").Measured("0").ScaledTo(1).Int(120, 0, 1<<40))
	c.CheckpointBytes = uint64(tuning("checkpoint.bytes", "WAL volume between checkpoints; 0: no limit").Sometimes("32KiB", "256KiB").Measured("528MiB").ScaledTo(1).Bytes(0, 0, 1<<40))
	c.CheckpointTime = tuning("checkpoint.time", "time between checkpoints; 0: no limit").Sometimes("20ms", "200ms").Measured("5m").ScaledInterval().Duration(0, 0, 24*time.Hour)
	c.CheckpointLag = tuning("checkpoint.lag", "how far behind its schedule a checkpoint begins; 0 to 1s in PostgreSQL").
		In(Measured).Measured("500ms").ScaledInterval().Duration(0, 0, time.Second)
	c.FullPageWrites = tuning("fpw", "full-page writes: log a page's image at its first change after a checkpoint").Bool(true)
	c.Compression = ReadCompression(v)
	c.CheckpointTarget = uint64(tuning("checkpoint.target", "percentage of the interval over which a checkpoint spreads its writes").Draw("0", "90").Unscaled().Int(90, 0, 100))
	c.CheckpointFlushAfter = int(tuning("checkpoint.flush-after",
		"pages after which a checkpoint has the kernel start writing them; 0: never").
		Sometimes("1", "4").Measured("32").Unscaled().Int(0, 0, 256))
	c.WriterFlushAfter = int(tuning("writer.flush-after",
		"pages after which the background writer has the kernel start writing them; 0: never").
		Sometimes("2").Measured("64").Unscaled().Int(0, 0, 256))
	reserve := v.Config("reserve", "reserve disk space, so that a full disk rejects writes instead of stopping the server").Draw("off", "on").Bool(false)
	c.RedoPages = int(tuning("redo.pages", "pages that recovery caches").Draw("2", "4", "16").Measured("16384").ScaledTo(256).Int(16, 2, 1<<20))
	c.RedoAhead = readPrefetch(v)
	c.ZeroDamaged = tuning("zero-damaged", "read a damaged page as zeros, losing its rows").Bool(false)
	c.RetrySync = tuning("sync-retry", "a failed fsync of a data file fails only its checkpoint, which can lose data; implies trust-cache").Bool(false)
	c.TrustCache = tuning("trust-cache", "recovery trusts the page cache after a failed fsync, which can lose data").Bool(false) || c.RetrySync
	c.SpaceRetry = 20 * time.Millisecond
	if reserve {
		c.Reserve(s.Compute.Pool.Frames)
	}
}

// readPrefetch returns how many pages WAL replay reads ahead.
func readPrefetch(v *Values) int {
	const postgresDepth = 10
	depth := v.Config("redo.prefetch", "pages that recovery and a standby read ahead at once; 0: none").
		Runtime().Sometimes("2", "10").Measured("10").Unscaled().Int(0, 0, 1000)
	enabled := v.Config("recovery.prefetch", "read ahead during WAL replay, by redo.prefetch or else 10 pages; if unset, redo.prefetch decides").
		Runtime().Measured("on").Bool(false)

	switch {
	case !v.Given("recovery.prefetch"):
		return int(depth)
	case !enabled:
		return 0
	case !v.Given("redo.prefetch"):
		return postgresDepth
	}
	return int(depth)
}
