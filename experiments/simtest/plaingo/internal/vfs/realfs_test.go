//go:build linux && (amd64 || arm64)

package vfs

import (
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"tornpage/engine/host"
	"tornpage/internal/crash/realfs"
	"tornpage/internal/testtier"
	"tornpage/sim"
)

// runStep makes the system calls of a step, and returns the first negative result.
func runStep(f *FS, s realfs.Step) int64 {
	call := func(data string, args ...int64) int64 {
		result, _ := f.Call([7]int64(append(args, make([]int64, 7)...)), []byte(data))
		return result
	}
	switch s.Verb {
	case "commit", "flusher", "writeback", "start", "wait":
		return 0
	case "mkdir":
		return call(s.Path, unix.SYS_MKDIRAT, unix.AT_FDCWD, 0, 0o755)
	case "remove":
		return max(call(s.Path, unix.SYS_UNLINKAT, unix.AT_FDCWD), call(s.Path, unix.SYS_UNLINKAT, unix.AT_FDCWD, 0, unix.AT_REMOVEDIR))
	case "rename":
		return call(s.Path+"\x00"+s.Target, unix.SYS_RENAMEAT, unix.AT_FDCWD, 0, unix.AT_FDCWD)
	case "link":
		return call(s.Path+"\x00"+s.Target, unix.SYS_LINKAT, unix.AT_FDCWD, 0, unix.AT_FDCWD)
	case "chmod":
		return call(s.Path, unix.SYS_FCHMODAT, unix.AT_FDCWD, 0, realfs.ChangedMode)
	case "syncfs":
		return call("", unix.SYS_SYNCFS)
	}
	flags := map[string]int64{"create": unix.O_CREAT, "osync": unix.O_SYNC, "odsync": unix.O_DSYNC}[s.Verb]
	if s.Verb != "fsync" && s.Verb != "fdatasync" {
		flags |= unix.O_RDWR
	}
	h := call(s.Path, unix.SYS_OPENAT, unix.AT_FDCWD, 0, flags, 0o644)
	defer call("", unix.SYS_CLOSE, h)
	switch s.Verb {
	case "create":
		return h
	case "fsync":
		return call("", unix.SYS_FSYNC, h)
	case "fdatasync":
		return call("", unix.SYS_FDATASYNC, h)
	case "truncate":
		return call("", unix.SYS_FTRUNCATE, h, s.Offset)
	case "fallocate":
		return call("", unix.SYS_FALLOCATE, h, 0, 0, s.Offset)
	}
	return call(string(s.Data()), unix.SYS_PWRITE64, h, s.Offset, s.Length, flags)
}

// takeFiles returns what is below a directory, and removes it.
func takeFiles(f *FS, dir *node, prefix string) (files []realfs.File) {
	for _, name := range slices.Sorted(maps.Keys(dir.children)) {
		e := entry{dir: dir, name: name, node: dir.children[name]}
		file := realfs.File{Path: prefix + name, Mode: fs.ModeDir}
		if e.isDir() {
			files = append(files, takeFiles(f, e.node, file.Path+"/")...)
		} else if f.openFile(e) == nil {
			file.Mode, file.Data = fs.FileMode(e.Mode).Perm(), make([]byte, e.size())
			_, _ = e.file.ReadAt(file.Data, 0)
		}
		files = append(files, file)
		_ = f.remove(e, e.isDir())
	}
	return files
}

// parts divides a state into what the disk draws independently: the names, and each size and
// sector. Modes are left out, because the disk never loses a chmod.
// A whole state with many torn sectors is too rare to be drawn in a test.
func parts(files []realfs.File) (parts []string) {
	var names []string
	for _, f := range files {
		names = append(names, f.Path)
		parts = append(parts, fmt.Sprintf("size of %s: %d", f.Path, len(f.Data)))
		for at := 0; at < len(f.Data); at += 512 {
			sector := make([]byte, 512)
			copy(sector, f.Data[at:])
			parts = append(parts, fmt.Sprint("sector ", at/512, realfs.Describe([]realfs.File{{Path: f.Path, Data: sector}})))
		}
	}
	slices.Sort(names)
	return append(parts, fmt.Sprint("names: ", names))
}

// missingParts fails the power after a script, again and again, until it has seen all parts of a state.
func missingParts(t *testing.T, script realfs.Script, state string, c Config) []string {
	const maxFailures = 300
	missing := parts(realfs.ParseState(state))
	afterPowerFailures(t, script, c, maxFailures, func(files []realfs.File) bool {
		seen := parts(files)
		missing = slices.DeleteFunc(missing, func(part string) bool { return slices.Contains(seen, part) })
		return len(missing) == 0
	})
	return missing
}

