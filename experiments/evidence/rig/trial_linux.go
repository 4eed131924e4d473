package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"syscall"
	"time"

	"tornpage/experiments/evidence/fidelity/rig/rigcase"
)

// trial is one case, with its disks and its running server.
type trial struct {
	rigcase.Case
	dir    string // temporary; holds the mount points and the logs
	undo   *cleanup
	disks  []*helper
	mounts []string
	server server
	number int    // of the case, from 1
	watch  string // the value of -watch
}

// server is PostgreSQL or MariaDB.
type server interface {
	// start creates the database, loads the workload's tables and leaves the server running.
	start(ctx context.Context) error
	// resetCounters is called just before the workload runs.
	resetCounters(ctx context.Context) error
	runWorkload(ctx context.Context) (latencies, error)
	// counters returns nil if the server is not PostgreSQL.
	counters(ctx context.Context, transactions int64) (*rigcase.PostgresCounters, error)
}

// prepare starts the server of a case and loads its tables, on disks that are not yet limited.
func prepare(ctx context.Context, c rigcase.Case, bindir string, undo *cleanup) (*trial, error) {
	dir, err := os.MkdirTemp("", "tornpage-rig-")
	if err != nil {
		return nil, err
	}
	undo.push(func() error { return os.RemoveAll(dir) })
	t := &trial{Case: c, dir: dir, undo: undo}
	if c.Server == rigcase.MariaDB {
		t.server = &mariadb{t}
	} else {
		t.server = &postgres{trial: t, bindir: bindir}
	}
	if err := t.server.start(ctx); err != nil {
		return nil, err
	}
	return t, run(ctx, "sync", append([]string{"--file-system"}, t.mounts...)...)
}

// mountDisk returns the root of the case's file system on a new emulated disk.
func (t *trial) mountDisk(ctx context.Context, name string) (string, error) {
	fuseDir, mountDir := filepath.Join(t.dir, name+".fuse"), filepath.Join(t.dir, name)
	if err := errors.Join(os.Mkdir(fuseDir, 0o700), os.Mkdir(mountDir, 0o755)); err != nil {
		return "", err
	}
	h, _, err := startHelper(t.undo, "disk", fuseDir, t.Value("sync_ms"), t.Value("mbps"), t.Value("iops"), t.Value("read_ms"))
	if err != nil {
		return "", err
	}
	// A container that started meanwhile may hold a copy of the mounts, so do not wait for the image to be free.
	t.undo.push(func() error {
		return os.NewSyscallError("unmount "+fuseDir, syscall.Unmount(fuseDir, syscall.MNT_FORCE|syscall.MNT_DETACH))
	})
	// Attaching is never interrupted, or nobody would know whether to undo it.
	uninterrupted := context.WithoutCancel(ctx)
	device, err := output(command(uninterrupted, nil, "losetup", "--find", "--show", "--direct-io=on", filepath.Join(fuseDir, imageName)))
	if err != nil {
		return "", err
	}
	detach := sync.OnceValue(func() error { return run(uninterrupted, "losetup", "--detach", device) })
	t.undo.push(detach)
	options := []string{"-q", "-E", "nodiscard,lazy_itable_init=0,lazy_journal_init=0", "-N", "8192", device}
	if t.FileSystem == rigcase.Btrfs {
		options = []string{"-q", "--nodiscard", device}
	}
	if err := run(ctx, "mkfs."+t.FileSystem, options...); err != nil {
		return "", err
	}
	if err := syscall.Mount(device, mountDir, t.FileSystem, syscall.MS_NOATIME, ""); err != nil {
		return "", fmt.Errorf("mount %s: %w", device, err)
	}
	t.undo.push(func() error { return unmount(mountDir) })
	t.disks, t.mounts = append(t.disks, h), append(t.mounts, mountDir)
	// Detaching a mounted device only marks it: the kernel frees it with its last mount.
	return mountDir, detach()
}

