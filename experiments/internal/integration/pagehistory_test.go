package integration_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/engine/host"
	"tornpage/experiments"
	"tornpage/experiments/design/local"
	"tornpage/experiments/harness/narrative"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/scenario"
	"tornpage/faults"
	"tornpage/internal/testtier"
)

// These read each data page in two calls.
type (
	halvingMachine struct{ host.Machine }
	halvingDisk    struct{ host.Disk }
	halvingFile    struct{ host.File }
)

func (m halvingMachine) Disk(name string) host.Disk { return halvingDisk{m.Machine.Disk(name)} }

func (d halvingDisk) Open(name string, class host.FileClass, create bool) (host.File, error) {
	f, err := d.Disk.Open(name, class, create)
	if err == nil && class == host.ClassData {
		f = halvingFile{f}
	}
	return f, err
}

func (f halvingFile) ReadAt(b []byte, off int64) (int, error) {
	n, err := f.File.ReadAt(b[:len(b)/2], off)
	if err != nil {
		return n, err
	}
	rest, err := f.File.ReadAt(b[n:], off+int64(n))
	return n + rest, err
}

func TestTornPageThatIsReadInParts(t *testing.T) {
	builtin, err := experiments.Find("local/register")
	require.NoError(t, err)
	design := builtin.Design()
	design.Build = func(env *scenario.Env) (scenario.Topology, error) {
		env.Settings.Local.FullPageWrites = false
		return local.Topology(env, func(m host.Machine) { local.Boot(env, halvingMachine{m}) }), nil
	}
	sc, err := experiments.Compose(design, builtin.Workload())
	require.NoError(t, err)

	m, err := sc.Trace(faults.Plan{Scenario: sc.Name, Seed: 3}, run.Options{})
	require.NoError(t, err)
	s, _ := m.Statements().Find(narrative.TornPages)
	require.Positive(t, s.Numbers["not_repaired"], s.Text)
	require.Zero(t, s.Numbers["not_read"], s.Text)
}

func TestVolumeFilesHoldPages(t *testing.T) {
	testtier.FullOnly(t)
	var pages uint64
	for seed := range uint64(4) {
		m, err := experiments.Trace(faults.Plan{Scenario: "mirrored/register", Seed: seed}, run.Options{})
		require.NoError(t, err)
		s, _ := m.Statements().Find(narrative.TornPages)
		require.EqualValues(t, m.Torn, s.Numbers["torn"], s.Text)
		pages += m.Torn
	}
	require.Positive(t, pages)
}

func TestTornBlocksAreNotPages(t *testing.T) {
	sc, err := experiments.Find("lake/register")
	require.NoError(t, err)

	var blocks uint64
	for seed := range uint64(4) {
		m, err := sc.Trace(faults.Plan{Scenario: sc.Name, Seed: seed}, run.Options{})
		require.NoError(t, err)
		require.Zero(t, m.Torn, "lake overwrites no page")
		blocks += m.Struck["torn-block"]
	}
	require.Positive(t, blocks)
}
