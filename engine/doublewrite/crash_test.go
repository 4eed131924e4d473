package doublewrite

import (
	"bytes"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"tornpage/engine/host"
	"tornpage/engine/page"
	"tornpage/internal/testtier"
	"tornpage/sim"
	"tornpage/sim/simdisk"
)

func init() { testtier.Rapid(30) }

const testFiles, testBlocks = 3, 6

// versionedPage has its version in every sector. Version 0 is a page that does not exist.
func versionedPage(version uint64) []byte {
	return bytes.Repeat(le.AppendUint64(nil, version), page.Size/8)
}

// fileModel is what a file may hold after a crash.
type fileModel struct {
	versions [testBlocks][]uint64 // of each block; the last one is the current one
	// An interrupted truncation is repeated at the next start, as WAL replay does.
	truncating bool
	newBlocks  int
}

// crashTest runs one writer for each file, and checks every page after each start.
type crashTest struct {
	cfg      Config
	models   [testFiles]fileModel
	version  uint64
	verified int
	problems []string
}

func newCrashTest() *crashTest {
	c := &crashTest{}
	for i := range c.models {
		for block := range testBlocks {
			c.models[i].versions[block] = []uint64{0}
		}
	}
	return c
}

func newWorld(t require.TestingT, seed uint64, boot func(host.Machine)) *sim.World {
	world, err := sim.New(sim.Config{
		Seed: seed, MaxEvents: 1_000_000,
		Machines: []sim.Machine{{Name: "m", Zone: "a", Disks: []sim.Disk{{Name: "data", Config: simdisk.Config{Sector: 512}}}}},
		Hosts:    []sim.Host{{Name: "db", Machine: "m", Boot: boot}},
	})
	require.NoError(t, err)
	return world
}

func exitOnError(m host.Machine, err error) {
	if err != nil && !errors.Is(err, io.EOF) {
		m.Exit(err)
	}
}

func (c *crashTest) boot(m host.Machine) {
	disk, err := OpenRing(m, m.Disk("data"), c.cfg)
	exitOnError(m, err)
	for i := range c.models {
		w := &fileWriter{crashTest: c, m: m, disk: disk, name: fmt.Sprint("rel-", i), model: &c.models[i]}
		w.open()
		if w.model.truncating {
			// If the truncation's sync failed, the disk may still have the old sectors, and
			// show them in later holes. Only writing them again clears that.
			for block := w.model.newBlocks; block < testBlocks; block++ {
				w.write(block)
			}
			w.truncate(w.model.newBlocks)
		}
		for block := range testBlocks {
			// What was read may still be lost, since it need not have been synced.
			w.model.versions[block] = append(w.model.versions[block], w.read(block, w.model.versions[block]))
		}
		m.Go(w.name, func() { w.run(m.Rand("writer", uint64(i))) })
	}
	c.verified++
	m.Sleep(time.Hour)
}

type fileWriter struct {
	*crashTest
	m     host.Machine
	disk  host.Disk
	name  string
	file  host.File
	model *fileModel
}

func (w *fileWriter) open() {
	var err error
	w.file, err = w.disk.Open(w.name, host.ClassData, true)
	exitOnError(w.m, err)
	exitOnError(w.m, w.disk.SyncDir())
}

// read returns the version of a block, which must be whole and among the allowed ones.
func (w *fileWriter) read(block int, allowed []uint64) uint64 {
	p := make([]byte, page.Size)
	_, err := w.file.ReadAt(p, int64(block)*page.Size)
	exitOnError(w.m, err)
	version := le.Uint64(p)
	if torn := !bytes.Equal(p, versionedPage(version)); torn || !slices.Contains(allowed, version) {
		w.problems = append(w.problems, fmt.Sprintf("%s block %d: version %d, torn %t; allowed: %v", w.name, block, version, torn, allowed))
	}
	return version
}

func (w *fileWriter) write(block int) {
	w.version++
	w.model.versions[block] = append(w.model.versions[block], w.version)
	_, err := w.file.WriteAt(versionedPage(w.version), int64(block)*page.Size)
	exitOnError(w.m, err)
}

func (w *fileWriter) run(random host.Rand) {
	for {
		block := int(random.Uint64() % testBlocks)
		switch choice := random.Uint64() % 100; {
		case choice < 65:
			w.write(block)
			host.StartWriteback(w.file, int64(choice)*page.Size, 2*page.Size)
		case choice < 93:
			w.read(block, w.model.versions[block][len(w.model.versions[block])-1:])
		case choice < 97:
			exitOnError(w.m, w.file.Sync())
			w.madeDurable(0)
		case choice < 99:
			w.truncate(block)
		default:
			w.discardFrom(0, func() error { return errors.Join(w.file.Close(), w.disk.Remove(w.name)) })
			w.open()
		}
		w.m.Sleep(30 * time.Microsecond)
	}
}

func (w *fileWriter) truncate(blocks int) {
	w.discardFrom(blocks, func() error { return w.file.Truncate(int64(blocks) * page.Size) })
}

func (w *fileWriter) discardFrom(first int, discard func() error) {
	w.model.truncating, w.model.newBlocks = true, first
	for block := first; block < testBlocks; block++ {
		w.model.versions[block] = append(w.model.versions[block], 0)
	}
	exitOnError(w.m, discard())
	w.model.truncating = false
	w.madeDurable(first)
}

func (w *fileWriter) madeDurable(first int) {
	for block := first; block < testBlocks; block++ {
		w.model.versions[block] = w.model.versions[block][len(w.model.versions[block])-1:]
	}
}

