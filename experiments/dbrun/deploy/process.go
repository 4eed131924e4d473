package deploy

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"

	"tornpage/engine/host/oshost"
	"tornpage/experiments/dbrun/osproc"
	"tornpage/faults"
)

// process is one boot of a process of a deployment, as its parent sees it.
type process struct {
	*osproc.Process
	reaped bool // its end has been seen by the deployment
}

// newDeployment makes the files that processes start from.
func (s Scenario) newDeployment(p faults.Plan, opt DeployOptions) (*deployment, error) {
	x, err := s(p)
	if err == nil {
		err = onlyKills(p)
	}
	if err != nil {
		return nil, err
	}
	d := &deployment{plan: p, opt: opt, x: x, dir: opt.Dir, procs: map[string]*process{},
		killed: map[string]uint64{}, ends: map[string]int{}}
	d.world = x.Config()
	d.servers = serversOf(x, d.world)
	if err := (realWorld{d: d}).Names().Check(p); err != nil {
		return nil, fmt.Errorf("plan for %s: %w", p.Scenario, err)
	}
	if opt.Dir == "" {
		d.dir, err = os.MkdirTemp("", "tornpage-deploy-")
	} else {
		err = os.Mkdir(opt.Dir, 0o755)
	}
	if err != nil {
		return nil, err
	}
	if err = d.files(); err != nil {
		err = errors.Join(err, os.RemoveAll(d.memory))
		if opt.Dir == "" {
			err = errors.Join(err, os.RemoveAll(d.dir))
		}
	}
	return d, err
}

func (d *deployment) files() error {
	cfg, err := osproc.Config(d.plan.Seed, d.dir, d.world)
	if err != nil {
		return err
	}
	if d.x.Settings.Compute.Pool.Lasting != "" {
		d.giveMemory(&cfg)
	}
	text, err := json.MarshalIndent(cfg, "", "  ")
	if err != nil {
		return err
	}
	if err := os.WriteFile(filepath.Join(d.dir, deployConfig), text, 0o644); err != nil {
		return err
	}
	if err := os.WriteFile(filepath.Join(d.dir, deployPlan), []byte(faults.Print(d.plan)), 0o644); err != nil {
		return err
	}
	d.board, err = makeBoard(filepath.Join(d.dir, deployBoard))
	return err
}

// giveMemory names folders for what outlives a process, if this machine has a memory
// file system. Without one pools begin cold.
func (d *deployment) giveMemory(cfg *oshost.Config) {
	dir, err := os.MkdirTemp("/dev/shm", "tornpage-deploy-")
	if err != nil {
		return
	}
	d.memory = dir
	for name, p := range cfg.Processes {
		p.Memory = filepath.Join(dir, name)
		cfg.Processes[name] = p
	}
}

// start starts a process, unless it runs.
func (d *deployment) start(name string) error {
	if p := d.procs[name]; p != nil && !p.reaped {
		return nil
	}
	p, err := osproc.Start(d.logPath(name), func(cmd *exec.Cmd) {
		cmd.Env = append(cmd.Env, deployDirEnv+"="+d.dir, deployHostEnv+"="+name)
	})
	if err != nil {
		return fmt.Errorf("process %s: %w", name, err)
	}
	d.procs[name] = &process{Process: p}
	d.logf("%s started as process %d", name, p.Pid)
	return nil
}

func (d *deployment) logPath(name string) string { return filepath.Join(d.dir, name+".log") }

// kill sends SIGKILL to processes and waits for them to be gone.
func (d *deployment) kill(names ...string) {
	for _, name := range names {
		if p := d.procs[name]; p != nil && !p.reaped {
			_ = p.Kill() // an error: it has just ended
		}
	}
	for _, name := range names {
		if p := d.procs[name]; p != nil && !p.reaped {
			<-p.Done
			p.reaped = true
			if p.State.ExitCode() == -1 {
				d.killed[name]++
				d.logf("%s killed", name)
			} else {
				d.ended(name, p.State.ExitCode())
			}
		}
	}
}

// stopAll leaves no process behind.
func (d *deployment) stopAll() {
	for name := range d.procs {
		if p := d.procs[name]; !p.reaped {
			_ = p.Kill()
			<-p.Done
			p.reaped = true
		}
	}
}
