// This program is the tornpage command with one more design, twice. docs/prototyping.md explains it.
package main

import (
	"bytes"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io"

	"tornpage/cmd/tornpage/cli"
	"tornpage/engine/host"
	"tornpage/engine/page"
	"tornpage/experiments/design/local"
	"tornpage/experiments/scenario"
)

func main() {
	d := local.Design()
	d.Name, d.About, d.Variants = "twice", "one writer that writes each page twice", nil
	d.Build = func(env *scenario.Env) (scenario.Topology, error) {
		env.Settings.Local.FullPageWrites = false
		return local.Topology(env, func(m host.Machine) { local.Boot(env, m) }), nil
	}
	cli.Main(cli.Extensions{Designs: []scenario.Design{scenario.WrapDisk(d, "data", openDisk)}})
}

// disk keeps a copy of the page that is being written in the file "copy":
// the page, its offset, the name of its file, and a checksum of all three.
type disk struct {
	host.Disk
	env   *scenario.Env
	m     host.Machine
	latch *host.Latch
	copy  host.File
}

const nameAt, checksumAt, copySize = page.Size + 8, page.Size + 60, page.Size + 64

// openDisk writes the copied page again, in case a power cut tore it.
func openDisk(env *scenario.Env, m host.Machine, data host.Disk) (host.Disk, error) {
	d := &disk{Disk: data, env: env, m: m, latch: host.NewLatch(m, host.WaitDataWrite)}
	var err error
	d.copy, err = d.Disk.Open("copy", host.ClassData, true)
	d.must(err)
	d.must(d.SyncDir())

	b := make([]byte, copySize)
	_, err = d.copy.ReadAt(b, 0)
	if !errors.Is(err, io.EOF) {
		d.must(err)
	}
	if crc32.ChecksumIEEE(b[:checksumAt]) != binary.LittleEndian.Uint32(b[checksumAt:]) {
		return d, nil // the copy is torn, so its page was not touched yet
	}

	f, err := d.Open(string(bytes.TrimRight(b[nameAt:checksumAt], "\x00")), host.ClassData, true)
	d.must(err)
	_, err = f.WriteAt(b[:page.Size], int64(binary.LittleEndian.Uint64(b[page.Size:])))
	d.must(err)
	return d, f.Close()
}

// must ends the server after an error, because a page may then be torn.
func (d *disk) must(err error) {
	if err != nil {
		d.m.Exit(err)
	}
}

func (d *disk) Open(name string, class host.FileClass, create bool) (host.File, error) {
	f, err := d.Disk.Open(name, class, create)
	if err != nil || class != host.ClassData {
		return f, err
	}
	return file{f, d, name}, nil
}

type file struct {
	host.File
	disk *disk
	name string
}

func (f file) WriteAt(p []byte, offset int64) (int, error) {
	if len(p) != page.Size {
		return f.File.WriteAt(p, offset)
	}
	d := f.disk
	d.latch.Lock()
	defer d.latch.Unlock()

	b := make([]byte, copySize)
	copy(b, p)
	binary.LittleEndian.PutUint64(b[page.Size:], uint64(offset))
	copy(b[nameAt:checksumAt], f.name)
	binary.LittleEndian.PutUint32(b[checksumAt:], crc32.ChecksumIEEE(b[:checksumAt]))
	d.m.Charge(host.WorkPageCopy, 1) // disk and network time are counted for you
	d.env.Metrics.Add("copies", 1)

	// Each write must be durable before the next begins, or one power cut could tear both.
	_, err := d.copy.WriteAt(b, 0)
	d.must(err)
	d.must(d.copy.Sync())
	_, err = f.File.WriteAt(p, offset)
	d.must(err)
	d.must(f.File.Sync())
	return len(p), nil
}

// Truncate discards the copy, which could otherwise bring a removed page back.
func (f file) Truncate(size int64) error {
	d := f.disk
	d.latch.Lock()
	defer d.latch.Unlock()

	d.must(d.copy.Truncate(0))
	d.must(d.copy.Sync())
	return f.File.Truncate(size)
}
