package scenario

import (
	"time"

	"tornpage/engine/cluster"
	"tornpage/engine/host"
)

// Router finds the server that has a role. The sessions of one process share a
// Router, because a finder receives on a fixed port. The zero value never reroutes.
type Router struct {
	newFinder func(host.Machine) cluster.Finder
	machine   host.Machine // the boot that finder belongs to
	finder    cluster.Finder
	busy      bool // a session is using the finder
}

// NewRouter returns a router for one client process.
func (e *Env) NewRouter() *Router { return &Router{newFinder: e.Endpoints.Finder} }

// Dynamic reports whether servers can change roles.
func (r *Router) Dynamic() bool { return r.newFinder != nil }

// Find blocks until it knows the process with the role. It returns fixed if roles
// never change.
func (r *Router) Find(m host.Machine, fixed string, role cluster.Role) (string, error) {
	if !r.Dynamic() {
		return fixed, nil
	}
	if r.machine != m {
		r.machine, r.finder, r.busy = m, r.newFinder(m), false
	}
	for r.busy {
		m.Sleep(time.Millisecond)
	}
	r.busy = true
	name, err := r.finder.Find(role)
	r.busy = false
	return name, err
}
