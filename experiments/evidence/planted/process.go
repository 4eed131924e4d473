package planted

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"time"

	"tornpage/faults"
	"tornpage/faults/zoo"
)

// silence is how long a run may take in real time: a guard against loops in
// which no event happens, far above what a sound run takes on a busy machine.
const silence = time.Minute

// shrinking is how long a search for a small plan may take, which is many runs.
const shrinking = 30 * time.Minute

// Command is the hidden command of tornpage that calls Serve.
const Command = "planted"

// Program is an executable that serves runs, with a bug on or without one.
type Program struct {
	Path string
	Bug  string // its name; "": none
}

// process is a running Program. It ends when a run loops or grows, and starts
// anew for the next one.
type process struct {
	program Program
	cmd     *exec.Cmd
	in      io.WriteCloser
	out     *json.Decoder
	stderr  bytes.Buffer
	cpu     time.Duration // of the runs that it has answered
}

func (p *process) start(ctx context.Context) error {
	p.cmd = exec.CommandContext(ctx, p.program.Path, Command)
	p.cmd.Env = append(os.Environ(), zoo.Env+"="+p.program.Bug, "GOMAXPROCS=1")
	p.cpu = 0
	p.stderr.Reset()
	p.cmd.Stderr = &p.stderr
	in, err := p.cmd.StdinPipe()
	if err != nil {
		return err
	}
	out, err := p.cmd.StdoutPipe()
	if err != nil {
		return err
	}
	p.in, p.out = in, json.NewDecoder(out)
	return p.cmd.Start()
}

// ask runs a plan, or shrinks it. A kind other than Green says that the process
// did not live to answer.
func (p *process) ask(ctx context.Context, plan faults.Plan, o order) (a answer, died zoo.Kind, err error) {
	if p.cmd == nil {
		if err := p.start(ctx); err != nil {
			p.cmd = nil
			return a, zoo.Green, err
		}
	}
	patience := silence
	if o.Shrink {
		patience = shrinking
	}
	guard := time.AfterFunc(patience, func() { _ = p.cmd.Process.Kill() })
	o.Plan = faults.Print(plan)
	err = json.NewEncoder(p.in).Encode(o)
	if err == nil {
		err = p.out.Decode(&a)
	}
	silent := !guard.Stop()
	if err == nil {
		p.cpu += a.CPU
		return a, zoo.Green, nil
	}
	cmd := p.cmd
	ended := p.end()
	a.Events, a.CPU = maxEvents, max(0, cmd.ProcessState.UserTime()+cmd.ProcessState.SystemTime()-p.cpu)
	switch {
	case ctx.Err() != nil:
		return a, zoo.Green, context.Cause(ctx)
	case silent:
		a.Failure = fmt.Sprintf("silent for %v", patience)
		return a, zoo.Hang, nil
	case ended == exitCPU:
		a.Failure = fmt.Sprintf("no end after %v of CPU time", o.MaxCPU)
		return a, zoo.Hang, nil
	case ended == exitMemory:
		a.Failure = p.stderr.String()
		return a, zoo.Memory, nil
	case bytes.Contains(p.stderr.Bytes(), []byte("\ngoroutine ")) && p.cpu > 0: // a stack overflow, or a panic in a checker
		a.Failure, _, _ = strings.Cut(p.stderr.String(), "\n")
		return a, zoo.Panic, nil
	}
	return a, zoo.Green, fmt.Errorf("%s seed %d: the program ended with code %d: %w\n%s", plan.Scenario, plan.Seed, ended, err, tail(p.stderr.Bytes()))
}

// end ends the process and gives its exit code.
func (p *process) end() int {
	if p.cmd == nil {
		return 0
	}
	_ = p.in.Close() // it may be gone already
	_ = p.cmd.Wait() // the exit code has it
	code := p.cmd.ProcessState.ExitCode()
	p.cmd = nil
	return code
}

// tail is the end of a long text.
func tail(b []byte) []byte { return b[max(0, len(b)-4000):] }
