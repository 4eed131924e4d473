package main

import (
	"context"
	_ "embed"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/user"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"golang.org/x/sync/errgroup"

	"tornpage/experiments/evidence/fidelity/rig/rigcase"
)

//go:embed tpcb.sql
var tpcbScript []byte

// postgres is a PostgreSQL server and its standby, if the case has one. They run as the
// user postgres, and accept every connection from loopback.
type postgres struct {
	*trial
	bindir string
	owner  syscall.Credential
	port   string // of the primary
	data   string // the primary's data directory

	standby replayingStandby // with replay=on
}

func (p *postgres) start(ctx context.Context) error {
	return steps(
		p.findOwner,
		func() error { return p.startPrimary(ctx) },
		func() error { return p.loadTables(ctx) },
		func() error { return p.startStandby(ctx) },
		func() error { return p.recycleSegments(ctx) },
		p.pinTables,
	)
}

// pinTables keeps the primary's tables in the page cache, as studies assume. After a virtual machine has
// trimmed it, the checkpointer's writes wait for reads. They then fill the disk's queue less, and delay commits less.
func (p *postgres) pinTables() error {
	if p.Crash {
		return nil // its recovery must start from an empty cache
	}
	return pinFiles(filepath.Join(p.data, "base", "*", userRelations), p.undo)
}

// userRelations matches the files of the workload's tables and indexes, whose numbers begin at 16384.
const userRelations = "1[6-9][0-9][0-9][0-9]*"

func (p *postgres) findOwner() error {
	owner, err := user.Lookup("postgres")
	if err != nil {
		return fmt.Errorf("PostgreSQL does not run as root, so create a user postgres: %w", err)
	}
	_, err = fmt.Sscan(owner.Uid+" "+owner.Gid, &p.owner.Uid, &p.owner.Gid)
	return errors.Join(err, os.Chmod(p.dir, 0o755))
}

// newDirectory returns the name of a directory that the server may create on a new disk.
func (p *postgres) newDirectory(ctx context.Context, diskName string) (string, error) {
	mount, err := p.mountDisk(ctx, diskName)
	if err != nil {
		return "", err
	}
	return filepath.Join(mount, "pg"), os.Chown(mount, int(p.owner.Uid), int(p.owner.Gid))
}

func (p *postgres) runAsOwner(ctx context.Context, program string, args ...string) error {
	_, err := output(command(ctx, &p.owner, filepath.Join(p.bindir, program), args...))
	return err
}

func (p *postgres) startPrimary(ctx context.Context) error {
	data, err := p.newDirectory(ctx, "data")
	if err != nil {
		return err
	}
	args := []string{"-A", "trust", "-E", "UTF8", "--locale=C", "-N", "-D", data}
	if p.Disks == rigcase.Separate {
		wal, err := p.newDirectory(ctx, "wal")
		if err != nil {
			return err
		}
		args = append(args, "--waldir", wal)
	}
	if err := p.runAsOwner(ctx, "initdb", args...); err != nil {
		return err
	}
	if err := addParameters(filepath.Join(data, "postgresql.conf"), p.Parameters); err != nil {
		return err
	}
	p.data = data
	p.port, err = p.startServer(ctx, data, p.undo)
	return err
}

