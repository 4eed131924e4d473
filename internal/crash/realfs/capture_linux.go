package realfs

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"math/rand/v2"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strconv"

	"golang.org/x/sys/unix"
)

// mkfsOptions selects 4 KiB blocks, and keeps background work out of the log.
var mkfsOptions = map[string][]string{
	"ext4":  {"-qF", "-b", "4096", "-N", "2048", "-E", "lazy_itable_init=0,lazy_journal_init=0"},
	"xfs":   {"-qf"},
	"btrfs": {"-qf"},
}

// capturer runs scripts on one file system.
type capturer struct {
	*disk
	fileSystem string
	mountPoint string
	random     *rand.Rand
	mounts     int
	initial    map[bool]string // the state after Setup, with and without times
}

// Capture runs scripts on a new file system with default mount options, and returns what
// power failures and kills left of them, and the number of power failures. It needs root, and should
// run in a mount namespace of its own. scratch is an empty directory.
func Capture(fileSystem, scratch string, scripts []Script, seed uint64) (cases []Case, failures int, err error) {
	const scriptsPerMount = 20
	c := &capturer{fileSystem: fileSystem, mountPoint: filepath.Join(scratch, "mount"), random: rand.New(rand.NewPCG(seed, 0))}
	c.initial = map[bool]string{}
	if err := os.Mkdir(c.mountPoint, 0o755); err != nil {
		return nil, 0, err
	}
	c.disk, err = newDisk(filepath.Join(scratch, "disk"))
	if err != nil {
		return nil, 0, err
	}
	defer func() { err = errors.Join(err, c.close()) }()
	output, err := exec.Command("mkfs."+fileSystem, append(mkfsOptions[fileSystem], c.loop.Name())...).CombinedOutput()
	if err != nil {
		return nil, 0, fmt.Errorf("mkfs.%s: %w: %s", fileSystem, err, output)
	}
	c.mu.Lock()
	empty := c.overlay
	c.mu.Unlock()
	for batch := range slices.Chunk(scripts, scriptsPerMount) {
		captured, err := c.captureBatch(empty, batch)
		cases = append(cases, captured...)
		if err != nil {
			return cases, c.mounts, err
		}

		captured, err = c.captureKills(empty, batch)
		cases = append(cases, captured...)
		if err != nil {
			return cases, c.mounts, err
		}
	}
	return cases, c.mounts, nil
}

func (c *capturer) whileMounted(flags uintptr, use func() error) error {
	if err := unix.Mount(c.loop.Name(), c.mountPoint, c.fileSystem, flags, ""); err != nil {
		return fmt.Errorf("mounting %s: %w", c.fileSystem, err)
	}
	return errors.Join(use(), unix.Unmount(c.mountPoint, 0))
}

// dir returns the directory of a batch's script.
func (c *capturer) dir(script int) string { return filepath.Join(c.mountPoint, strconv.Itoa(script)) }

// captureBatch runs scripts one after another, and then goes through the disk's log.
func (c *capturer) captureBatch(empty blocks, scripts []Script) (cases []Case, err error) {
	if err := c.show(empty, nil, true); err != nil {
		return nil, err
	}
	var log []event
	var starts, ends []int // of each script in the log
	times := make([]*timeline, len(scripts))
	err = c.whileMounted(0, func() error {
		for i, script := range scripts {
			if err := c.setUp(c.dir(i)); err != nil {
				return err
			}

			// A write in the same tick of the clock as the last one leaves the inode clean, which
			// changes what a sync commits. So only every other script waits between its steps.
			if i%2 == 0 {
				times[i] = startTimeline()
			}

			log = c.record(event{moment: &Observation{}})
			starts = append(starts, len(log)-1)
			for done, step := range script {
				c.record(event{moment: &Observation{Done: done, Running: true}})
				if err := runStep(c.dir(i), step); err != nil {
					return fmt.Errorf("%v: %v: %w", script, step, err)
				}
				log = c.record(event{moment: &Observation{Done: done + 1}})
				times[i].endStep(step.Fill)
			}
			ends = append(ends, len(log))
		}
		return nil
	})
	durable, applied := maps.Clone(empty), 0
	for i := 0; i < len(scripts) && err == nil; i++ {
		c.persist(durable, log[applied:starts[i]])
		applied = ends[i]
		var observations []Observation
		observations, err = c.observe(durable, log[starts[i]:ends[i]], c.dir(i), times[i])
		cases = append(cases, Case{FileSystem: c.fileSystem, Script: scripts[i], Observations: observations})
		if err != nil {
			err = fmt.Errorf("after %v: %w", scripts[i], err)
		}
	}
	return cases, err
}

