package hostdisk

import (
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"time"

	"tornpage/engine"
	"tornpage/engine/buffer"
	"tornpage/engine/compute"
	"tornpage/engine/host"
	"tornpage/engine/host/oshost"
	"tornpage/engine/local"
	"tornpage/engine/page"
	"tornpage/experiments/evidence/fidelity/groupcommit"
	"tornpage/experiments/evidence/pgbench"
	"tornpage/experiments/evidence/server"
)

// size is how much is measured.
type size struct {
	probes  int           // writes, syncs and reads that are timed
	last    time.Duration // of each run of clients
	clients []int
}

var (
	whole = size{2000, 4 * time.Second, []int{1, 4, 16}}
	short = size{800, 400 * time.Millisecond, []int{1, 4}}
)

// times is what was timed of one kind of call, or of transactions.
type times []time.Duration

// found is what this machine did.
type found struct {
	Write, Sync, Read times
	Async             times // transactions of one client without syncs
	Runs              []clientRun
}

// clientRun is one run of clients.
type clientRun struct {
	Clients  int
	Seconds  float64
	PerFlush float64
	Latency  times
}

func computeConfig() compute.Config {
	return compute.Config{Relational: true, Pool: buffer.Config{Frames: 6000}, // all of a branch
		Auto: compute.AutoConfig{Naptime: -1}, Writer: buffer.WriterConfig{Delay: -1}}
}

func localConfig() local.Config {
	cfg := local.Default()
	cfg.CheckpointTime, cfg.CheckpointBytes = 0, 0
	cfg.WriterDelay = 200 * time.Millisecond
	return cfg
}

// onThisMachine measures in a process of its own kind: a real clock, and files
// in a directory that is removed.
func onThisMachine(parent string, z size, seed uint64) (f *found, err error) {
	dir, err := os.MkdirTemp(parent, "tornpage-host-disk-")
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	address, err := freeAddress()
	if err != nil {
		return nil, err
	}
	cfg := oshost.Config{Seed: seed, Processes: map[string]oshost.ProcessConfig{server.Process: {Zone: "a", Address: address,
		Dir: filepath.Join(dir, "self"), Disks: map[string]string{server.WAL: filepath.Join(dir, "wal"), server.Data: filepath.Join(dir, "data")}}}}
	f = &found{}
	var failed error
	quiet := func(string) {}
	p, err := oshost.Start(cfg, server.Process, oshost.Options{Log: quiet, Warn: quiet}, func(m host.Machine) { failed = f.measure(m, z) })
	if err != nil {
		return nil, fmt.Errorf("host-disk: %w", err)
	}
	if end := p.Wait(); end.Kind != oshost.Returned {
		return nil, fmt.Errorf("host-disk: the process exited: %v: %s", end.Kind, end.Text)
	}
	return f, failed
}

// freeAddress is an address that nobody listens to.
func freeAddress() (string, error) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return "", err
	}
	return l.Addr().String(), l.Close()
}

// measure is the boot function.
func (f *found) measure(m host.Machine, z size) error {
	slice := z.probes / (len(z.clients) + 2) // between all runs: what else the machine does changes
	if err := f.probe(m, slice); err != nil {
		return err
	}
	async, err := open(m, groupcommit.Asynchronous)
	if err != nil {
		return err
	}
	if err := prepare(async); err != nil {
		return err
	}
	if f.Async, err = groupcommit.Clients(async, pgbench.AccountsPerBranch, 1, z.last); err != nil {
		return err
	}
	if err := async.Local.WaitDurable(async.Engine.Published()); err != nil { // its storage has not
		return err
	}
	async.Local.Close()
	if err := f.probe(m, slice); err != nil {
		return err
	}
	t, err := open(m, nil)
	if err != nil {
		return err
	}
	if err := groupcommit.Warm(t); err != nil {
		return err
	}
	for _, n := range z.clients {
		r, err := run(t, n, z.last)
		if err == nil {
			err = f.probe(m, slice)
		}
		if err != nil {
			return err
		}
		f.Runs = append(f.Runs, r)
	}
	t.Local.Close()
	return nil
}

// open opens an engine on the process's files.
func open(m host.Machine, watch func(engine.Storage) engine.Storage) (t server.Task, err error) {
	eng, err := compute.New(m, computeConfig())
	if err != nil {
		return t, err
	}
	loc := local.New(m, localConfig(), eng.Pool())
	var st engine.Storage = loc
	if watch != nil {
		st = watch(st)
	}
	return server.Task{Machine: m, Engine: eng, Local: loc}, eng.Open(st)
}

// prepare loads the data set and reads it into the pool.
func prepare(t server.Task) error {
	if err := (pgbench.Data{Scale: 1}).Load(t); err != nil {
		return err
	}
	return groupcommit.Warm(t)
}

// run runs clients after a checkpoint.
func run(t server.Task, n int, last time.Duration) (r clientRun, err error) {
	t.Local.Checkpoint()
	begun, before := t.Now(), t.Local.Stats().Flushes
	r.Clients = n
	if r.Latency, err = groupcommit.Clients(t, pgbench.AccountsPerBranch, n, last); err != nil {
		return r, err
	}
	r.Seconds = (t.Now() - begun).Seconds()
	r.PerFlush = float64(len(r.Latency)) / float64(max(t.Local.Stats().Flushes-before, 1))
	return r, nil
}

// probe times calls as the engine sees them: through the process's files.
func (f *found) probe(m host.Machine, n int) (err error) {
	file, err := m.Disk(server.WAL).Open("probe", host.ClassWAL, true)
	if err != nil {
		return err
	}
	b := make([]byte, page.Size)
	timed := func(into *times, call func() error) {
		begun := m.Now()
		if err = errors.Join(err, call()); err == nil {
			*into = append(*into, m.Now()-begun)
		}
	}
	for i := 0; i < n && err == nil; i++ {
		b[0] = byte(i) + 1
		at := int64(i%512) * page.Size // a log's file is written over again
		timed(&f.Write, func() error { _, err := file.WriteAt(b, at); return err })
		timed(&f.Sync, file.Sync)
		timed(&f.Read, func() error { _, err := file.ReadAt(b, at); return err })
	}
	return errors.Join(err, file.Close(), m.Disk(server.WAL).Remove("probe"))
}
