package figures

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"tornpage/experiments/dbrun/bench"
	"tornpage/experiments/study/internal/describe"
	"tornpage/experiments/study/internal/plan"
	"tornpage/model/estimate"
)

// Resource is a part of the system that can be fully busy.
type Resource struct {
	Name        string  `json:"name"`
	Utilization float64 `json:"utilization"` // the share of the window for which it was busy, from 0 to 1
	// Serves says what can wait for it: "commits", "pages" or, if it is empty, both.
	Serves string `json:"serves,omitempty"`
}

const servesCommits, servesPages = "commits", "pages"

// The bottlenecks that only simulations name.
const (
	walFlushes      = "WAL flushes"
	snapshotFetches = "snapshot fetches"
	walRateLimit    = "WAL rate limit"
	backpressure    = "backpressure from storage"
	pageWrites      = "page write latency"
	storageWaits    = "waits for storage servers"
	Stall           = "a stall in " // precedes another name if nothing committed
	clientLatency   = "client round trips"
)

// IngestLimit names the bottleneck of a run whose pageserver stores WAL as fast as it can. Estimates use the same name.
const IngestLimit = "pageserver ingest"

// ingest returns how much of lake.ingest-rate the busiest shard used.
func (p Point) ingest(run plan.Run) Resource {
	r, limit := Resource{Name: IngestLimit}, float64(run.Size("lake.ingest-rate"))
	if limit == 0 {
		return r
	}

	// A shard that is far behind can spend the whole window on earlier WAL, so its share of the new WAL counts too.
	shards := run.Size("lake.shards")
	r.Utilization = min(1, p.Metrics[Throughput]*p.Metrics[WALBytes]/float64(shards)/limit)
	for shard := range shards {
		rate := p.Metrics[Throughput] * p.Metrics[fmt.Sprintf("ingest_bytes_shard%d_per_txn", shard+1)]
		r.Utilization = max(r.Utilization, min(1, rate/limit))
	}
	return r
}

// Resources names the devices of a run that were noticeably busy, busiest first.
// waits are the average active sessions by wait event.
func Resources(m *bench.Measurement, waits map[string]float64) (resources []Resource) {
	const negligible = 0.01
	// One task at a time writes and syncs the WAL, so its waits are the utilization.
	if busy := min(waits["IO:WALWrite"]+waits["IO:WALSync"], 1); busy >= negligible {
		resources = append(resources, Resource{walFlushes, busy, servesCommits})
	}
	if busy := min(waits["IO:SnapshotFetch"], 1); busy >= negligible { // the WAL can be on a restored volume too
		resources = append(resources, Resource{Name: snapshotFetches, Utilization: busy})
	}
	for _, d := range m.Devices {
		r := newResource(d, d.Server == m.Writer)
		if d.Utilization >= negligible && !slices.Contains(resources, r) { // each disk of a shared device reports its total
			resources = append(resources, r)
		}
	}
	slices.SortStableFunc(resources, func(a, b Resource) int { return cmp.Compare(b.Utilization, a.Utilization) })
	return resources
}

func newResource(d bench.DeviceUse, onWriter bool) Resource {
	disk := strings.Replace(d.Disk, "wal", "WAL", 1) + " disk"
	if d.Shared {
		disk = "disk"
	}
	r := Resource{Utilization: d.Utilization, Name: map[bench.DeviceKind]string{
		bench.Cores: estimate.CPU, bench.NetworkOut: "outgoing network", bench.NetworkIn: "incoming network",
		bench.DiskRequests: disk + " IOPS", bench.DiskTransfer: disk + " throughput", bench.DiskOccupied: disk,
	}[d.Kind]}
	switch {
	case !onWriter:
		r.Name += " of " + d.Server
	case d.Shared:
	case d.Disk == "wal":
		r.Serves = servesCommits
	case d.Disk == "data":
		r.Serves = servesPages
	}
	return r
}

// waitCauses says what a wait event stands for, by its prefix. Events that it lacks are
// locks and latches whose holder is unknown.
var waitCauses = [][2]string{
	{"CPU", estimate.CPU}, {"Net:Client", clientLatency}, {"Timeout:Sleep", walRateLimit},
	{"IPC:Durable", estimate.CommitLatency}, {"IPC:CommitQueue", estimate.CommitLatency}, {"IO:WAL", estimate.CommitLatency},
	{"LWLock:WALBuffer", estimate.CommitLatency}, {"Net:LogServer", estimate.CommitLatency},
	{"IO:DataRead", estimate.ReadLatency}, {"IPC:BufferIO", estimate.ReadLatency},
	{"IO:SnapshotFetch", snapshotFetches}, {"Net:PageServer", storageWaits}, {"IO:Data", pageWrites},
}

// rootCause returns what most sessions waited for. A session that queued for a row lock
// counts for what the lock's holder waited for. The holder of a latch is unknown, but it
// is usually a session too, so latches count only if sessions waited for little else.
func (p Point) rootCause() (cause string, sessions float64) {
	const leastShare = 0.02
	waits, byCause, latch := p.Waits, map[string]float64{}, ""
	for _, event := range slices.Sorted(maps.Keys(waits)) {
		sessions += waits[event]
		if i := slices.IndexFunc(waitCauses, func(c [2]string) bool { return strings.HasPrefix(event, c[0]) }); i >= 0 {
			byCause[waitCauses[i][1]] += waits[event]
		} else if waits[event] > waits[latch] {
			latch = event
		}
	}
	for _, c := range waitCauses {
		if byCause[c[1]] > byCause[cause] {
			cause = c[1]
		}
	}
	throttled := p.Backpressure > (sessions-p.LockWaits)/4
	switch {
	case latch != "" && byCause[cause] < leastShare*sessions:
		return "waits for " + latch, sessions
	case cause == storageWaits && throttled:
		return backpressure, sessions
	case cause == walRateLimit && !throttled:
		return "sleeps in statements", sessions
	}
	return cause, sessions
}