func (c *capturer) setUp(dir string) error {
	err := os.Mkdir(dir, 0o755)
	for _, step := range Setup {
		err = errors.Join(err, runStep(dir, step))
	}
	return errors.Join(err, runStep(dir, Step{Verb: "syncfs", Path: "."}))
}

func (c *capturer) persist(durable blocks, log []event) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, e := range log {
		durable.write(nil, e.offset, e.data)
	}
}

// observe returns the states of a script's directory, and applies the script's log to
// durable. A power failure keeps every write before the last flush, and any part of those
// after it. So between two flushes observe tries none of the writes, and a random part
// if there is file data among them.
func (c *capturer) observe(durable blocks, log []event, dir string, times *timeline) (seen []Observation, err error) {
	var now Observation
	var possible []string // states that a power failure could leave now
	var cached []event    // writes since the last flush
	note := func() {
		for _, state := range possible {
			now.State = state
			if !slices.Contains(seen, now) {
				seen = append(seen, now)
			}
		}
	}
	try := func(writes []event) {
		state, stateErr := c.stateAfter(durable, writes, dir, times)
		possible, err = append(possible, state), errors.Join(err, stateErr)
		note()
	}
	// Mounts take most of the time, and every script starts from the same synced files.
	hasTimes := times != nil
	if c.initial[hasTimes] == "" {
		c.initial[hasTimes], err = c.stateAfter(durable, nil, dir, times)
	}
	possible = []string{c.initial[hasTimes]}
	hasNewData := false
	for _, e := range log {
		if e.data != nil {
			cached, hasNewData = append(cached, e), hasNewData || holdsFileData(e.data)
			continue
		}
		if hasNewData {
			try(c.somePart(cached))
			hasNewData = false
		}
		if e.moment != nil {
			now = *e.moment
			note()
		} else if len(cached) > 0 {
			c.persist(durable, cached)
			possible, cached = nil, nil
			try(nil)
		}
	}
	c.persist(durable, cached)
	return seen, err
}

// holdsFileData reports whether a write has nothing but the letters of scripts and zeros.
func holdsFileData(data []byte) bool {
	return !slices.ContainsFunc(data, func(b byte) bool { return b != 0 && (b < 'A' || b > 'z') })
}

// somePart draws the sectors of file data, and the whole other writes, that survive.
func (c *capturer) somePart(writes []event) (kept []event) {
	for _, w := range writes {
		unit := len(w.data)
		if holdsFileData(w.data) {
			unit = sectorSize
		}
		for at := 0; at < len(w.data); at += unit {
			if c.random.IntN(2) == 0 {
				kept = append(kept, event{offset: w.offset + int64(at), data: w.data[at : at+unit]})
			}
		}
	}
	return kept
}

// stateAfter lets the file system recover from a power failure, and describes a directory.
func (c *capturer) stateAfter(durable blocks, writes []event, dir string, times *timeline) (state string, err error) {
	if err := c.show(durable, writes, false); err != nil {
		return "", err
	}
	c.mounts++
	err = c.whileMounted(unix.MS_RDONLY, func() error { // a read-only mount replays the journal too
		files, err := readFiles(os.DirFS(dir), ".", times)
		state = Describe(files)
		return err
	})
	return state, err
}

