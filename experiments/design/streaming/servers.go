package streaming

import (
	"cmp"
	"slices"
	"time"

	"tornpage/engine/host"
	"tornpage/engine/page"
	"tornpage/engine/standby"
	"tornpage/experiments/scenario"
	"tornpage/experiments/scenario/protection"
	"tornpage/sim/simdisk"
)

const sameProtection = "same"

// secondServer is how the server that starts as the standby differs from the first.
// Zero fields mean that it does not.
type secondServer struct {
	protection         string
	sector, cachePages int
	readLatency        time.Duration
	poolPages          int  // of replay, on whichever server is the standby
	promote            bool // whichever server is the standby takes over when the writer fails
	zeroSegments       bool // whichever server is the standby fills new WAL segments with zeros
}

func readSecondServer(v *scenario.Values) secondServer {
	field := func(key, help string) scenario.Field { return v.Config(key, help).Runtime() }
	return secondServer{
		protection: field("standby.protection", "protection of the standby's own pages; images depend on the writer alone").
			Choice(sameProtection, sameProtection, protection.DoubleWrite, protection.AtomicWrite, protection.CopyOnWrite, protection.None),
		sector: int(field("disk.standby.sector", "disk.sector of the standby; 0: the same").Unscaled().Bytes(0, 0, 64<<10)),
		cachePages: int(field("disk.standby.cache", "disk.cache for the standby's data files; 0: the same").
			Sometimes("16").ScaledCache(page.Size, 0).Int(0, 0, 1<<30)),
		readLatency: field("disk.standby.read", "latency of a read from the standby's disks, before transfer time; 0: as in disk.profile").
			Unscaled().Duration(0, 0, 10*time.Second),
		poolPages: int(field("standby.pool.pages",
			"buffer pool of the standby's replay; 0: pool.pages in a benchmark run, else redo.pages").
			Sometimes("3", "64").ScaledCache(page.Size, 0).Int(0, 0, 1<<27)),
		zeroSegments: field("standby.init-zero", "the standby fills each new WAL segment with zeros, as a new one does that has none to recycle").
			In(scenario.Measured).Bool(false),
		promote: field("standby.promote", "always promote the standby when the writer fails, also an asynchronous one; off: only a synchronous one, in some seeds, when the writer restarts; on in a study with faults").
			In(scenario.Measured | scenario.Checked).Bool(false),
	}
}

// nodes returns the two servers, each with its disks and its protection.
func (p *pair) nodes() ([]scenario.Node, error) {
	env := p.env
	first := env.ComputeNode(firstName, "a", p.boot, "wal", "data")
	second := env.WithDiskLimits("standby", env.ComputeNode(secondName, "b", p.boot, "wal", "data"))
	for i := range second.Disks {
		holdsPages := second.Disks[i].Name == "data"
		first.Disks[i].Config.TornReads, second.Disks[i].Config.TornReads = holdsPages, holdsPages // for base backups
		p.second.change(&second.Disks[i].Config, holdsPages)
	}

	writers := protection.Read(env.Values)
	writers.SetImages(env)
	standbys := writers
	if p.second.protection != sameProtection {
		standbys.Name = p.second.protection
	}

	err := cmp.Or(writers.Protect(env, &first), standbys.Protect(env, &second))
	return []scenario.Node{first, second}, err
}

func (s secondServer) change(disk *simdisk.Config, holdsPages bool) {
	disk.Sector = cmp.Or(s.sector, disk.Sector)
	if holdsPages {
		disk.CachePages = cmp.Or(s.cachePages, disk.CachePages)
	}
	if latency := int64(s.readLatency); latency > 0 {
		disk.Profile.Read = simdisk.WithTail(latency, latency)
	}
}

// followerConfig returns the configuration of a server while it is the standby.
func (p *pair) followerConfig(m host.Machine) standby.Config {
	const fewestPages = 2
	env, c := p.env, p.config(m)
	measured := env.Mode == scenario.Measured && !env.BulkLoad
	p.watchStandby(m.Name(), &c)
	c.Rebuild = func() bool { return p.operator.rebuilds || env.Mode != scenario.Checked }

	if measured {
		c.Local.ZeroSegments = c.Local.ZeroSegments || p.second.zeroSegments
		c.Local.RedoPages = env.Settings.Compute.Pool.Frames
	}
	c.Local.RedoPages = max(cmp.Or(p.second.poolPages, c.Local.RedoPages), fewestPages)

	// A standby that has run for a while has warm caches. Cold ones would show as lag in a short window.
	if measured && m.Boot() == 1 && scenario.ReadWindow(env.Values).Prewarm {
		c.Prewarm = true
		p.warmPageCache(m.Name())
	}
	return c
}

// standbyReady keeps the standby's own startup from being measured as lag.
func (p *pair) standbyReady() bool {
	return p.env.BulkLoad || p.follower != nil && p.follower.Replaying()
}

// warmPageCache brings a server's data files into its page cache. The smallest come last, and so stay.
func (p *pair) warmPageCache(server string) {
	disk, err := p.env.World.Disk(scenario.MachineOf(server), "data")
	if err != nil {
		panic(err) // nodes has given each server this disk
	}

	var files []*simdisk.File
	for _, name := range disk.List() {
		if f, err := disk.Open(name, false); err == nil {
			files = append(files, f)
		}
	}
	slices.SortStableFunc(files, func(a, b *simdisk.File) int { return cmp.Compare(b.Size(), a.Size()) })
	for _, f := range files {
		f.Warm()
		f.Close()
	}
}
