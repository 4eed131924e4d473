package dbrun

import (
	"tornpage/engine"
	"tornpage/engine/compute"
	"tornpage/engine/db"
	"tornpage/engine/host"
	"tornpage/experiments/dbrun/oracle"
	"tornpage/experiments/scenario"
)

// Mode is how a kind of run observes the writer. Packages bench and deploy have their own.
type Mode interface {
	// NewDriver returns the workload's clients, once the topology is built.
	NewDriver() (scenario.Driver, error)
	// Watch wraps the storage of one boot of a writer.
	Watch(m host.Machine, st engine.Storage) oracle.Writer
	// WriterOpened is called by every writer that has recovered.
	WriterOpened(m host.Machine, w OpenedWriter)
}

// OpenedWriter is an engine with its storage, or the sessions of a design's own engine.
type OpenedWriter struct {
	Engine   *compute.Engine
	Storage  engine.Storage
	Sessions db.Backend
}

// BaseMode puts the writer under the page oracle. Other modes embed it.
type BaseMode struct{ *Run }

// NewDriver implements Mode.
func (x BaseMode) NewDriver() (scenario.Driver, error) { return x.Spec.Workload.New(x.Env) }

// Watch implements Mode.
func (x BaseMode) Watch(m host.Machine, st engine.Storage) oracle.Writer {
	return x.Observer.Watch(m, st)
}

// WriterOpened implements Mode.
func (BaseMode) WriterOpened(host.Machine, OpenedWriter) {}

// ModeOf returns the mode that a plan's settings ask for.
func ModeOf(s *scenario.Settings, w scenario.Window, otherwise scenario.Mode) scenario.Mode {
	switch {
	case w.Measure:
		return scenario.Measured
	case s.Soak:
		return scenario.Long
	}
	return otherwise
}
