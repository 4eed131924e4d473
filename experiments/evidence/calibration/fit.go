package calibration

import (
	"strings"

	"golang.org/x/exp/stats"

	"tornpage/experiments/evidence/measured"
	"tornpage/experiments/harness/costs"
)

// redoTimes is what recovery's time is made of on the server, in µs.
type redoTimes struct {
	Record float64 // a log record
	Page   float64 // a page that is read
	Image  float64 // a page that is made from an image
	Fit    *Fit
}

// terms are the numbers that recovery's time is explained by: records, pages
// without an image, and images.
func terms(r measured.Row) []float64 {
	images := r.Float("wal_fpi")
	return []float64{r.Float("wal_records"), max(r.Float("end_of_recovery_checkpoint_buffers")-images, 0), images}
}

// fitRedo fits the time of redo from a warm cache.
func fitRedo() (redoTimes, error) {
	var x [][]float64
	var y []float64
	for _, r := range measured.Read(measured.Recovery) {
		if r.Text("os_cache") == "warm" && r.Text("wal_compression") == "off" {
			x, y = append(x, terms(r)), append(y, 1e6*r.Float("redo_elapsed_s"))
		}
	}
	f, err := Relative(x, y)
	if err != nil {
		return redoTimes{}, err
	}
	return redoTimes{f.Terms[0], f.Terms[1], f.Terms[2], f}, nil
}

// Constants of the engine's redo that fitRedo's terms are made of there.
const (
	pagesPerRecord = 1.12 // of TPC-B
	unitsPerRecord = 1.4  // of 64 bytes, of a record without images
	unitsPerImage  = 128
	imagesPerRead  = 16 // images in a call that reads the log
	lookup         = 150
)

// RestoredImage is WorkImage in ns: an image, less what reading and checking it
// takes.
func (r redoTimes) RestoredImage() float64 {
	reading := (costs.CachedCall + 131072*costs.CachedByte/1000.0) / imagesPerRead
	return 1000*r.Image - reading - unitsPerImage*costs.RecordBytes
}

// RedoPage is redo of one record on one page, in ns.
func (r redoTimes) RedoPage() float64 {
	return (1000*r.Record-unitsPerRecord*costs.RecordBytes)/pagesPerRecord - lookup
}

// CachedCall is a call that the page cache serves, in ns.
func (r redoTimes) CachedCall() float64 { return 1000*r.Page - 8192*costs.CachedByte/1000.0 }

// fitRead is what a random read of a page takes in µs, on the processor (fetch)
// and of the device: the row that reads all its pages from a cold disk, one at a
// time, beside those that read them from a warm cache. The processor's part is
// that of the system's time.
func fitRead() (fetch, device float64) {
	var cold, coldSys, pages float64
	var warm, warmSys []float64
	for _, r := range measured.Read(measured.Recovery) {
		if r.On("full_page_writes") || r.Text("txns_since_checkpoint") != "30000" {
			continue
		}
		elapsed, sys := 1e6*r.Float("redo_elapsed_s"), 1e6*r.Float("redo_cpu_sys_s")
		switch {
		case r.Text("os_cache") == "warm":
			warm, warmSys = append(warm, elapsed), append(warmSys, sys)
		case r.Text("recovery_prefetch") == "off":
			cold, coldSys, pages = elapsed, sys, r.Float("end_of_recovery_checkpoint_buffers")
		}
	}
	fetch = (coldSys - stats.Median(warmSys)) / pages
	return fetch, (cold-stats.Median(warm))/pages - fetch
}

// commitTimes is what a commit of one client is made of, in µs.
type commitTimes struct {
	Asynchronous float64 // mean latency with synchronous_commit=off
	Imaged       float64 // its 95th percentile less its median: one in eight logs an image
	Latency      float64 // mean, with it on
	Sync         float64 // mean time of a sync
	Bandwidth    float64 // bytes a second, of long syncs
	// P50 to Max are the percentiles of the latency, each the median of six runs.
	P50, P95, P99, P999, Max float64
}

