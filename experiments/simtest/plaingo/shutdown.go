//go:build linux && (amd64 || arm64) && !tornpage_guest

package plaingo

import (
	"fmt"
	"syscall"

	"tornpage/experiments/harness/userrun"
	"tornpage/experiments/simtest/plaingo/internal/kernel"
	"tornpage/faults"
)

// terminate sends SIGTERM to a server. The caller must call killIfRunning a fifth of RecoveryTime later.
func (w *world) terminate(p *serverProcess, process *kernel.Process) {
	p.terminated = true
	w.run.Env.NoteShutdown(p, "receives SIGTERM")
	process.Signal(syscall.SIGTERM)
}

// killIfRunning sends SIGKILL to a server that SIGTERM has not ended.
//
// A server that does not claim to survive a kill has half of RecoveryTime instead, and that begins only when
// the faults have ended, because they can delay its shutdown. Without any limit, the operator could wait forever.
func (w *world) killIfRunning(p *serverProcess, process *kernel.Process) {
	limit, since := w.RecoveryTime/5, p.Now()-w.RecoveryTime/5
	isPatient := w.skips(faults.KindKill.String())
	if isPatient {
		limit = w.RecoveryTime / 2
	}

	var poll func()
	poll = func() {
		if isPatient && !w.run.Env.Quiet() {
			since = p.Now()
		}

		switch {
		case p.server.process != p:
		case p.Now() < since+limit:
			p.After(w.pollInterval(), poll)
		default:
			w.run.Env.NoteShutdown(p, fmt.Sprintf("receives SIGKILL, because it has not exited within %v after SIGTERM", limit))
			process.Signal(syscall.SIGKILL)
		}
	}
	poll()
}

// noteStopped records the end of a process that was told to stop. Its successor starts in the same boot.
func (w *world) noteStopped(p *serverProcess, exit kernel.Exit) {
	w.run.Env.NoteShutdown(p, "exits: "+exit.Message)
	userrun.NoteRestart(p.Machine)
}

// endsWithShutdown reports whether every server is restarted by SIGTERM before the final reads, in place of a final crash.
func (x *simulation) endsWithShutdown() bool {
	return x.finalCrash() == userrun.NoFinalCrash && !x.skips(sigtermSetting)
}