// After any mix of power cuts, kills and failed syncs, every page is whole, no older than
// its file's last sync, and gone if it was truncated or removed.
func TestCrashes(t *testing.T) {
	marks, torn := map[string]uint64{}, map[bool]int{} // torn is by whether the page was in the ring
	rapid.Check(t, func(t *rapid.T) {
		c := newCrashTest()
		world := newWorld(t, rapid.Uint64().Draw(t, "seed"), c.boot)
		defer world.Close()
		disk, err := world.Disk("m", "data")
		require.NoError(t, err)
		for range rapid.IntRange(1, 8).Draw(t, "crashes") {
			c.cfg = Config{BatchPages: rapid.IntRange(1, 4).Draw(t, "pages"), Batches: rapid.IntRange(1, 6).Draw(t, "batches")}
			world.PowerOn("m")
			world.Boot("db")
			world.Run(world.Now() + time.Duration(rapid.IntRange(0, 100).Draw(t, "run"))*100*time.Microsecond)
			switch rapid.SampledFrom([]string{"power cut", "kill", "failed sync"}).Draw(t, "fault") {
			case "power cut":
				world.PowerOff("m")
			case "failed sync":
				disk.Set(simdisk.FailSync, simdisk.Rate{Next: 1})
				world.Run(world.Now() + 3*time.Millisecond)
				disk.Set(simdisk.FailSync, simdisk.Rate{})
			}
			world.Kill("db")
		}
		world.PowerOff("m")
		c.verified = 0
		world.PowerOn("m")
		for c.verified == 0 && world.Up("db") {
			world.Run(world.Now() + time.Millisecond)
		}
		require.Nil(t, world.Failure())
		require.Positive(t, c.verified, "%v", world.LastExit("db"))
		require.Empty(t, c.problems)
		maps.Copy(marks, world.Marks())
		for _, crash := range world.Crashes() {
			for _, f := range crash.Files {
				torn[f.Name == fileName] += len(f.Torn)
			}
		}
	})
	require.Positive(t, torn[true], "no batch was torn")
	require.Positive(t, torn[false], "no data page was torn")
	for _, mark := range []string{"wrapped", "ring-full", "stalled", "restored"} {
		require.Positive(t, marks["doublewrite."+mark], mark)
	}
}

// runOnce runs f as a process, and fails if that exits early.
func runOnce(t *testing.T, f func(m host.Machine, raw host.Disk) error) {
	result := errors.New("the process did not finish")
	world := newWorld(t, 1, func(m host.Machine) { result = f(m, m.Disk("data")) })
	defer world.Close()
	world.Boot("db")
	world.Run(time.Minute)
	require.NoError(t, result, "exit: %v", world.LastExit("db"))
}

func writeFile(m host.Machine, disk host.Disk, name string, data []byte) {
	f, err := disk.Open(name, host.ClassData, true)
	exitOnError(m, err)
	_, err = f.WriteAt(data, 0)
	exitOnError(m, err)
}

// The batch is spelled out as earlier releases wrote it, so that a change of encode cannot hide a break.
func TestHeaderlessBufferFileRepairsPage(t *testing.T) {
	entries := slices.Concat([]byte("\x00\x00\x00\x00\x05rel-7"), versionedPage(2))
	header := le.AppendUint32(le.AppendUint32(nil, crc32.ChecksumIEEE(entries)), uint32(len(entries)))
	got := make([]byte, page.Size)
	runOnce(t, func(m host.Machine, raw host.Disk) error {
		writeFile(m, raw, fileName, append(header, entries...))
		writeFile(m, raw, "rel-7", append(versionedPage(2)[:4096], versionedPage(1)[4096:]...))
		if _, err := OpenRing(m, raw, Config{BatchPages: 128, Batches: 64}); err != nil {
			return err
		}
		f, err := raw.Open("rel-7", host.ClassData, false)
		exitOnError(m, err)
		_, err = f.ReadAt(got, 0)
		return err
	})
	require.Equal(t, versionedPage(2), got)
}

func TestOpenRefuses(t *testing.T) {
	var damaged, empty error
	runOnce(t, func(m host.Machine, raw host.Disk) error {
		_, empty = OpenRing(m, raw, Config{BatchPages: 1})
		header := ring{tail: 7, slots: 4, batchPages: 4}.encode()
		header[8]++
		writeFile(m, raw, fileName, header)
		_, damaged = OpenRing(m, raw, Config{BatchPages: 4, Batches: 64})
		return nil
	})
	require.ErrorIs(t, damaged, errDamagedHeader)
	require.ErrorContains(t, empty, "0 batches of 1 pages")
}

// One lap of the ring takes one sync per batch, and only two syncs of the data file and of the header.
func TestSyncsPerLap(t *testing.T) {
	cfg := Config{BatchPages: 8, Batches: 16}
	world := newWorld(t, 1, func(m host.Machine) {
		disk, err := OpenRing(m, m.Disk("data"), cfg)
		exitOnError(m, err)
		f, err := disk.Open("rel-1", host.ClassData, true)
		exitOnError(m, err)
		for block := range cfg.BatchPages * cfg.Batches {
			_, err = f.WriteAt(versionedPage(1), int64(block)*page.Size)
			exitOnError(m, err)
			m.Sleep(time.Millisecond)
		}
		m.Sleep(time.Second)
	})
	defer world.Close()
	world.Boot("db")
	world.Run(time.Minute)
	disk, err := world.Disk("m", "data")
	require.NoError(t, err)
	const atOpen = 1
	require.EqualValues(t, atOpen+cfg.Batches+2+2, disk.Stats().Syncs)
	require.Zero(t, world.Marks()["doublewrite.stalled"], "page writes continue during a flush")
}
