package protection

import (
	"time"

	"tornpage/engine/compute"
	"tornpage/engine/host"
	"tornpage/engine/local"
	"tornpage/engine/page"
	"tornpage/experiments/scenario"
)

// readBackupRate returns the bytes per second of a running base backup, or 0.
func readBackupRate(v *scenario.Values) int64 {
	const help = "run a base backup on the writer throughout, which reads so many MB/s at most and forces full-page images; 0: none"
	return 1000 * v.Config("basebackup.mbps", help).In(scenario.Measured).Runtime().Unscaled().Thousandths(0, 0, 100_000_000)
}

// StartBackup starts the base backup that a measured plan asks for. It reads the data files over and
// over, to stand for the backup of a database that is too large to copy within the window. What it
// reads is discarded, so it uses no network.
func StartBackup(env *scenario.Env, m host.Machine, eng *compute.Engine, storage *local.Storage) {
	const pause = 10 * time.Millisecond
	rate := readBackupRate(env.Values)
	if rate == 0 || env.Mode != scenario.Measured {
		return
	}

	m.Go("base backup", func() {
		for !eng.Serving() {
			m.Sleep(pause)
		}
		backup := storage.BeginBackup()
		defer backup.End()

		var due time.Duration // of the next read
		throttle := func(_ page.Rel, _ uint32, b []byte) error {
			env.Metrics.Add("basebackup_bytes", uint64(len(b)))
			due = max(due+time.Duration(int64(len(b))*int64(time.Second)/rate), m.Now())
			m.Sleep(due - m.Now())
			return nil
		}
		for backup.Files(throttle) == nil { // a failed read ends the backup, but not the server
			m.Sleep(pause)
		}
	})
}
