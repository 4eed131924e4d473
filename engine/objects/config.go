package objects

import (
	"time"

	"tornpage/engine/host"
)

// Config is that of the service and of its clients. A zero means the default
// named at the field.
type Config struct {
	// Server is the process that runs the service.
	Server string
	// Port is where it listens. Default 41.
	Port host.Port
	// Disk has the objects. Default "objects".
	Disk string
	// Timeout is how long a client waits for an answer before it tries again.
	// Default 200 ms plus twice the longest delay that Latency adds.
	Timeout time.Duration
	// Pause is how long it waits before that. Default 20 ms.
	Pause time.Duration
	// Tries is how often it tries in all. Default 3.
	Tries int
	// Latency is added to the time that network and disk take. Default none.
	Latency Latency
	// UploadLatency, if set, replaces Latency for every request but a get.
	UploadLatency Latency
	// MaxPending bounds the bytes of the puts that the service holds in memory. It
	// refuses a put beyond that, like S3's 503 Slow Down, unless it is the only one.
	// Default no limit.
	MaxPending int
}

// Latency is the service time of a request. Concurrent requests do not delay
// each other.
type Latency struct {
	Min, Max       time.Duration // time to first byte, drawn uniformly
	BytesPerSecond int64         // transfer rate of one request; 0 is unlimited
}

// S3Latency returns the profile for studies: the 100 to 200 ms to first byte that
// AWS documents for S3 Standard, and an assumed 85 MB/s for each request.
func S3Latency() Latency {
	return Latency{Min: 100 * time.Millisecond, Max: 200 * time.Millisecond, BytesPerSecond: 85e6}
}

// Draw returns the service time of a request that transfers size bytes.
func (l Latency) Draw(r *host.Rand, size int) time.Duration {
	return l.Min + time.Duration(r.N(uint64(max(0, l.Max-l.Min)))) + l.transfer(size)
}

func (l Latency) transfer(size int) time.Duration {
	if l.BytesPerSecond <= 0 {
		return 0
	}
	return time.Duration(int64(size) * int64(time.Second) / l.BytesPerSecond)
}

// MaxKey is the longest key in bytes, as in S3.
const MaxKey = 1024

// MaxObject is the longest object, in bytes.
const MaxObject = 8 << 20

// pageKeys is how many keys one answer lists at most.
const pageKeys = 1000

func (c Config) withDefaults() Config {
	if c.Port == 0 {
		c.Port = 41
	}
	if c.Disk == "" {
		c.Disk = "objects"
	}
	if c.Timeout <= 0 {
		c.Timeout = 200*time.Millisecond + 2*(max(c.Latency.Min, c.Latency.Max, c.UploadLatency.Max, 0)+c.Latency.transfer(MaxObject))
	}
	if c.Pause <= 0 {
		c.Pause = 20 * time.Millisecond
	}
	if c.Tries <= 0 {
		c.Tries = 3
	}
	return c
}
