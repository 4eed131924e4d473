package deploy

import (
	"fmt"
	"time"

	"tornpage/engine"
	"tornpage/engine/host"
	"tornpage/engine/page"
	"tornpage/engine/wal"
	"tornpage/experiments/dbrun"
	"tornpage/experiments/dbrun/oracle"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/scenario"
	"tornpage/faults"
	"tornpage/internal/embedded"
	"tornpage/sim"
)

// Servers builds a design in the mode scenario.Served, for a machine with so many bytes of memory.
func Servers(s *dbrun.Spec, config []faults.KV, memory int64) (*scenario.Env, sim.Config, error) {
	productionSizes := []faults.KV{{Key: "measure", Value: "on"}}
	config = faults.WithValues([]faults.KV{
		{Key: "wal.init-zero", Value: "on"}, {Key: "vacuum.manual-delay", Value: "off"},
	}, config...)
	x, err := dbrun.New(s, faults.Plan{Scenario: s.Name, Params: productionSizes, Config: config}, dbrun.Options{}, scenario.Served)
	if err == nil {
		x.Mode = servedRun{dbrun.BaseMode{Run: x}}
		err = x.Build()
	}
	if err != nil {
		return nil, sim.Config{}, err
	}
	if pool := int64(x.Settings.Compute.Pool.Frames) * page.Size; pool > max(memory, 8<<30) {
		err := fmt.Errorf("a buffer pool of %d GiB does not fit in this machine's memory", pool>>30)
		return nil, sim.Config{}, &faults.SettingError{Line: "config", Key: "pool.pages", Err: err}
	}
	start := time.Now()
	x.Recorder.Now = func() time.Duration { return time.Since(start) }
	x.Recorder.Stamp = func() int64 { return int64(time.Since(start)) }
	x.Recorder.SkipDurable = true
	return x.Env, run.WithNodes(sim.Config{}, x.Topology.Nodes), nil
}

// unobservedStorage is a watcher that records nothing.
type unobservedStorage struct{ engine.Storage }

func (unobservedStorage) Published(uint32, wal.LSN) {}

// servedRun is the mode of a server for outside clients, which records nothing.
type servedRun struct{ dbrun.BaseMode }

func (x servedRun) Watch(_ host.Machine, st engine.Storage) oracle.Writer {
	_, replaysWAL := embedded.As[dbrun.LocalStats](st) // other writers restart as fast without a checkpoint
	if c, ok := embedded.As[dbrun.Checkpointer](st); ok && replaysWAL {
		x.Env.Checkpoint = c.Checkpoint
	}
	return unobservedStorage{st}
}
