package server

import (
	"errors"
	"fmt"
	"time"

	"tornpage/engine"
	"tornpage/engine/compute"
	"tornpage/engine/host"
	"tornpage/engine/local"
	"tornpage/sim"
	"tornpage/sim/simdisk"
)

// Names of the server's process, machine and disks.
const (
	Process = "db"
	Machine = "db-m"
	WAL     = "wal"
	Data    = "data"
)

// Config describes a server.
type Config struct {
	Seed    uint64
	Compute compute.Config
	Local   local.Config
	Disk    simdisk.Config // of both disks
	Cores   int            // 0: 1
	Costs   sim.Costs      // zero: sim.DefaultCosts
	Net     sim.Net
	// Timeshare is the world's, see sim.Config.
	Timeshare bool
	From      *Image // what the disks hold at first; nil: nothing

	// Storage, if set, makes each boot's storage, in the place of storage local on
	// the two disks. Machines and Hosts are what it needs elsewhere: they run
	// from the beginning.
	Storage  func(host.Machine, *compute.Engine) engine.Storage
	Machines []sim.Machine
	Hosts    []sim.Host

	// Watch, if set, puts each boot's storage under observation.
	Watch func(engine.Storage) engine.Storage
}

// Image is the content of the disks of a server that was shut down.
type Image struct {
	wal, data *simdisk.Image
}

// Task is what a function of Do has: the process that it is part of.
type Task struct {
	host.Machine
	Engine *compute.Engine
	Local  *local.Storage // nil: the storage is another one
}

// Server is a server and its world.
type Server struct {
	cfg  Config
	w    *sim.World
	task Task // of this boot, once it has opened
	wake *host.Cond
	jobs []*job
}

type job struct {
	f    func(Task) error
	err  error
	done bool
}

// New makes a server that has not been booted.
func New(cfg Config) (*Server, error) {
	s := &Server{cfg: cfg}
	cfg.Compute.Relational = true
	s.cfg.Compute.Relational = true
	disk := func(name string, from *simdisk.Image) sim.Disk {
		return sim.Disk{Name: name, Config: cfg.Disk, Start: from}
	}
	var from Image
	if cfg.From != nil {
		from = *cfg.From
	}
	w, err := sim.New(sim.Config{
		Seed: cfg.Seed, Net: cfg.Net, Costs: cfg.Costs, MaxEvents: 1 << 50, Timeshare: cfg.Timeshare,
		Machines: append([]sim.Machine{{Name: Machine, Zone: "a", Cores: max(cfg.Cores, 1),
			Disks: []sim.Disk{disk(WAL, from.wal), disk(Data, from.data)}}}, cfg.Machines...),
		Hosts: append([]sim.Host{{Name: Process, Machine: Machine, Boot: s.boot}}, cfg.Hosts...),
	})
	if err != nil {
		return nil, err
	}
	s.w = w
	for _, h := range cfg.Hosts {
		w.Boot(h.Name)
	}
	return s, nil
}

// World is the world that the server runs in.
func (s *Server) World() *sim.World { return s.w }

// Close ends the world.
func (s *Server) Close() { s.w.Close() }

// boot is the process.
func (s *Server) boot(m host.Machine) {
	eng, err := compute.New(m, s.cfg.Compute)
	if err != nil {
		s.exit(m, err)
	}
	st := s.storage(m, eng)
	loc, _ := st.(*local.Storage)
	if s.cfg.Watch != nil {
		st = s.cfg.Watch(st)
	}
	if err := eng.Open(st); err != nil {
		s.exit(m, fmt.Errorf("does not open: %w", err))
	}
	s.task, s.wake = Task{m, eng, loc}, m.NewCond(host.WaitWork)
	m.Go("steps", s.work)
	s.w.Stop()
	s.exit(m, eng.Wait())
}

func (s *Server) storage(m host.Machine, eng *compute.Engine) engine.Storage {
	if s.cfg.Storage != nil {
		return s.cfg.Storage(m, eng)
	}
	return local.New(m, s.cfg.Local, eng.Pool())
}

func (s *Server) exit(m host.Machine, err error) {
	s.w.Stop()
	m.Exit(err)
}

// work carries out steps, one after the other.
func (s *Server) work() {
	task, wake := s.task, s.wake
	for {
		for len(s.jobs) == 0 {
			wake.Wait()
		}
		j := s.jobs[0]
		j.err = j.f(task)
		j.done = true
		s.jobs = s.jobs[:0]
		s.w.Stop()
	}
}

// forever is longer than anything a step waits for.
const forever = 100 * 365 * 24 * time.Hour

// Boot starts the process and returns once it has recovered. The error is why
// it refuses to serve.
func (s *Server) Boot() error {
	s.task, s.jobs = Task{}, nil
	if !s.w.On(Machine) {
		s.w.PowerOn(Machine)
	} else {
		s.w.Boot(Process)
	}
	return s.until(func() bool { return s.task.Engine != nil })
}

// Do runs f as a task of the process and returns its error, or why the process
// ended. Time passes in the world until then.
func (s *Server) Do(f func(Task) error) error {
	if s.task.Engine == nil {
		return errors.New("server: it does not run; Boot it first")
	}
	j := &job{f: f}
	s.jobs = append(s.jobs, j)
	s.w.At(s.w.Now(), func() {
		if s.w.Up(Process) { // the steps' task may have found the job, and the job ended the process
			s.wake.Signal()
		}
	})
	if err := s.until(func() bool { return j.done }); err != nil {
		return err
	}
	return j.err
}

// until runs the world until something is done, or cannot be.
func (s *Server) until(done func() bool) error {
	for {
		why := s.w.Run(s.w.Now() + forever)
		switch {
		case why == sim.Failed:
			return fmt.Errorf("server: %v", s.w.Failure())
		case !s.w.Up(Process):
			s.task.Engine = nil
			return s.w.LastExit(Process)
		case done():
			return nil
		case why != sim.Stopped:
			return fmt.Errorf("server: %v at %v", why, s.w.Now())
		}
	}
}

// Checkpoint makes a checkpoint.
func (s *Server) Checkpoint() error {
	return s.Do(func(t Task) error {
		t.Local.Checkpoint()
		return nil
	})
}

// Shutdown makes the last checkpoint and ends the process: the next boot needs
// no recovery.
func (s *Server) Shutdown() error {
	err := s.Do(func(t Task) error {
		t.Local.Close()
		return nil
	})
	s.Kill()
	return err
}

// Kill ends the process at once. What it has written is kept, synced or not.
func (s *Server) Kill() {
	s.w.Kill(Process)
	s.task.Engine = nil
}

// PowerOff cuts the machine's power; Boot turns it on again.
func (s *Server) PowerOff() {
	s.w.PowerOff(Machine)
	s.task.Engine = nil
}

// Image is what the disks hold, as after a clean shutdown of the machine.
func (s *Server) Image() *Image {
	return &Image{wal: s.Disk(WAL).Image(), data: s.Disk(Data).Image()}
}

// Disk is one of the two disks. It may be written to while the process does not
// run.
func (s *Server) Disk(name string) *simdisk.Disk {
	d, err := s.w.Disk(Machine, name)
	if err != nil {
		panic(err) // the names are this package's
	}
	return d
}
