package osproc

import (
	"fmt"
	"math/rand/v2"
	"net"
	"path/filepath"

	"tornpage/engine/host/oshost"
	"tornpage/sim"
)

// Config is a simulated world's counterpart on this machine, on loopback ports.
func Config(seed uint64, dir string, w sim.Config) (oshost.Config, error) {
	ip, taken := loopback(), map[string]bool{}
	return ConfigAt(seed, dir, w, func(string) (string, error) { return freePort(ip, taken) })
}

// ConfigAt is Config with the addresses that addressOf returns for the processes.
func ConfigAt(seed uint64, dir string, w sim.Config, addressOf func(process string) (string, error)) (oshost.Config, error) {
	cfg := oshost.Config{Seed: seed, Processes: map[string]oshost.ProcessConfig{}}
	machines := map[string]sim.Machine{}
	for _, m := range w.Machines {
		machines[m.Name] = m
	}
	for _, h := range w.Hosts {
		addr, err := addressOf(h.Name)
		if err != nil {
			return cfg, err
		}
		m := machines[h.Machine]
		p := oshost.ProcessConfig{Zone: m.Zone, Address: addr, Dir: filepath.Join(dir, h.Name), Disks: map[string]string{}}
		for _, disk := range m.Disks {
			// By the machine: two processes with one disk are refused below.
			p.Disks[disk.Name] = filepath.Join(dir, m.Name, disk.Name)
		}
		cfg.Processes[h.Name] = p
	}
	return cfg, cfg.Validate()
}

// loopback is an address of this machine that hardly anybody else uses: on
// Linux all of 127.0.0.0/8 is loopback. So the port of a process that is down
// is not taken by another deployment meanwhile. Elsewhere it is 127.0.0.1.
func loopback() string {
	addr := fmt.Sprintf("127.%d.%d.%d", 1+rand.IntN(254), rand.IntN(256), 1+rand.IntN(254))
	l, err := net.Listen("tcp", addr+":0")
	if err != nil {
		return "127.0.0.1"
	}
	_ = l.Close()
	return addr
}

// freePort finds a free address below the range of ports that systems take
// for dialling (32,768 up on Linux, 49,152 up elsewhere).
func freePort(ip string, taken map[string]bool) (string, error) {
	var last error
	for range 1000 {
		addr := fmt.Sprintf("%s:%d", ip, 10_000+rand.IntN(20_000))
		if taken[addr] {
			continue
		}
		l, err := net.Listen("tcp", addr)
		if err != nil {
			last = err
			continue
		}
		taken[addr] = true
		return addr, l.Close()
	}
	return "", fmt.Errorf("no free port at %s in 1,000 attempts: %w", ip, last)
}