// fitCommit takes the rows of one client. commit_delay does nothing there:
// nobody else is active.
func fitCommit() commitTimes {
	var c commitTimes
	all := map[string][]float64{}
	var long, longBytes float64
	for _, r := range measured.Read(measured.GroupCommit) {
		if r.Int("clients") != 1 {
			continue
		}
		if !r.On("synchronous_commit") {
			c.Asynchronous = 1000 * r.Float("lat_avg_ms")
			c.Imaged = 1000 * (r.Float("lat_p95_ms") - r.Float("lat_p50_ms"))
			long, longBytes = r.Float("avg_sync_ms"), r.Float("avg_bytes_per_sync")
			continue
		}
		for _, column := range []string{"lat_avg_ms", "avg_sync_ms", "lat_p50_ms", "lat_p95_ms", "lat_p99_ms", "lat_p999_ms", "lat_max_ms", "avg_bytes_per_sync"} {
			all[column] = append(all[column], r.Float(column))
		}
	}
	c.Latency, c.Sync = 1000*stats.Mean(all["lat_avg_ms"]), 1000*stats.Mean(all["avg_sync_ms"])
	c.Bandwidth = (longBytes - stats.Mean(all["avg_bytes_per_sync"])) / (long - c.Sync/1000) * 1000
	c.P50, c.P95 = 1000*stats.Median(all["lat_p50_ms"]), 1000*stats.Median(all["lat_p95_ms"])
	c.P99, c.P999 = 1000*stats.Median(all["lat_p99_ms"]), 1000*stats.Median(all["lat_p999_ms"])
	c.Max = 1000 * stats.Median(all["lat_max_ms"])
	return c
}

// Wake is WorkWake in µs: what a transaction takes beyond its own work, the
// device and the call that writes, twice: a sync waits for the writes and then
// for the flush.
func (c commitTimes) Wake() float64 {
	return (c.Latency - c.Asynchronous - c.Sync - (costs.CachedCall+8192*costs.CachedByte/1000.0)/1000) / 2
}

// Barrier is what a percentile of the latency leaves for the flush.
func (c commitTimes) Barrier(latency float64) float64 {
	return latency - (c.Latency - c.Sync) - costs.Near/1000.0
}

// RecordBytes is WorkRecordBytes in ns, by what an update with an image takes
// longer. The engine goes over a record twice: as it is built and as it is put
// into the log.
func (c commitTimes) RecordBytes() float64 { return 1000 * c.Imaged / (2 * unitsPerImage) }

// P90 is the percentile that makes P95 lie on the line from it to P99, as
// quantiles are drawn.
func (c commitTimes) P90() float64 { return (c.P95 - c.P99*5/9) * 9 / 4 }

// FitStatement gives the time of a transaction without a flush in µs, as a line
// in the number of clients.
func FitStatement() (base, process float64, fit *Fit, err error) {
	var x [][]float64
	var y []float64
	for _, r := range measured.Read(measured.GroupCommit) {
		if !r.On("synchronous_commit") {
			x, y = append(x, []float64{1, r.Float("clients")}), append(y, 1e6/r.Float("tps"))
		}
	}
	if fit, err = Relative(x, y); err != nil {
		return 0, 0, nil, err
	}
	return fit.Terms[0], fit.Terms[1], fit, nil
}

// fitPlan gives the time to parse and plan a statement in µs. Its rows come from a busy
// machine, where all work took several times longer. Each difference between the simple and
// the prepared protocol is therefore scaled by the prepared update of the same round, which
// is the transaction of commitTimes.Asynchronous.
func fitPlan() float64 {
	type key struct{ round, script, protocol string }
	cpu := map[key]float64{}
	for _, r := range measured.Read(measured.CPUTime) {
		if r.Int("clients") == 1 {
			cpu[key{r.Text("round"), r.Text("script"), r.Text("protocol")}] = r.Float("server_us_per_txn") + r.Float("client_us_per_txn")
		}
	}
	statements := map[string]float64{"update": 1, "select": 1, "tpcb": 7}
	var shares []float64
	for k, simple := range cpu {
		if k.protocol == "simple" {
			perStatement := (simple - cpu[key{k.round, k.script, "prepared"}]) / statements[k.script]
			shares = append(shares, perStatement/cpu[key{k.round, "update", "prepared"}])
		}
	}
	return stats.Median(shares) * fitCommit().Asynchronous
}

// fitScannedRow returns the time of a row in a sequential scan, in ns: the median of all
// direct counts by one client, less the lookups of the table's pages.
func fitScannedRow() float64 {
	const rows, rowsPerPage = 100_000, 61
	var millis []float64
	for _, r := range measured.Read(measured.CacheSpeed) {
		isCount := strings.HasPrefix(r.Text("workload"), "count")
		if isCount && r.Text("path") == "direct" && r.Text("plan") == "seqscan" && r.Int("clients") == 1 {
			millis = append(millis, r.Float("latency_avg_ms"))
		}
	}
	return 1e6*stats.Median(millis)/rows - float64(lookup)/rowsPerPage
}