func runStep(dir string, s Step) error {
	name := filepath.Join(dir, s.Path)
	switch s.Verb {
	case "mkdir":
		return os.Mkdir(name, 0o755)
	case "remove":
		return os.Remove(name)
	case "chmod":
		return os.Chmod(name, ChangedMode)
	case "rename":
		return os.Rename(name, filepath.Join(dir, s.Target))
	case "link":
		return os.Link(name, filepath.Join(dir, s.Target))
	case "commit":
		return commit(filepath.Dir(dir))
	}
	fd, err := openFor(dir, s)
	if err != nil {
		return err
	}
	return errors.Join(runOnDescriptor(fd, s), unix.Close(fd))
}

// openFor opens the file of a step with the flags that its verb needs.
func openFor(dir string, s Step) (fd int, err error) {
	flags := map[string]int{
		"create": unix.O_CREAT | unix.O_EXCL, "write": unix.O_RDWR, "truncate": unix.O_RDWR, "fallocate": unix.O_RDWR,
		"osync": unix.O_RDWR | unix.O_SYNC, "odsync": unix.O_RDWR | unix.O_DSYNC, "odirect": unix.O_RDWR | unix.O_DIRECT,
	}
	return unix.Open(filepath.Join(dir, s.Path), flags[s.Verb]|unix.O_CLOEXEC, 0o644)
}

// commit makes the file system commit its metadata without writing back file data. btrfs
// has no call for that: the sync of a new file writes only its log tree.
func commit(root string) error {
	f, err := os.CreateTemp(root, "commit")
	if err != nil {
		return err
	}
	return errors.Join(f.Sync(), f.Close())
}

func runOnDescriptor(fd int, s Step) error {
	switch s.Verb {
	case "create":
		return nil
	case "truncate":
		return unix.Ftruncate(fd, s.Offset)
	case "fallocate":
		return unix.Fallocate(fd, 0, 0, s.Offset)
	case "fsync":
		return unix.Fsync(fd)
	case "fdatasync":
		return unix.Fdatasync(fd)
	case "syncfs":
		return unix.Syncfs(fd)
	case "writeback", "flusher":
		return unix.SyncFileRange(fd, s.Offset, s.Length, unix.SYNC_FILE_RANGE_WRITE_AND_WAIT)
	case "start":
		return unix.SyncFileRange(fd, s.Offset, s.Length, unix.SYNC_FILE_RANGE_WRITE)
	case "wait":
		return unix.SyncFileRange(fd, s.Offset, s.Length, unix.SYNC_FILE_RANGE_WAIT_AFTER)
	}
	if !s.IsWrite() {
		return errors.New("unknown verb")
	}
	aligned, err := mapData(s)
	if err != nil {
		return err
	}
	_, err = unix.Pwrite(fd, aligned, s.Offset)
	return errors.Join(err, unix.Munmap(aligned))
}

// mapData returns the data of a write in a new mapping, which is aligned for O_DIRECT.
func mapData(s Step) ([]byte, error) {
	aligned, err := unix.Mmap(-1, 0, int(s.Length), unix.PROT_READ|unix.PROT_WRITE, unix.MAP_PRIVATE|unix.MAP_ANONYMOUS)
	copy(aligned, s.Data())
	return aligned, err
}

// readFiles returns everything below a directory.
func readFiles(fsys fs.FS, dir string, times *timeline) (files []File, err error) {
	entries, err := fs.ReadDir(fsys, dir)
	if err != nil {
		return nil, err
	}
	for _, entry := range entries {
		info, err := entry.Info()
		if err != nil {
			return nil, err
		}
		f := File{Path: path.Join(dir, entry.Name()), Mode: info.Mode(), Time: times.stepAt(info.ModTime())}
		var below []File
		if entry.IsDir() {
			below, err = readFiles(fsys, f.Path, times)
		} else {
			f.Data, err = fs.ReadFile(fsys, f.Path)
		}
		if err != nil {
			return nil, err
		}
		files = append(append(files, f), below...)
	}
	return files, nil
}