// afterPowerFailures passes the files that each power failure after a script leaves to found, until that returns true.
func afterPowerFailures(t *testing.T, script realfs.Script, c Config, maxFailures int, found func([]realfs.File) bool) {
	isFirst, done := true, false
	boot := func(m host.Machine) {
		c.Disk = m.Disk("disk")
		f := Mount(m, c)
		files := takeFiles(f, f.cwd, "")
		done = !isFirst && found(files)
		isFirst = false
		for _, s := range slices.Concat(realfs.Setup, realfs.ParseScript("syncfs ."), script) {
			assert.GreaterOrEqual(t, runStep(f, s), int64(0), "%v in %v", s, script)
		}
		m.Sleep(time.Hour)
	}
	w, err := sim.New(sim.Config{Seed: 1, Machines: []sim.Machine{{Name: "m", Disks: []sim.Disk{{Name: "disk"}}}},
		Hosts: []sim.Host{{Name: "p", Machine: "m", Boot: boot}}})
	require.NoError(t, err)
	defer w.Close()
	w.BootAll()
	for n := 0; n < maxFailures && !done; n++ {
		w.Run(w.Now() + time.Second)
		require.Nil(t, w.Failure())
		w.PowerOff("m")
		w.PowerOn("m")
		w.BootAll()
	}
}

// knownGap returns the reason why the simulated disk lacks a part of a real state, or "".
func knownGap(fileSystem string, script realfs.Script, missing []string) string {
	has := func(verb string) bool {
		return slices.ContainsFunc(script, func(s realfs.Step) bool { return s.Verb == verb })
	}
	endsAtBlock := func(part string) bool { return strings.HasSuffix(part, ": 4096") || strings.HasSuffix(part, ": 8192") }
	endsAtDirectWrite := func(part string) bool {
		return slices.ContainsFunc(script, func(s realfs.Step) bool {
			return s.Verb == "odirect" && strings.HasSuffix(part, fmt.Sprint(": ", s.Offset+s.Length))
		})
	}
	switch {
	case has("osync") || has("odsync"):
		return "a synchronous write syncs the whole file"
	case fileSystem == "xfs" && has("syncfs"):
		return "syncfs always flushes the disk's cache"
	case fileSystem == "btrfs" && has("rename"):
		return "a rename is always atomic"
	case !slices.ContainsFunc(missing, func(part string) bool { return !endsAtBlock(part) }):
		return "a file grows by whole writes, not by blocks"
	case !slices.ContainsFunc(missing, func(part string) bool { return !endsAtDirectWrite(part) }):
		return "an O_DIRECT write is an ordinary write"
	}
	return ""
}

// scriptUntil returns the steps that may have had an effect at an observation. A sync that is still
// running has none.
func scriptUntil(script realfs.Script, o realfs.Observation) realfs.Script {
	done := slices.Clone(script[:o.Done])
	if !o.Running || strings.Contains("fsync fdatasync syncfs", script[o.Done].Verb) {
		return done
	}
	next := script[o.Done]
	if next.IsWrite() {
		next.Verb = "write"
	}
	return append(done, next)
}

// The simulated disk gives the states that real file systems do, and with Ext4 or Ordered those of ext4.
func TestRealStates(t *testing.T) {
	testtier.FullOnly(t)
	cases, err := realfs.Known()
	require.NoError(t, err)
	outcomes := map[string]int{}
	for _, c := range cases {
		latest := map[string]realfs.Observation{} // the most syncs have run by then
		for _, o := range c.Observations {
			latest[o.State] = o
		}
		for state, o := range latest {
			for _, config := range []Config{{}, {Ext4: true}, {Ordered: true}} {
				if (config.Ext4 || config.Ordered) && c.FileSystem != "ext4" {
					continue
				}
				script := scriptUntil(c.Script, o)
				missing := missingParts(t, script, state, config)
				if len(missing) == 0 {
					outcomes["reproduced"]++
					continue
				}
				gap := knownGap(c.FileSystem, script, missing)
				assert.NotEmpty(t, gap, "%s, %+v: after %v the disk never gave %q", c.FileSystem, config, script, missing)
				outcomes[gap]++
			}
		}
	}
	t.Log(outcomes)
}