func addParameters(file string, parameters map[string]string) error {
	text, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	escape := strings.NewReplacer(`'`, `''`, `\`, `\\`)
	for _, name := range slices.Sorted(maps.Keys(parameters)) {
		text = fmt.Appendf(text, "%s = '%s'\n", name, escape.Replace(parameters[name]))
	}
	return os.WriteFile(file, text, 0o600)
}

// startServer starts a server on a data directory and returns its port.
func (p *postgres) startServer(ctx context.Context, data string, undo *cleanup) (string, error) {
	port, err := freePort()
	if err != nil {
		return "", err
	}
	program := filepath.Join(p.bindir, "postgres")
	return port, daemon{
		cmd:     command(context.WithoutCancel(ctx), &p.owner, program, "-D", data, "-h", loopback, "-p", port, "-k", ""),
		logFile: p.logFile(port),
		stop:    syscall.SIGQUIT,
		ping:    func() error { return p.runAsOwner(ctx, "pg_isready", "-h", loopback, "-p", port) },
	}.start(ctx, undo)
}

func (p *postgres) logFile(port string) string { return filepath.Join(p.dir, port+".log") }

// client runs a client program against the primary.
func (p *postgres) client(ctx context.Context, program string, args ...string) (string, error) {
	login := []string{"-h", loopback, "-p", p.port, "-U", "postgres"}
	return output(command(ctx, nil, filepath.Join(p.bindir, program), append(login, args...)...))
}

func (p *postgres) execute(ctx context.Context, statements ...string) error {
	args := []string{"-Xq", "-v", "ON_ERROR_STOP=1"}
	for _, s := range statements {
		args = append(args, "-c", s)
	}
	_, err := p.client(ctx, "psql", args...)
	return err
}

func (p *postgres) pgbench(ctx context.Context, args ...string) error {
	_, err := p.client(ctx, "pgbench", append(args, "-s", strconv.Itoa(p.Rows/rigcase.RowsPerScale), "postgres")...)
	return err
}

func (p *postgres) sysbenchLogin() []string {
	return []string{"--db-driver=pgsql", "--pgsql-host=" + loopback, "--pgsql-port=" + p.port,
		"--pgsql-user=postgres", "--pgsql-db=postgres"}
}

func (p *postgres) loadTables(ctx context.Context) (err error) {
	switch {
	case p.SQLDir != rigcase.NoSQL:
		err = p.runInitScript(ctx)
	case p.Workload == rigcase.TPCB:
		err = p.pgbench(ctx, "-i", "-q")
	default:
		_, err = p.sysbench(ctx, p.sysbenchLogin(), "prepare")
	}
	if err != nil {
		return err
	}
	return p.execute(ctx, "vacuum analyze", "create extension pg_prewarm",
		"select sum(pg_prewarm(oid)) from pg_class where relkind in ('r', 'i')", "checkpoint")
}

func (p *postgres) runInitScript(ctx context.Context) error {
	file, err := filepath.Abs(filepath.Join(p.SQLDir, "init.sql")) // clients run in the root directory
	if err != nil {
		return err
	}
	_, err = p.client(ctx, "psql", "-Xq", "-v", "ON_ERROR_STOP=1", "-f", file)
	return err
}

func (p *postgres) startStandby(ctx context.Context) error {
	if !p.HasStandby() && !p.Replay {
		return nil
	}
	data, err := p.newDirectory(ctx, "standby")
	if err != nil {
		return err
	}
	err = p.runAsOwner(ctx, "pg_basebackup", "-h", loopback, "-p", p.port, "-D", data, "-c", "fast", "-R", "-C", "-S", "standby")
	if err != nil {
		return err
	}
	if p.Replay {
		p.standby.data = data
		if p.standby.cache, err = newPageCache(data, int64(p.CacheMB)<<20, p.undo); err != nil {
			return err
		}
		p.standby.port, err = p.startServer(ctx, data, p.undo)
		return err
	}

	_, linkPort, err := startHelper(p.undo, "link", p.port, fmt.Sprint(p.StandbyRoundTripMS/2))
	if err != nil {
		return err
	}
	throughLink := map[string]string{"primary_conninfo": fmt.Sprintf("host=%s port=%s user=postgres", loopback, linkPort)}
	if err := addParameters(filepath.Join(data, "postgresql.auto.conf"), throughLink); err != nil {
		return err
	}
	if _, err := p.startServer(ctx, data, p.undo); err != nil {
		return err
	}
	return p.execute(ctx, "alter system set synchronous_standby_names = '*'", "select pg_reload_conf()")
}

// recycleSegments leaves recycled WAL segments, as a server in its steady state has.
func (p *postgres) recycleSegments(ctx context.Context) error {
	segments := 32
	if p.HasStandby() || p.Replay {
		segments = 8 // each must cross the link
	}
	switches := slices.Repeat([]string{"select txid_current(), pg_switch_wal()"}, segments)
	return p.execute(ctx, append(switches, "checkpoint", "checkpoint")...)
}

func (p *postgres) resetCounters(ctx context.Context) error {
	if err := p.execute(ctx, "checkpoint", resetStatistics); err != nil || !p.Replay {
		return err
	}
	if err := p.awaitStandby(ctx); err != nil {
		return err
	}
	return p.limitStandbyCache(ctx)
}

const resetStatistics = "select pg_stat_reset_shared('wal'), pg_stat_reset_shared('bgwriter')"

// runWorkload runs the warm-up, and then the measured workload beside the command of -watch.
func (p *postgres) runWorkload(ctx context.Context) (latencies, error) {
	if p.Replay {
		return p.measureReplay(ctx)
	}
	if p.WarmupSeconds > 0 {
		_, err := p.runClients(ctx, p.WarmupSeconds, "warmup")
		if err = errors.Join(err, p.execute(ctx, resetStatistics)); err != nil {
			return latencies{}, err
		}
	}
	var watcher errgroup.Group
	if p.watch != "" {
		cmd := command(ctx, nil, "sh", "-c", p.watch)
		cmd.Dir, cmd.Stdout, cmd.Stderr = "", os.Stderr, os.Stderr
		cmd.Env = append(cmd.Env, "PGHOST="+loopback, "PGPORT="+p.port, "PGUSER=postgres", fmt.Sprint("CASE=", p.number))
		watcher.Go(cmd.Run)
	}
	l, err := p.runClients(ctx, p.Seconds, "latency")
	if watchErr := watcher.Wait(); watchErr != nil {
		err = errors.Join(err, fmt.Errorf("-watch: %w", watchErr))
	}
	return l, err
}

func (p *postgres) runClients(ctx context.Context, seconds int, logName string) (_ latencies, err error) {
	if p.Workload == rigcase.Sysbench {
		return p.runSysbench(ctx, p.sysbenchLogin(), seconds)
	}
	text := tpcbScript
	if p.SQLDir != rigcase.NoSQL {
		text, err = os.ReadFile(filepath.Join(p.SQLDir, "run.sql"))
	}
	script, logPrefix := filepath.Join(p.dir, "run.sql"), filepath.Join(p.dir, logName)
	if err := errors.Join(err, os.WriteFile(script, text, 0o600)); err != nil {
		return latencies{}, err
	}
	args := []string{"-n", "-c", strconv.Itoa(p.Clients), "-T", strconv.Itoa(seconds), "-f", script, "-l", "--log-prefix=" + logPrefix}
	if p.Rate > 0 {
		args = append(args, "-R", strconv.Itoa(p.Rate))
	}
	if err := p.pgbench(ctx, args...); err != nil {
		return latencies{}, err
	}
	logs, _ := filepath.Glob(logPrefix + ".*")
	if len(logs) != 1 {
		return latencies{}, fmt.Errorf("pgbench wrote %d log files, expected one", len(logs))
	}
	log, err := os.ReadFile(logs[0])
	if err != nil {
		return latencies{}, err
	}
	return parsePgbenchLog(string(log))
}

func (p *postgres) counters(ctx context.Context, transactions int64) (*rigcase.PostgresCounters, error) {
	const query = "select round(wal_bytes / %d), checkpoints_timed + checkpoints_req, buffers_checkpoint from pg_stat_wal, pg_stat_bgwriter"
	row, err := p.client(ctx, "psql", "-XAtq", "-c", fmt.Sprintf(query, transactions))
	if err != nil {
		return nil, err
	}
	c := rigcase.PostgresCounters{ReplayRate: p.standby.rate, CachedMB: p.standby.cachedMB}
	_, err = fmt.Sscanf(row, "%d|%d|%d", &c.WALBytesPerTxn, &c.Checkpoints, &c.CheckpointPages)
	return &c, err
}
