package kvtest_test

import (
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/checkers"
	"tornpage/engine/host"
	"tornpage/experiments/simtest/kvtest"
	"tornpage/sim/simdisk"
)

// filesBelow returns the contents of the files in a folder and its subfolders, by path.
func filesBelow(t *testing.T, dir string) map[string]string {
	all := map[string]string{}
	require.NoError(t, filepath.WalkDir(dir, func(file string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() {
			var text []byte
			text, err = os.ReadFile(file)
			all[filepath.ToSlash(file)] = string(text)
		}
		return err
	}))
	return all
}

func panicsWith(message string) func(testing.TB) {
	return run(scenario(func(host.Machine) { panic(message) }))
}

func replayWritten(t *testing.T, s kvtest.Scenario, plan string) *watched {
	t.Chdir(t.TempDir())
	require.NoError(t, os.WriteFile("x.plan", []byte("tornpage plan 1\nseed 1\nscenario TestStore "+plan+"\n"), 0o600))
	return watch(t, "TestStore", run(s), "plan=x.plan", "shrink=0")
}

func TestLaterFailureReplacesNoFile(t *testing.T) {
	t.Chdir(t.TempDir())
	flags := []string{"seed=1", "report=out", "shrink=5", "nearby=0"}
	watch(t, "TestStore", panicsWith("first"), flags...)

	// One remaining file is enough to keep the name of a report taken.
	require.NoError(t, os.Remove("out/TestStore-1.bundle"))
	before := filesBelow(t, ".")
	require.Len(t, before, 2)

	w := watch(t, "TestStore", panicsWith("second"), flags...)
	require.Regexp(t, `plan: +testdata/tornpage/TestStore/1-2.plan .* report out/TestStore-1-2.html`, w.errors[0])
	after := filesBelow(t, ".")
	require.Subset(t, after, before)
	require.Len(t, after, 5)
	require.Contains(t, after["out/TestStore-1-2.bundle"], "second")
	require.Contains(t, after["out/TestStore-1-2.html"], "TestStore/1-2.plan")
}

func TestUnsavedFilesAreNotOffered(t *testing.T) {
	t.Chdir(t.TempDir())
	require.NoError(t, os.WriteFile("testdata", nil, 0o600)) // no folder can be made there

	w := watch(t, "TestStore", panicsWith("broken"), "seed=1", "report=testdata/out", "shrink=5", "nearby=0")
	require.Len(t, w.errors, 1)
	require.NotContains(t, w.errors[0], "testdata")
	require.NotContains(t, w.errors[0], "replay:")
	require.NotContains(t, w.attrs, "tornpage.plan")
	require.Regexp(t, `(?s)the plan is not kept: .*tornpage plan 1`, w.logs)
}

func TestKillTearsAWriteInAWrittenPlan(t *testing.T) {
	const size = 64 << 10
	boot := func(m host.Machine) {
		f, _ := m.Disk("disk").Open("large", host.ClassData, true)
		stored, _ := f.Size()
		if m.Boot() == 1 {
			_, _ = f.WriteAt(make([]byte, size), 0)
		} else if 0 < stored && stored < size {
			panic("the write is torn")
		}
		files(m)
	}

	for _, disk := range []simdisk.Config{{}, {Sector: 8192}} {
		s := scenario(boot)
		s.World.Machines[0].Disks[0].Config = disk
		w := replayWritten(t, s, "clients=1 ops=1\nafter 1 io.write for 1ms kill store")
		require.Regexp(t, "the write is torn", w.errors, "%+v", disk)
	}
}

func TestMachineNameChangesNoVerdict(t *testing.T) {
	for _, name := range []string{"server", "db-m"} {
		s := scenario(inMemory(0))
		s.World.Machines[0].Name, s.World.Hosts[0].Machine = name, name
		s.World.Machines[0].Disks = nil
		s.Next = func(_ *host.Rand, op *checkers.Op) { op.Keys[0] = 0 }
		require.Empty(t, replayWritten(t, s, "clients=1 ops=4 writes=100").errors, name)
	}
}
