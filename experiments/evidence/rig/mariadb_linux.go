package main

import (
	"context"
	"maps"
	"path/filepath"
	"slices"
	"syscall"

	"tornpage/experiments/evidence/fidelity/rig/rigcase"
)

// mariadb is a MariaDB server. It runs as root, and only root can reach its socket.
type mariadb struct{ *trial }

func (m *mariadb) socket() string { return filepath.Join(m.dir, "socket") }

func (m *mariadb) login() []string {
	return []string{"--db-driver=mysql", "--mysql-socket=" + m.socket(), "--mysql-user=root", "--mysql-db=test"}
}

func (m *mariadb) start(ctx context.Context) error {
	mount, err := m.mountDisk(ctx, "data")
	if err != nil {
		return err
	}
	options := []string{"--no-defaults", "--user=root", "--datadir=" + filepath.Join(mount, "my")}
	for _, name := range slices.Sorted(maps.Keys(m.Parameters)) {
		options = append(options, "--"+name+"="+m.Parameters[name])
	}
	if err := run(ctx, "mariadb-install-db", options...); err != nil {
		return err
	}
	err = daemon{
		cmd:     command(context.WithoutCancel(ctx), nil, "mariadbd", append(options, "--skip-networking", "--socket="+m.socket())...),
		logFile: filepath.Join(m.dir, "mariadb.log"),
		stop:    syscall.SIGKILL,
		ping:    func() error { return run(ctx, "mariadb-admin", "--no-defaults", "--socket="+m.socket(), "ping") },
	}.start(ctx, m.undo)
	if err != nil {
		return err
	}
	_, err = m.sysbench(ctx, m.login(), "prepare")
	return err
}

func (m *mariadb) resetCounters(context.Context) error { return nil }

func (m *mariadb) runWorkload(ctx context.Context) (latencies, error) {
	return m.runSysbench(ctx, m.login(), m.Seconds)
}

func (m *mariadb) counters(context.Context, int64) (*rigcase.PostgresCounters, error) {
	return nil, nil
}
