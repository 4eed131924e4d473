package lazy

import (
	"bytes"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"
	"github.com/stretchr/testify/require"

	"tornpage/engine/host"
	"tornpage/engine/objects"
	"tornpage/sim"
)

// lab runs the scripts of testdata on a volume with four-byte chunks.
type lab struct {
	w        *sim.World
	m        host.Machine
	v        *Volume
	cfg      Config
	store    Store
	snapshot *Snapshot
	out      strings.Builder
}

func TestRules(t *testing.T) {
	store := objects.Config{Server: "s3", Latency: objects.Latency{Min: 100 * time.Millisecond}}
	l := &lab{cfg: Config{ChunkSize: 4, CommitInterval: time.Hour, PublishInterval: time.Minute}}
	var script []string
	boot := func(m host.Machine) {
		l.m, l.store = m, Store{objects.NewClient(m, store)}
		for err := l.open(); ; m.Sleep(time.Second) {
			for ; len(script) > 0; script = script[1:] {
				if err = errors.Join(err, l.do(strings.Fields(script[0]))); err != nil {
					fmt.Fprintln(&l.out, err)
				}
				err = nil
			}
			l.w.Stop()
		}
	}
	var err error
	l.w, err = sim.New(sim.Config{Seed: 1,
		Machines: []sim.Machine{{Name: "m", Disks: []sim.Disk{{Name: "d"}}}, {Name: "s3-m", Disks: []sim.Disk{{Name: "objects"}}}},
		Hosts:    []sim.Host{{Name: "db", Machine: "m", Boot: boot}, {Name: "s3", Machine: "s3-m", Boot: func(m host.Machine) { objects.Run(m, store) }}}})
	require.NoError(t, err)
	defer l.w.Close()
	datadriven.RunTest(t, "testdata/rules", func(t *testing.T, d *datadriven.TestData) string {
		if d.Cmd == "power-off" {
			l.w.PowerOff("m")
			l.w.PowerOn("m")
		}
		l.out.Reset()
		script = strings.Split(d.Input, "\n")
		l.w.BootAll()
		l.w.Run(l.w.Now() + time.Hour)
		require.Nil(t, l.w.Failure())
		s := l.v.Stats()
		return l.out.String() + fmt.Sprintf("local=%d/%d fetched=%d filled=%d\n", s.Local, s.Chunks, s.Fetched, s.Filled)
	})
}

func (l *lab) open() (err error) {
	l.v, err = Open(l.m, l.m.Disk("d"), l.store, l.cfg)
	return err
}

func number(s string) int64 { n, _ := strconv.ParseInt(s, 10, 64); return n }

func (l *lab) do(args []string) (err error) {
	switch args[0] {
	case "go":
		l.m.Go("concurrent", func() { _ = l.do(args[1:]) })
	case "sleep":
		l.m.Sleep(time.Duration(number(args[1])) * time.Second)
	case "fill-rate":
		l.cfg.FillRate = number(args[1])
	case "capture":
		if l.snapshot, err = l.v.Capture(); err == nil {
			fmt.Fprintln(&l.out, "chunks to upload:", l.snapshot.Pending())
		}
	case "upload":
		_, err = l.snapshot.Upload(l.store)
	case "restore":
		return errors.Join(l.v.Close(), Restore(l.m.Disk("d"), l.snapshot.Manifest), l.open())
	case "status":
		d, _ := l.w.Disk("m", "d")
		fmt.Fprintf(&l.out, "%+v, %d bytes used\n", l.v.Status(), d.Used())
	case "waits":
		fmt.Fprintln(&l.out, host.EventName(host.WaitFetch), l.w.Waited("db", host.WaitFetch).Round(100*time.Millisecond))
	case "outage":
		l.w.Kill("s3")
		l.m.After(time.Duration(number(args[1]))*time.Second, func() { l.w.Boot("s3") })
	case "delete-chunk":
		return l.store.Client.Delete(idOf([]byte(args[1])).Key())
	case "replace-chunk":
		return l.store.Client.Put(idOf([]byte(args[1])).Key(), []byte(args[2]))
	case "remove":
		return l.v.Remove(args[1])
	case "rename":
		return l.v.Rename(args[1], args[2])
	default:
		return l.doFile(args)
	}
	return err
}

func (l *lab) doFile(args []string) error {
	f, err := l.v.Open(args[1], host.ClassData, true)
	if err != nil {
		return err
	}
	switch args[0] {
	case "write":
		_, err = f.WriteAt([]byte(args[3]), number(args[2]))
	case "read":
		b := make([]byte, number(args[3]))
		if _, err = f.ReadAt(b, number(args[2])); err == nil {
			fmt.Fprintf(&l.out, "%s\n", bytes.ReplaceAll(b, []byte{0}, []byte(".")))
		}
	case "truncate":
		err = f.Truncate(number(args[2]))
	case "sync":
		err = errors.Join(f.Sync(), l.v.SyncDir())
	default:
		err = errors.New("unknown command")
	}
	return errors.Join(err, f.Close())
}

var sample = &Manifest{ChunkSize: 4, Files: []FileInfo{{"a", 5, []ChunkID{{1}, {2}}}, {"b", 0, nil}}}

func TestChunkMapDetectsEveryFlippedByte(t *testing.T) {
	b := encodeChunkMap(sample)
	require.NoError(t, new(chunkMap).decode(b))
	for i := range b {
		b[i] ^= 1
		require.Error(t, new(chunkMap).decode(b), "offset %d", i)
		b[i] ^= 1
	}
}

func FuzzDecode(f *testing.F) {
	b := sample.encode()
	f.Add(b[:len(b)-4])
	f.Add(encodeChunkMap(sample))
	f.Fuzz(func(t *testing.T, b []byte) {
		if c := new(chunkMap); c.decode(b) == nil {
			require.Len(t, b, len(encodeChunkMap(c.manifest)))
		}
		b = appendChecksum(bytes.Clone(b))
		if m, err := decodeManifest(b); err == nil {
			require.Equal(t, b, m.encode())
		}
	})
}
