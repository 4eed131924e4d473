package walvolume

import (
	"context"
	"fmt"

	"tornpage/engine"
	"tornpage/engine/buffer"
	"tornpage/engine/compute"
	"tornpage/engine/heap"
	"tornpage/engine/local"
	"tornpage/experiments/evidence/pgbench"
	"tornpage/experiments/evidence/server"
	"tornpage/sim/simdisk"
)

// checkpointInterval is what was written between two readings.
type checkpointInterval struct {
	Number int64
	Txns   int64
	Pages  int64             // distinct pages that records refer to
	Ops    map[string]walSum // by pg_waldump's names
}

// total is the sum over all kinds of records.
func (v *checkpointInterval) total() (s walSum) {
	for _, o := range v.Ops { // sums commute
		s.add(o)
	}
	return s
}

// firstSeed is the random seed of interval 0 in the measurements.
const firstSeed = 1000

// spare is more pages than any run adds: 100,000 transactions leave some 700
// pages of history and 2,000 of new versions.
const spare = 4096

// serverConfig is a server whose pool holds all there is, that makes checkpoints
// when it is told to, and has no background work.
func serverConfig(k dataSet, seed uint64, from *server.Image) server.Config {
	l := local.Default()
	l.CheckpointBytes, l.CheckpointTime = 0, 0
	l.Checksums = k.checksums
	c := compute.Config{Pool: buffer.Config{Frames: k.pages() + spare}}
	c.Auto.Naptime, c.Writer.Delay = -1, -1
	c.Tables.Hints = heap.PlainHints
	if k.checksums {
		c.Tables.Hints = heap.LoggedHints
	}
	return server.Config{Seed: seed, Compute: c, Local: l, From: from,
		Disk: simdisk.Config{Sector: simdisk.PageSize}} // nothing tears here
}

// dataSet is what configurations that begin with the same bytes share.
type dataSet struct {
	scale, fill int64
	checksums   bool
}

// pages is how many the data set has, and some more.
func (k dataSet) pages() int {
	const rowsPerPage, entriesPerLeaf = 61, 366 // at fill factor 100
	accounts := k.scale * pgbench.AccountsPerBranch
	return int(accounts*100/(rowsPerPage*k.fill) + accounts/entriesPerLeaf + accounts/5000 + 256)
}

// load makes the data set.
func (k dataSet) load(seed uint64) (*server.Image, error) {
	cfg := serverConfig(k, seed, nil)
	cfg.Compute.Pool.Frames = 4096
	cfg.Local.CheckpointBytes = 64 << 20 // or all of the log would stay
	s, err := server.New(cfg)
	if err != nil {
		return nil, err
	}
	defer s.Close()
	if err := s.Boot(); err != nil {
		return nil, err
	}
	if err := s.Do(pgbench.Data{Scale: k.scale, Fill: int(k.fill)}.Load); err != nil {
		return nil, err
	}
	if err := s.Shutdown(); err != nil {
		return nil, err
	}
	return s.Image(), nil
}

// run carries out a configuration.
func (c *configuration) run(ctx context.Context, seed uint64, from *server.Image) ([]checkpointInterval, error) {
	script, err := pgbench.ParseScript(c.script)
	if err != nil {
		return nil, err
	}
	r := runner{c: c, script: script}
	cfg := serverConfig(c.data, seed, from)
	cfg.Local.FullPageWrites = c.fullPages
	if c.pglz {
		cfg.Local.Compression = local.PGLZ
	}
	cfg.Watch = func(st engine.Storage) engine.Storage {
		r.meter.Storage = st
		return &r.meter
	}
	r.meter.reset()
	if r.s, err = server.New(cfg); err != nil {
		return nil, err
	}
	defer r.s.Close()
	if err := r.s.Boot(); err != nil {
		return nil, err
	}
	var all []checkpointInterval
	for _, p := range c.parts {
		v, err := r.part(ctx, p)
		if err != nil {
			return nil, fmt.Errorf("%s, interval %d: %w", c.id, p.interval, err)
		}
		all = append(all, v)
	}
	return all, nil
}

// runner is a configuration under way.
type runner struct {
	c      *configuration
	script pgbench.Script
	s      *server.Server
	meter  meter
	since  int64 // transactions since the checkpoint
	next   int64 // interval
}

// part runs up to and with an interval. Those before it that were not read, of
// "never", are run as well.
func (r *runner) part(ctx context.Context, p part) (v checkpointInterval, err error) {
	if p.since == 0 || r.next == 0 {
		if err := r.s.Checkpoint(); err != nil {
			return v, err
		}
		r.since = 0
	}
	for ; r.next < p.interval; r.next++ {
		if err := r.txns(ctx, (p.since-r.since)/(p.interval-r.next)); err != nil {
			return v, err
		}
	}
	if r.since != p.since {
		return v, fmt.Errorf("%d transactions since the checkpoint, want %d", r.since, p.since)
	}
	r.meter.reset()
	if err := r.txns(ctx, p.txns); err != nil {
		return v, err
	}
	r.next++
	return checkpointInterval{Number: p.interval, Txns: p.txns, Pages: int64(len(r.meter.pages)), Ops: r.meter.byOp()}, nil
}

// slice is how many transactions run before it is asked whether to stop.
const slice = 5000

// txns is one run of pgbench.
func (r *runner) txns(ctx context.Context, n int64) error {
	var c *pgbench.Client
	err := r.s.Do(func(t server.Task) (err error) {
		c, err = pgbench.Connect(t, r.script, r.c.data.scale, uint64(firstSeed+r.next))
		return err
	})
	for left := n; left > 0 && err == nil; left -= slice {
		if err = ctx.Err(); err == nil {
			err = r.s.Do(func(server.Task) error { return c.Run(int(min(left, slice))) })
		}
	}
	r.since += n
	if err != nil {
		return err
	}
	return r.s.Do(func(server.Task) error { c.Close(); return nil })
}
