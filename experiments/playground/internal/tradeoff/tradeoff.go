// Package tradeoff computes the playground's comparison of torn-page protections.
//
// Predict runs the analytic model of package estimate. The model's inputs come from
// pilot runs that take too long for a browser, so measurements.json stores them, with
// the outcomes of power cuts and simulations that show the model's error. To renew it:
//
//	go test ./experiments/playground -run TestTradeoffMeasurements -rewrite
package tradeoff

import (
	_ "embed"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"

	"tornpage/engine/page"
	"tornpage/model/estimate"
)

// Option is a protection, a WAL device or a key order.
type Option struct {
	Label    string `json:"label"`
	About    string `json:"about"`
	Settings string `json:"-"` // KEY=VALUE, separated by spaces
}

// Protections are the rows of the comparison. The last has no protection at all.
var Protections = []Option{
	{"Full-page writes", "PostgreSQL's default", "design=local fpw=on"},
	{"Compressed full-page writes", "pglz; random keys barely compress", "design=local fpw=on wal.compression=pglz"},
	{"Double-write buffer", "as in InnoDB; writes each page twice", "design=doublewrite fpw=off"},
	{"Atomic page writes", "a disk that cannot tear 8 KiB", "design=local fpw=off disk.sector=8192"},
	{"Log-only storage", "safekeepers and pageservers, as in Neon", "design=lake fpw=off"},
	{"Checksums only", "full_page_writes=off", "design=local fpw=off"},
	{"No protection", "checksums are off too", "design=local fpw=off checksums=off"},
}

// Devices are the WAL devices, slowest first.
var Devices = []Option{
	{"Slow volume", "2 ms per fsync, 40 MB/s", "disk.wal.sync=2ms disk.wal.mbps=40"},
	{"Cloud volume", "0.7 ms per fsync, 125 MB/s", "disk.wal.sync=700us disk.wal.mbps=125"},
	{"Local NVMe", "0.05 ms per fsync, 1000 MB/s", "disk.wal.sync=50us disk.wal.mbps=1000"},
}

// KeyOrders are the orders in which primary keys are inserted.
var KeyOrders = []Option{
	{"Sequential", "like bigserial", "ingest.order=sequential"},
	{"Random", "like UUIDv4", "ingest.order=random"},
}

// Workload holds the settings that no slider changes. WorkloadText describes them.
const (
	Workload     = "ingest.rows=10 clients=16 cores=4 checkpoint.time=0s"
	WorkloadText = "16 clients insert 10 rows per transaction into a table with a primary key. The server has 4 cores, and its buffer pool holds a quarter of the data."
)

// The ranges of the sliders, in MiB.
const (
	MinDataMiB, MaxDataMiB             = 128, 1 << 20
	MinCheckpointMiB, MaxCheckpointMiB = 16, 64 << 10
)

// Sliders is a position of the four sliders.
type Sliders struct {
	DataMiB       int64 `json:"data"`
	CheckpointMiB int64 `json:"checkpoint"` // WAL between checkpoints
	Device        int   `json:"device"`     // index in Devices
	KeyOrder      int   `json:"order"`      // index in KeyOrders
}

// Measurements is the content of measurements.json.
type Measurements struct {
	Rows, DataBytes float64               // the size of the table that Inputs describe
	Inputs          [][][]estimate.Inputs // by key order, device and protection
	Risks           [][]Risk              // by key order and protection
	Simulations     []Simulation
}

// Risk counts how a protection's crash trials ended; see study.Risk.
type Risk struct {
	PowerCuts int    `json:"powerCuts"`
	Repaired  int    `json:"repaired"`
	Damaged   int    `json:"damaged"` // a page is wrong, but no client has noticed
	Refused   int    `json:"refused"`
	Corrupt   int    `json:"corrupt"`
	Plan      string `json:"plan"` // one trial, with the same seed for every protection
}

// Simulation is a measured run of one protection.
type Simulation struct {
	Sliders    Sliders `json:"sliders"`
	Protection int     `json:"protection"`
	Throughput float64 `json:"throughput"`
	WALBytes   float64 `json:"walBytes"`
}

//go:embed measurements.json
var measurementsJSON []byte

// Stored returns the embedded measurements.
var Stored = sync.OnceValue(func() (m Measurements) {
	if err := json.Unmarshal(measurementsJSON, &m); err != nil {
		panic(err) // the file is embedded
	}
	return m
})

