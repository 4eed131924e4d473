package main

import (
	"encoding/binary"
	"path/filepath"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/engine/errkind"
	"tornpage/engine/host"
	"tornpage/engine/page"
	"tornpage/experiments/design/local"
	"tornpage/experiments/scenario"
)

// stampDesigns detect torn pages by a bit in each sector, which each write flips. The checksum field keeps the displaced bits.
func stampDesigns() (designs []scenario.Design) {
	for name, file := range map[string]stampFile{"stamps": {syncsEachWrite: true}, "stamps-unsynced": {}, "stamps-false-alarm": {syncsEachWrite: true, refusesBlock: 3}} {
		d := local.Design()
		d.Name, d.Variants, d.OnlyDetectsTears = name, nil, true
		d.Build = func(env *scenario.Env) (scenario.Topology, error) {
			env.Settings.Local.FullPageWrites, env.Settings.Local.Checksums, env.Settings.Toggle = false, false, 0
			return local.Topology(env, func(m host.Machine) { local.Boot(env, m) }), nil
		}
		designs = append(designs, scenario.WrapDisk(d, "data", func(_ *scenario.Env, _ host.Machine, data host.Disk) (host.Disk, error) {
			return stampDisk{data, file}, nil
		}))
	}
	slices.SortFunc(designs, func(a, b scenario.Design) int { return len(a.Name) - len(b.Name) })
	return designs
}

type stampDisk struct {
	host.Disk
	file stampFile
}

type stampFile struct {
	host.File
	syncsEachWrite bool
	refusesBlock   int64 // a planted bug, unless it is 0
}

func (d stampDisk) Open(name string, class host.FileClass, create bool) (f host.File, err error) {
	if f, err = d.Disk.Open(name, class, create); err != nil || class != host.ClassData {
		return f, err
	}
	d.file.File = f
	return d.file, nil
}

func isStandardPage(p []byte) bool {
	return len(p) == page.Size && binary.LittleEndian.Uint16(p[18:]) == 0x2004
}

func (f stampFile) WriteAt(b []byte, offset int64) (int, error) {
	if !isStandardPage(b) {
		return f.File.WriteAt(b, offset)
	}

	p, old := slices.Clone(b), make([]byte, 10)
	_, _ = f.File.ReadAt(old, offset) // a new page has no stamp
	stamp := old[8]&1 ^ 1
	bits := uint16(stamp)
	for s := 1; s < 16; s++ {
		bits |= uint16(p[s*512]&1) << s
		p[s*512] = p[s*512]&^1 | stamp
	}
	binary.LittleEndian.PutUint16(p[8:], bits)

	n, err := f.File.WriteAt(p, offset)
	if err == nil && f.syncsEachWrite {
		err = f.File.Sync()
	}
	return n, err
}

func (f stampFile) ReadAt(p []byte, offset int64) (int, error) {
	n, err := f.File.ReadAt(p, offset)
	if !isStandardPage(p[:n]) {
		return n, err
	}

	bits := binary.LittleEndian.Uint16(p[8:])
	for s := 1; s < 16; s++ {
		if p[s*512]&1 != byte(bits&1) || f.refusesBlock > 0 && offset == f.refusesBlock*page.Size {
			return 0, errkind.Damagedf("sector %d has another stamp", s)
		}
		p[s*512] = p[s*512]&^1 | byte(bits>>s&1)
	}
	p[8], p[9] = 0, 0
	return n, err
}

func TestDesignThatOnlyDetects(t *testing.T) {
	output, code := command(t, "hunt --shrink 0 stamps/register --seeds 30 --set checksums=off")
	require.Zero(t, code, output)
	require.Contains(t, output, "excused")

	// Without the sync, a power cut can mix two versions that have the same stamp.
	plan, err := filepath.Abs("testdata/same-stamp.plan")
	require.NoError(t, err)
	output, code = command(t, "hunt --shrink 0 --seeds 300 "+plan)
	require.Equal(t, 1, code, output)
	require.Contains(t, output, "is torn: part new, part old")

	for _, hunt := range []string{"stamps-false-alarm/register --seeds 10", "stamps/register --seeds 10 --set demand=durable-crash"} {
		output, code = command(t, "hunt --shrink 0 "+hunt)
		require.Equal(t, 1, code, output)
	}
}
