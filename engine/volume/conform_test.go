package volume_test

import (
	"fmt"
	"os"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"tornpage/engine/host"
	"tornpage/engine/host/hosttest"
	"tornpage/engine/volume"
	"tornpage/internal/testtier"
	"tornpage/sim"
	"tornpage/sim/simdisk"
	"tornpage/sim/trace"
)

// conformWorld runs one case of the conformance suite with each host's disk on
// a volume of its own: by seed alone, with a mirror, and with a standby and its
// mirror.
type conformWorld struct {
	*sim.World
	seed   uint64
	logs   map[string][]string
	killed map[string]bool
}

// small is a configuration in which what is rare is common.
func small(seed uint64) volume.Config {
	return volume.Config{
		Journal: []int{8 << 10, 64 << 10}[seed%2], History: []int{1, 16 << 10}[seed/2%2],
		Cache: []int{1, 32 << 10}[seed/4%2], Dirty: []int{16 << 10, 1 << 20}[seed/8%2],
		Writeback: []time.Duration{time.Millisecond, 20 * time.Millisecond}[seed/3%2],
	}
}

// chain adds the servers that a volume of that name has, and gives the
// configuration to attach it with.
func chain(cfg *sim.Config, name string, copies uint64, v volume.Config) volume.Config {
	add := func(name, zone string, boot func(host.Machine, volume.Config), v volume.Config, disks ...sim.Disk) {
		cfg.Machines = append(cfg.Machines, sim.Machine{Name: name + "-m", Zone: zone, Disks: disks})
		cfg.Hosts = append(cfg.Hosts, sim.Host{Name: name, Machine: name + "-m", Boot: func(m host.Machine) { boot(m, v) }})
	}
	disk := sim.Disk{Name: "volume", Config: simdisk.Config{}}
	server := func(name, zone string) {
		s := v
		if copies > 0 {
			s.Mirror = name + "-mirror"
			add(s.Mirror, zone, volume.Run, v, disk)
		}
		add(name, zone, volume.Run, s, disk)
	}
	server(name, "a")
	v.Volume = name
	if copies > 1 {
		server(name+"-far", "b")
		s := v
		s.Volume = name + "-far"
		add(name+"-standby", "b", volume.RunStandby, s)
		v.Standby = name + "-standby"
	}
	return v
}

func newConformWorld(tb testing.TB, c *hosttest.Case, seed uint64) *conformWorld {
	cw := &conformWorld{seed: seed, logs: map[string][]string{}, killed: map[string]bool{}}
	cfg := sim.Config{Seed: seed, MaxEvents: 20_000_000, Log: func(_ time.Duration, process, line string) {
		cw.logs[process] = append(cw.logs[process], line)
		cw.World.Stop()
	}}
	for _, name := range c.Names() {
		v := chain(&cfg, "vol-"+name, seed%3, small(seed))
		cfg.Machines = append(cfg.Machines, sim.Machine{Name: name + "-m", Zone: hosttest.Zone})
		boot := c.Boot(name)
		cfg.Hosts = append(cfg.Hosts, sim.Host{Name: name, Machine: name + "-m", Boot: func(m host.Machine) { boot(volume.Attach(m, v)) }})
	}
	var err error
	cw.World, err = sim.New(cfg)
	require.NoError(tb, err)
	cw.Trace().Full = func(e *trace.Event) {
		if e.Kind == trace.Exit || e.Kind == trace.Panic {
			cw.World.Stop()
		}
	}
	cw.revive()
	return cw
}

// revive boots all servers that are down.
func (w *conformWorld) revive() {
	for _, p := range w.Processes() {
		if len(p) > 4 && p[:4] == "vol-" {
			w.PowerOn(p + "-m")
			w.World.Boot(p)
		}
	}
}

func (w *conformWorld) Caps() hosttest.Caps { return hosttest.Caps{PowerOff: true, Debt: true} }
func (w *conformWorld) Seed() uint64        { return w.seed }

func (w *conformWorld) Boot(host string) {
	w.killed[host] = false
	w.PowerOn(host + "-m")
	w.World.Boot(host)
}

func (w *conformWorld) Kill(host string) {
	if w.Up(host) {
		w.killed[host] = true
		w.World.Kill(host)
	}
}

// PowerOff takes the host's machine, and by seed some or all of its servers'.
func (w *conformWorld) PowerOff(host string) {
	w.killed[host] = w.killed[host] || w.Up(host)
	w.World.PowerOff(host + "-m")
	for i, p := range w.Processes() {
		if len(p) > 4 && p[:4] == "vol-" && (w.seed>>(i%5))&1 == 0 {
			w.World.PowerOff(p + "-m")
		}
	}
	w.revive()
}

func (w *conformWorld) Until(limit time.Duration, done func() bool) bool {
	end := w.Now() + limit
	for !done() {
		if why := w.Run(end); why != sim.Stopped {
			return done()
		}
	}
	return true
}

func (w *conformWorld) Log(host string) []string { return w.logs[host] }

func (w *conformWorld) End(host string) hosttest.End {
	f := w.Failure()
	switch {
	case f != nil:
		return hosttest.End{Kind: hosttest.Panicked, Text: fmt.Sprintf("%s: %s: %v\n%s", f.Process, f.Task, f.Value, f.Stack)}
	case w.Up(host), w.Boots(host) == 0:
		return hosttest.End{Kind: hosttest.Running}
	case w.killed[host]:
		return hosttest.End{Kind: hosttest.Killed}
	case w.LastExit(host) != nil:
		return hosttest.End{Kind: hosttest.Exited, Text: w.LastExit(host).Error()}
	}
	return hosttest.End{Kind: hosttest.Returned}
}

// seeds is the number of seeds of a test.
func seeds(tb testing.TB, def uint64) uint64 {
	if s := os.Getenv("TORNPAGE_SEEDS"); s != "" {
		n, err := strconv.ParseUint(s, 10, 32)
		require.NoError(tb, err, "TORNPAGE_SEEDS")
		return n
	}
	if !testtier.Full() {
		return min(def, 2)
	}
	return def
}

// dies are the cases that a volume does not keep on purpose. The page cache is
// the process's, and is gone with it; and a volume has a disk of every name.
var dies = map[string]bool{"kill-keeps-writes": true, "kill-keeps-names": true, "kill-during-writes": true, "unknown-disk": true,
	"kill-silences-defers": true, "exit-silences-defers": true, "return-silences-defers": true}

// TestConformance: a disk on a volume keeps the rules of package host.
func TestConformance(t *testing.T) {
	for _, c := range hosttest.Cases() {
		if dies[c.Name] || c.Needs.Memory { // memory is the machine's: no volume changes it
			continue
		}
		t.Run(c.Name, func(t *testing.T) {
			for seed := range seeds(t, 12) {
				w := newConformWorld(t, c, seed)
				err := hosttest.Run(c, w)
				w.Close()
				require.NoError(t, err, "seed %d: %s: %s", seed, c.Rule, c.Says)
			}
		})
	}
}