// Row is the prediction for one protection.
type Row struct {
	Option
	Throughput float64 `json:"throughput"` // transactions per second
	WALBytes   float64 `json:"walBytes"`   // per transaction
	ImageBytes float64 `json:"imageBytes"` // the part of WALBytes that is page images
	Bottleneck string  `json:"bottleneck"`
	Risk       Risk    `json:"risk"`
	Command    string  `json:"command"` // computes this row from new pilot runs
}

// Predict returns a row for each protection.
func Predict(s Sliders) ([]Row, error) {
	if s.DataMiB < MinDataMiB || s.DataMiB > MaxDataMiB || s.CheckpointMiB < MinCheckpointMiB || s.CheckpointMiB > MaxCheckpointMiB ||
		s.Device < 0 || s.Device >= len(Devices) || s.KeyOrder < 0 || s.KeyOrder >= len(KeyOrders) {
		return nil, fmt.Errorf("a slider is out of range: %+v", s)
	}
	m := Stored()
	var rows []Row
	for i, protection := range Protections {
		in := m.Inputs[s.KeyOrder][s.Device][i]
		if strings.Contains(protection.Settings, "design=doublewrite") {
			// A pilot run's lock contention is noisy, and would make the extra writes look like a gain.
			unprotected := m.Inputs[s.KeyOrder][s.Device][len(Protections)-1].System
			in.System.Contention, in.System.ContendedAt = unprotected.Contention, unprotected.ContendedAt
		}
		scale := float64(s.DataMiB<<20) / m.DataBytes
		in.Workload.Changed, in.Workload.Accessed = resize(in.Workload.Changed, scale), resize(in.Workload.Accessed, scale)
		in.System.PoolPages, in.System.Checkpoint.Bytes = float64(s.poolPages()), float64(s.CheckpointMiB<<20)
		p := estimate.Predict(in.Workload, in.System, estimate.Window{})
		row := Row{Option: protection, Throughput: p.Throughput, WALBytes: p.WALBytes, Bottleneck: p.Bottleneck, Risk: m.Risks[s.KeyOrder][i],
			Command: "tornpage study local/ingest --estimate --set " + strings.Join(strings.Fields(protection.Settings+" "+s.Settings()), " --set ")}
		if strings.Contains(protection.Settings, "fpw=on") {
			row.ImageBytes = p.ImageBytes
		}
		rows = append(rows, row)
	}
	return rows, nil
}

// resize scales the groups of pages that grow with the table. At the measured size the
// others, such as the last page of the heap, are smaller by orders of magnitude.
func resize(groups []estimate.PageGroup, scale float64) []estimate.PageGroup {
	const largestFixedGroup = 1000
	groups = slices.Clone(groups)
	for i, g := range groups {
		if g.Pages > largestFixedGroup {
			groups[i].Pages = max(1, g.Pages*scale)
		}
	}
	return groups
}

func (s Sliders) poolPages() int64 { return s.DataMiB << 20 / page.Size / 4 }

// Settings returns the settings of a study at this position, without the protection's.
func (s Sliders) Settings() string {
	m := Stored()
	return fmt.Sprintf("%s ingest.preload=%.0f pool.pages=%d checkpoint.bytes=%dMiB %s %s", Workload,
		float64(s.DataMiB<<20)/m.DataBytes*m.Rows, s.poolPages(), s.CheckpointMiB, Devices[s.Device].Settings, KeyOrders[s.KeyOrder].Settings)
}

// Page is what the viewer needs to build the sliders and to state the model's error.
type Page struct {
	Workload      string   `json:"workload"`
	DataMiB       [2]int64 `json:"data"` // lowest and highest
	CheckpointMiB [2]int64 `json:"checkpoint"`
	Devices       []Option `json:"devices"`
	KeyOrders     []Option `json:"orders"`
	Checks        []Check  `json:"checks"`
}

// Check puts the model's prediction beside a simulation.
type Check struct {
	Simulated Simulation `json:"simulated"`
	Predicted Row        `json:"predicted"`
}

// NewPage compares the model with every stored simulation.
func NewPage() (*Page, error) {
	p := &Page{Workload: WorkloadText, DataMiB: [2]int64{MinDataMiB, MaxDataMiB}, CheckpointMiB: [2]int64{MinCheckpointMiB, MaxCheckpointMiB},
		Devices: Devices, KeyOrders: KeyOrders}
	for _, simulated := range Stored().Simulations {
		rows, err := Predict(simulated.Sliders)
		if err != nil {
			return nil, err
		}
		p.Checks = append(p.Checks, Check{simulated, rows[simulated.Protection]})
	}
	return p, nil
}