// unmount waits for a server's last processes to let go of a file system. If they do
// not, it detaches the file system from dir.
func unmount(dir string) error {
	err := syscall.Unmount(dir, 0)
	for end := time.Now().Add(30 * time.Second); errors.Is(err, syscall.EBUSY) && time.Now().Before(end); {
		time.Sleep(100 * time.Millisecond)
		err = syscall.Unmount(dir, 0)
	}
	if errors.Is(err, syscall.EBUSY) {
		err = syscall.Unmount(dir, syscall.MNT_DETACH)
	}
	if err != nil {
		return fmt.Errorf("unmount %s: %w", dir, err)
	}
	return nil
}

// measure runs the workload, and then times the recovery from a crash if the case has one.
func (t *trial) measure(ctx context.Context) (*rigcase.Result, error) {
	r, err := t.measureWorkload(ctx)
	if primary, ok := t.server.(*postgres); ok && t.Crash && err == nil {
		r.RecoverySeconds, err = primary.timeRecovery(ctx)
	}
	return r, err
}

// measureWorkload runs the workload with the disks limited.
func (t *trial) measureWorkload(ctx context.Context) (_ *rigcase.Result, err error) {
	if err := t.server.resetCounters(ctx); err != nil {
		return nil, err
	}
	r := &rigcase.Result{Case: t.Text}
	defer func() { // also after an error, since cleaning up on slow disks takes minutes
		var unlimitErr error
		r.Disks, unlimitErr = t.askDisks(unlimitRequest)
		err = errors.Join(err, unlimitErr)
	}()
	if _, err := t.askDisks(limitRequest); err != nil {
		return nil, err
	}
	idleBefore, beforeErr := idleTime()
	began := time.Now()
	l, err := t.server.runWorkload(ctx)
	idleAfter, afterErr := idleTime()
	if err := errors.Join(err, beforeErr, afterErr); err != nil {
		return nil, err
	}
	r.IdleCores = round(float64(idleAfter-idleBefore)/float64(time.Since(began)), 1)
	r.Throughput = round(float64(l.transactions)/float64(t.Seconds), 1)
	r.MeanMS, r.P99MS = round(l.meanMS, 2), round(l.p99MS, 1)
	r.PostgresCounters, err = t.server.counters(ctx, l.transactions)
	if err != nil {
		return nil, err
	}
	return r, nil
}

func (t *trial) askDisks(request string) (all []rigcase.DiskCounters, err error) {
	all = make([]rigcase.DiskCounters, len(t.disks))
	for i, h := range t.disks {
		if t.Replay && i == 0 { // the primary's
			continue
		}
		answer, askErr := h.ask(request)
		if askErr == nil {
			askErr = json.Unmarshal([]byte(answer), &all[i])
		}
		err = errors.Join(err, askErr)
	}
	return all, err
}

// idleTime returns how long the machine's cores have been idle or waiting for I/O, in all.
func idleTime() (time.Duration, error) {
	stat, err := os.ReadFile("/proc/stat")
	if err != nil {
		return 0, err
	}
	var user, nice, system, idle, iowait time.Duration // in hundredths of a second
	if _, err := fmt.Sscanf(string(stat), "cpu %d %d %d %d %d", &user, &nice, &system, &idle, &iowait); err != nil {
		return 0, fmt.Errorf("/proc/stat: %w", err)
	}
	return (idle + iowait) * 10 * time.Millisecond, nil
}

func round(value float64, decimals int) float64 {
	scale := math.Pow10(decimals)
	return math.Round(value*scale) / scale
}

// sysbench runs oltp_write_only on one table. login says how to reach the server.
func (t *trial) sysbench(ctx context.Context, login []string, args ...string) (string, error) {
	common := []string{"oltp_write_only", "--tables=1", "--table-size=" + strconv.Itoa(t.Rows), "--rand-type=uniform"}
	return output(command(ctx, nil, "sysbench", append(append(common, login...), args...)...))
}

func (t *trial) runSysbench(ctx context.Context, login []string, seconds int) (latencies, error) {
	report, err := t.sysbench(ctx, login, "--threads="+strconv.Itoa(t.Clients), "--time="+strconv.Itoa(seconds),
		"--rate="+strconv.Itoa(t.Rate), "--percentile=99", "run")
	if err != nil {
		return latencies{}, err
	}
	return parseSysbench(report)
}
