package model

// Restore is a closed-form model of a volume that loads lazily from a snapshot. The
// database first reads Startup bytes, and a warm-up then reads Warmup bytes. The
// background fill runs all the time and takes other chunks first. Units are bytes
// and seconds.
type Restore struct {
	Snapshot, Startup, Warmup float64
	Chunk, FetchLatency       float64
	Fetchers                  float64 // concurrent fetches on demand
	FillRate                  float64

	IOPS, Throughput float64 // the smaller of the volume's and the instance's limits
	ReadLatency      float64 // of an idle volume
	Streams, Depth   float64 // sequential readers, and the reads each has outstanding
	ReadSize         float64
}

// WarmRate returns the warm-up's read rate on a loaded volume.
func (r Restore) WarmRate() float64 {
	const maxIO = 256 << 10 // larger reads count as several operations
	return min(r.IOPS*min(r.ReadSize, maxIO), r.Throughput, r.Streams*r.streamRate())
}

func (r Restore) streamRate() float64 { return r.Depth * r.ReadSize / r.ReadLatency }

func (r Restore) fetchRate() float64 { return r.Fetchers * r.Chunk / r.FetchLatency }

// ColdRate returns its read rate on remote chunks. A stream alternates between waiting
// for the chunks under its outstanding reads and reading them.
func (r Restore) ColdRate() float64 {
	window := max(r.Chunk, r.Depth*r.ReadSize)
	cycle := r.FetchLatency + window/min(r.WarmRate(), r.streamRate())
	return min(r.fetchRate(), r.WarmRate(), r.Streams*window/cycle)
}

// Latency returns the mean read latency at a read rate, by Little's law.
func (r Restore) Latency(rate float64) float64 { return r.Streams * r.Depth * r.ReadSize / rate }

// Loaded returns the bytes that are local at time t.
func (r Restore) Loaded(t float64) float64 {
	startup := min(t, r.Startup/r.fetchRate())
	return min(r.Snapshot, r.FillRate*t+r.fetchRate()*startup+min(r.Warmup, r.ColdRate()*(t-startup)))
}

// Complete returns the time at which Loaded reaches the snapshot's size.
func (r Restore) Complete() float64 {
	afterWarmup := (r.Snapshot - r.Startup - r.Warmup) / r.FillRate
	duringWarmup := (r.Snapshot - r.Startup + r.ColdRate()*r.Startup/r.fetchRate()) / (r.FillRate + r.ColdRate())
	duringStartup := r.Snapshot / (r.FillRate + r.fetchRate())
	return max(afterWarmup, duringWarmup, duringStartup)
}
