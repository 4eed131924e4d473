package lazy

import (
	"time"

	"tornpage/engine/objects"
	"tornpage/engine/volume/lazy"
	"tornpage/experiments/scenario"
	"tornpage/sim/simdisk"
)

type settings struct {
	volume         lazy.Config
	objects        objects.Config
	warmup         string
	restorePercent uint64
	stopped        time.Duration

	instanceIOPS, instanceThroughput int64
}

func readSettings(v *scenario.Values) settings {
	key := func(name, help string) scenario.Field { return v.Config("lazy."+name, help).Runtime() }
	s := settings{
		objects: objects.Config{Server: storeName, Disk: storeDisk,
			Tries: int(key("s3-tries", "attempts of an object request before the volume sees an error").Draw("1", "3").Unscaled().Int(3, 1, 100))},
		volume: lazy.Config{
			ChunkSize: key("chunk", "unit in which a snapshot is stored and fetched").
				Draw("16KiB", "8KiB", "12KiB", "64KiB").Measured("512KiB").Unscaled().Bytes(16<<10, 4<<10, objects.MaxObject),
			Fetchers: int(key("fetchers", "concurrent fetches on demand").Draw("5", "1").Unscaled().Int(5, 1, 1024)),
			FillRate: key("fill-rate", "bytes per second of the background fill; 0: none").
				Draw("64KiB", "0", "4MiB").Measured("1MiB").Unscaled().Bytes(64<<10, 0, 1<<30),
			CommitInterval: key("map-interval", "time until fetched chunks are recorded in the chunk map").
				Draw("20ms", "2ms", "5s").Measured("5s").Unscaled().Duration(20*time.Millisecond, time.Millisecond, time.Hour),
		},
		warmup: key("warmup", "how the restored volume is warmed up").
			Draw("none", "working-set", "tables", "indexes", "device", "provisioned", "fast-restore").
			Choice("none", "none", "tables", "indexes", "device", "working-set", "provisioned", "fast-restore"),
		restorePercent:     uint64(key("restores", "percentage of later boots that snapshot and restore again").Draw("50", "20", "90").Unscaled().Int(50, 0, 100)),
		stopped:            key("stopped", "time for which the volume loads before the database starts").Sometimes("20ms").Unscaled().Duration(0, 0, 5*time.Minute),
		instanceIOPS:       key("instance-iops", "the instance's IOPS limit, if below the disk's; 0: none").Sometimes("20000").Unscaled().Int(0, 0, 1e7),
		instanceThroughput: key("instance-throughput", "the instance's limit in bytes per second, if below the disk's; 0: none").Sometimes("100MiB").Unscaled().Bytes(0, 0, 1<<36),
	}
	rate := key("init-rate", "bytes per second of lazy.warmup=provisioned").Sometimes("1MiB").Unscaled().Bytes(100<<20, 1<<20, 1<<30)
	if s.warmup == "provisioned" {
		s.volume.FillRate = rate
	}
	if key("s3-latency", "object storage takes 100 to 200 ms per request").Sometimes("on").Measured("on").Bool(false) {
		s.objects.Latency = objects.S3Latency()
	}
	s.volume.FillFetchers = s.volume.FetchersForFill(s.objects.Latency.Max + time.Millisecond)
	return s
}

// limit applies the instance's limits to its volume.
func (s settings) limit(p *simdisk.Profile) {
	lower := func(volume *int64, instance int64) {
		if instance > 0 && (*volume == 0 || instance < *volume) {
			*volume = instance
		}
	}
	lower(&p.ReadIOPS, s.instanceIOPS)
	lower(&p.WriteIOPS, s.instanceIOPS)
	lower(&p.ReadBytes, s.instanceThroughput)
	lower(&p.WriteBytes, s.instanceThroughput)
}

// storeHardware lifts the volume's size and speed limits, which object storage does not share.
func storeHardware(c simdisk.Config) simdisk.Config {
	return simdisk.Config{Sector: c.Sector, CachePages: c.CachePages}
}
