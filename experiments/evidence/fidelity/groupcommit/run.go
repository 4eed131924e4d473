package groupcommit

import (
	"fmt"
	"time"

	"golang.org/x/exp/stats"

	"tornpage/experiments/evidence/fidelity/reference"
	"tornpage/experiments/evidence/pgbench"
	"tornpage/experiments/evidence/server"
)

// size is how much of the measurement is repeated.
type size struct {
	scale int64
	last  time.Duration // of one run
}

// The server that was measured had a data set of scale 10 and ran six seconds
// at a time.
var (
	whole = size{10, 6 * time.Second}
	short = size{1, 600 * time.Millisecond}
)

// config is that of the measured server: everything in memory, no checkpoint
// but those that are asked for, no vacuum.
func config(seed uint64, z size, clients int) server.Config {
	return reference.Config(seed, clients, fmt.Sprint("pool.pages=", 3000*(z.scale+1))) // pages of a branch, with room for versions
}

// load makes the data set.
func load(seed uint64, z size) (*server.Image, error) {
	s, err := server.New(config(seed, z, 1))
	if err != nil {
		return nil, err
	}
	defer s.Close()
	if err := s.Boot(); err != nil {
		return nil, err
	}
	if err := s.Do(pgbench.Data{Scale: z.scale}.Load); err != nil {
		return nil, err
	}
	if err := s.Shutdown(); err != nil {
		return nil, err
	}
	return s.Image(), nil
}

// outcome is what one run came to.
type outcome struct {
	Commits  int
	Seconds  float64
	PerFlush float64
	Images   uint64
	Latency  [5]float64 // ms: mean and the percentiles of quantiles
}

// quantiles are the percentiles that are compared.
var quantiles = [...]float64{0.5, 0.95, 0.99, 0.999}

// measure runs a case on a server that has just made a checkpoint.
func measure(img *server.Image, seed uint64, z size, k kase) (o outcome, err error) {
	cfg := config(seed, z, k.clients)
	cfg.Local.CommitDelay = time.Duration(k.delay) * time.Microsecond
	cfg.From = img
	if !k.sync {
		cfg.Watch = Asynchronous
	}
	s, err := server.New(cfg)
	if err != nil {
		return o, err
	}
	defer s.Close()
	if err := s.Boot(); err != nil {
		return o, err
	}
	if err := s.Do(Warm); err != nil {
		return o, err
	}
	if err := s.Checkpoint(); err != nil {
		return o, err
	}
	var all []time.Duration
	err = s.Do(func(t server.Task) (err error) {
		begun, before := t.Now(), t.Local.Stats()
		if all, err = Clients(t, z.scale*pgbench.AccountsPerBranch, k.clients, z.last); err != nil {
			return err
		}
		after := t.Local.Stats()
		o = outcome{Commits: len(all), Seconds: (t.Now() - begun).Seconds(), Images: after.Images - before.Images}
		o.PerFlush = float64(o.Commits) / float64(max(after.Flushes-before.Flushes, 1))
		return nil
	})
	if err == nil {
		o.latencies(all)
	}
	return o, err
}

// latencies are the mean and the percentiles, as pgbench's log would give them.
func (o *outcome) latencies(all []time.Duration) {
	ms := make([]float64, len(all))
	for i, l := range all {
		ms[i] = float64(l) / 1e6
	}
	o.Latency[0] = stats.Mean(ms)
	copy(o.Latency[1:], stats.Quantiles(ms, quantiles[:]...))
}