// contendedLatch returns the wait event of a latch for which most clients queued, or "".
func (p Point) contendedLatch(clients float64) string {
	for _, event := range slices.Sorted(maps.Keys(p.Waits)) {
		if strings.HasPrefix(event, "LWLock:") && p.Waits[event] > clients/2 {
			return event
		}
	}
	return ""
}

// busiest returns the busiest of the resources that satisfy a condition, or the zero Resource.
func (p Point) busiest(wanted func(Resource) bool) Resource {
	if i := slices.IndexFunc(p.Resources, wanted); i >= 0 {
		return p.Resources[i]
	}
	return Resource{}
}

// bottleneck names what limits a run. If that is a latency and not a
// resource, the resource returned is the busiest one that adds to the latency.
func (p Point) bottleneck(run plan.Run) (name string, r Resource) {
	cause, sessions := p.rootCause()
	cpu := p.busiest(func(r Resource) bool { return r.Name == estimate.CPU })
	overall := p.busiest(func(r Resource) bool { return r.Name != walFlushes })
	rate, clients, limit := run.Number("rate"), run.Number("clients"), float64(run.Size("lake.wal-rate"))
	walRate := p.Metrics[Throughput] * p.Metrics[WALBytes]
	latch, ingest := p.contendedLatch(clients), p.ingest(run)

	switch {
	case p.Metrics[Throughput] == 0 || run.HasFaults() && p.StalledSeconds() > 0:
		name, r = p.resourceBehind(cmp.Or(cause, "the clients"))
		return Stall + name, r
	case ingest.Utilization > 0.95, ingest.Utilization >= describe.Saturated && cause == backpressure:
		return IngestLimit, ingest
	case rate > 0 && p.Metrics[Throughput] > 0.9*rate:
		return estimate.Offered, overall
	case limit > 0 && (cause == walRateLimit || walRate >= describe.Saturated*limit):
		return walRateLimit, Resource{Name: walRateLimit, Utilization: min(1, walRate/limit)}
	case cause == walRateLimit: // a limit of the user's own design
		return cause, overall
	case cpu.Utilization > 0.9, cause == estimate.CPU && (cpu.Utilization > describe.Saturated || p.LockWaits > sessions/2):
		return estimate.CPU, cpu
	case cause == estimate.CPU && latch != "": // cores are idle, but more clients would only join the queue
		return "waits for " + latch, overall
	case cause == estimate.CPU, sessions < clients/2 && overall.Utilization < describe.Saturated:
		return estimate.Clients, overall
	}
	return p.resourceBehind(cause)
}

// resourceBehind returns the saturated resource that explains a wait, or else the wait itself.
func (p Point) resourceBehind(cause string) (name string, r Resource) {
	unrelated := servesCommits
	if cause == estimate.CommitLatency {
		unrelated = servesPages
	}
	device := p.busiest(func(r Resource) bool { return r.Serves != unrelated && r.Name != walFlushes && r.Name != estimate.CPU })
	flushes := p.busiest(func(r Resource) bool { return r.Name == walFlushes })
	cpu := p.busiest(func(r Resource) bool { return r.Name == estimate.CPU })
	switch {
	case device.Utilization >= describe.Saturated, device.Name == snapshotFetches && device.Utilization > flushes.Utilization:
		return device.Name, device
	case cause != estimate.CommitLatency:
		return cause, device
	case flushes.Utilization < describe.Saturated/2 && cpu.Utilization > 2*flushes.Utilization && cpu.Utilization > device.Utilization:
		return cause, cpu // a commit also waits for a core, before and after its flush
	case flushes.Name != "" && p.Metrics[NetworkBytes] == 0: // a commit has nothing else to wait for
		return walFlushes, flushes
	case flushes.Utilization > device.Utilization:
		return cause, flushes
	}
	return cause, device
}

// Bottleneck returns the bottleneck that most of a run's points have, the mean utilization
// of the resource behind it, and the share of the active sessions that waited for row locks.
func Bottleneck(run plan.Run, points []Point) (name string, busiest Resource, lockWaitShare float64) {
	type finding struct{ name, resource string }
	var best finding
	utilizations := map[finding][]float64{}
	var locked, active float64
	for _, p := range points {
		name, r := p.bottleneck(run)
		f := finding{name, r.Name}
		utilizations[f] = append(utilizations[f], r.Utilization)
		if len(utilizations[f]) > len(utilizations[best]) {
			best = f
		}
		_, sessions := p.rootCause()
		locked, active = locked+p.LockWaits, active+sessions
	}

	busiest.Name = best.resource
	for _, u := range utilizations[best] {
		busiest.Utilization += u / float64(len(utilizations[best]))
	}
	if active > 0 {
		lockWaitShare = locked / active
	}
	return best.name, busiest, lockWaitShare
}
