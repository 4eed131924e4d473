package postgres

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/stretchr/testify/require"
)

// These recipes also assert how the standby behaves, because streaming.like=postgres copies that.

func (w *write) isWaiting() bool {
	select {
	case <-w.done:
		return false
	default:
		return true
	}
}

func (s *server) awaitLog(message string) {
	await(s.t, message, func() bool {
		text, _ := os.ReadFile(s.dir + ".log")
		return strings.Contains(string(text), message)
	})
}

// replayAfterRestart shows that a restarted standby confirms no commit until it has replayed its own WAL.
func replayAfterRestart(p *pair) {
	p.onStandby.value("alter system set recovery_min_apply_delay = '1h'")
	p.onStandby.value("select pg_wal_replay_pause()")
	p.onStandby.awaitValue("select pg_get_wal_replay_pause_state()", "paused")
	require.False(p.t, p.onPrimary.write(0, time.Minute).isWaiting(), "paused replay alone delays no commit")
	p.onPrimary.value("insert into filler select generate_series(1, 20000)") // more than replay reads ahead

	p.standby.kill()
	p.standby.start()
	restarted := p.connect(p.standby, 0)
	w := p.onPrimary.write(0, blocked)
	require.True(p.t, w.isWaiting())
	require.Empty(p.t, restarted.value("select pid from pg_stat_wal_receiver"))

	restarted.value("alter system reset recovery_min_apply_delay")
	restarted.value("select pg_reload_conf()")
	require.NoError(p.t, <-w.done)
	p.primary.kill()
	p.promote()
}

// fallBehind promotes a standby that needs WAL which the primary has removed.
func fallBehind(p *pair) {
	p.standby.kill()
	p.onPrimary.value("alter system set wal_keep_size = 0")
	p.onPrimary.value("select pg_reload_conf()")
	for range 4 {
		p.onPrimary.write(0, time.Minute)
		p.onPrimary.value("select pg_switch_wal()")
		p.onPrimary.value("checkpoint")
	}

	p.standby.start()
	p.standby.awaitLog("has already been removed")
	p.read(p.standby)

	p.primary.kill()
	p.promote()
}

// fillStandbyDisk shows that a standby which cannot store WAL keeps answering reads. Only root can mount its small disk.
func fillStandbyDisk(p *pair) {
	wal := filepath.Join(p.standby.dir, "pg_wal")
	p.standby.kill()
	mustRun(p.t, command(p.standby.dir, "cp", "-a", "pg_wal", "saved"))
	require.NoError(p.t, syscall.Mount("tmpfs", wal, "tmpfs", 0, "size=64m,uid=65534"), "this recipe needs root")
	p.t.Cleanup(func() { require.NoError(p.t, syscall.Unmount(wal, syscall.MNT_DETACH)) })
	mustRun(p.t, command(p.standby.dir, "cp", "-r", "saved/.", "pg_wal"))
	p.standby.start()
	p.onStandby = p.connect(p.standby, 0)

	// The standby first uses up the segments that it has recycled.
	filler := filepath.Join(wal, "filler")
	require.ErrorIs(p.t, os.WriteFile(filler, make([]byte, 64<<20), 0o600), syscall.ENOSPC)
	for range 64 {
		p.onPrimary.value("select pg_create_restore_point('next'), pg_switch_wal()")
	}
	p.standby.awaitLog("No space left on device")

	require.True(p.t, p.onPrimary.write(0, blocked).isWaiting())
	for range 20 {
		p.onStandby.mustRead()
	}
}
