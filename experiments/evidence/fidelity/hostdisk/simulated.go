package hostdisk

import (
	"slices"
	"time"

	"tornpage/engine/host"
	"tornpage/experiments/evidence/fidelity/groupcommit"
	"tornpage/experiments/evidence/pgbench"
	"tornpage/experiments/evidence/server"
	"tornpage/sim"
	"tornpage/sim/simdisk"
)

// sorted are the times in their order.
func (t times) sorted() times { return slices.Sorted(slices.Values(t)) }

// at is the quantile of sorted times, in millionths.
func (t times) at(ppm int) time.Duration { return t[(len(t)-1)*ppm/1_000_000] }

// fit is the simulated disk that repeats what was timed. A write goes to the
// system's memory, and a sync to the device, whose flush is all of it.
func fit(f *found) simdisk.Profile {
	sync, write := f.Sync.sorted(), f.Write.sorted()
	p := simdisk.Profile{Name: "this machine", Depth: 32, CacheCall: int64(write.at(500_000))}
	for i, ppm := range [...]int{0, 500_000, 900_000, 990_000, 999_000, 999_900, 1_000_000} {
		p.Barrier[i] = int64(sync.at(ppm))
	}
	return p
}

// costs is a processor on which a transaction without a sync takes as long as
// on this machine: the engine's default costs, and the rest as the statement's.
func costs(f *found, engine time.Duration) sim.Costs {
	c := sim.DefaultCosts()
	c[host.WorkMessage] = 0
	c[host.WorkStatement] = max(0, int64(f.Async.sorted().at(500_000)-engine))
	return c
}

// config is the simulated server.
func config(seed uint64, p simdisk.Profile, c sim.Costs, img *server.Image) server.Config {
	return server.Config{Seed: seed, Compute: computeConfig(), Local: localConfig(), Disk: simdisk.Config{Profile: p}, Costs: c, Timeshare: true, From: img}
}

// simulated runs the same on a simulated machine.
func simulated(f *found, z size, seed uint64) ([]clientRun, error) {
	p := fit(f)
	img, engine, err := alone(z, seed, p)
	if err != nil {
		return nil, err
	}
	s, err := server.New(config(seed, p, costs(f, engine), img))
	if err != nil {
		return nil, err
	}
	defer s.Close()
	if err := s.Boot(); err != nil {
		return nil, err
	}
	if err := s.Do(groupcommit.Warm); err != nil {
		return nil, err
	}
	var runs []clientRun
	for _, n := range z.clients {
		err := s.Do(func(t server.Task) error {
			r, err := run(t, n, z.last)
			runs = append(runs, r)
			return err
		})
		if err != nil {
			return nil, err
		}
	}
	return runs, nil
}

// alone loads the data set and finds what the engine charges for a transaction
// beside the statement, without syncs.
func alone(z size, seed uint64, p simdisk.Profile) (*server.Image, time.Duration, error) {
	var none found
	none.Async = times{0}
	cfg := config(seed, p, costs(&none, 0), nil)
	cfg.Watch = groupcommit.Asynchronous
	s, err := server.New(cfg)
	if err != nil {
		return nil, 0, err
	}
	defer s.Close()
	if err := s.Boot(); err != nil {
		return nil, 0, err
	}
	var all times
	err = s.Do(func(t server.Task) (err error) {
		if err := prepare(t); err != nil {
			return err
		}
		if all, err = groupcommit.Clients(t, pgbench.AccountsPerBranch, 1, z.last/20); err != nil {
			return err
		}
		return t.Local.WaitDurable(t.Engine.Published()) // its storage has not
	})
	if err != nil {
		return nil, 0, err
	}
	if err := s.Shutdown(); err != nil {
		return nil, 0, err
	}
	return s.Image(), all.sorted().at(500_000), nil
}
