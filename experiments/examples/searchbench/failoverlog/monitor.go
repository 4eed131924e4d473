package main

import (
	"errors"
	"log"
	"sync"
	"time"

	"tornpage/experiments/examples/searchbench/internal/node"
)

// The methods that replicas call on the monitor. A heartbeat has the caller's name.
const (
	heartbeatMethod  node.Method[string, status] = "heartbeat"
	changeViewMethod node.Method[view, view]     = "change-view"
)

var errStaleEpoch = errors.New("the request is from an earlier epoch")

// view assigns the roles. Each change starts a new epoch.
type view struct {
	Epoch   int
	Primary string
	Standby string // has every acknowledged entry; "" if the primary works alone
}

// status is the reply to a heartbeat.
type status struct {
	View         view
	OtherIsAlive bool // the other replica has sent a heartbeat lately
}

// monitor owns the current view.
type monitor struct {
	mu         sync.Mutex
	view       view
	journal    node.Journal[view]
	startedAt  time.Time
	heartbeats map[string]time.Time // the last of each replica
}

func openMonitor(firstPrimary string) *monitor {
	m := &monitor{view: view{Epoch: 1, Primary: firstPrimary}, heartbeats: map[string]time.Time{}}
	for _, saved := range m.journal.Read() {
		m.view = saved
	}

	m.journal.Rewrite([]view{m.view})
	m.startedAt = time.Now()
	return m
}

// heartbeat notes that a replica is alive. If it is the standby and the primary is silent, it is promoted.
func (m *monitor) heartbeat(replica string) (status, error) {
	m.mu.Lock()
	defer m.mu.Unlock()

	m.heartbeats[replica] = time.Now()
	otherIsAlive := false
	for name, last := range m.heartbeats {
		if name != replica && time.Since(last) < failoverTimeout {
			otherIsAlive = true
		}
	}

	hasWaited := time.Since(m.startedAt) >= failoverTimeout
	if replica == m.view.Standby && !otherIsAlive && hasWaited {
		m.startEpoch(replica, "")
	}
	return status{View: m.view, OtherIsAlive: otherIsAlive}, nil
}

// changeView lets the primary add or remove the standby. The request has the epoch that is to end.
func (m *monitor) changeView(request view) (view, error) {
	m.mu.Lock()
	defer m.mu.Unlock()

	if request.Epoch != m.view.Epoch {
		return view{}, errStaleEpoch
	}

	m.startEpoch(request.Primary, request.Standby)
	return m.view, nil
}

func (m *monitor) startEpoch(primary, standby string) {
	m.view = view{Epoch: m.view.Epoch + 1, Primary: primary, Standby: standby}
	m.journal.Rewrite([]view{m.view})
	log.Printf("epoch %d: primary %q, standby %q", m.view.Epoch, primary, standby)
}
