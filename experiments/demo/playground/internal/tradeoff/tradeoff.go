// Package tradeoff computes the playground's comparison of torn-page protections.
//
// Predict runs the analytic model of package estimate. The model's inputs come from
// pilot runs that take too long for a browser, so measurements.json stores them, with
// the outcomes of power cuts and simulations that show the model's error. To renew it:
//
//	go test ./experiments/demo/playground -run TestTradeoffMeasurements -rewrite
package tradeoff

import (
	_ "embed"
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"strings"
	"sync"

	"tornpage/engine/page"
	"tornpage/model/estimate"
)

// Option is a protection, a kind of disk, a disk layout or a key order.
type Option struct {
	Label    string `json:"label"`
	About    string `json:"about"`
	Settings string `json:"-"` // KEY=VALUE, separated by spaces
}

// Protections are the rows of the comparison. The last has no protection at all.
var Protections = []Option{
	{"Full-page writes", "PostgreSQL's default", "design=local fpw=on"},
	{"Compressed full-page writes", "lz4; random keys barely compress", "design=local fpw=on wal.compression=lz4"},
	{"Double-write buffer", "as in InnoDB; writes each page twice", "design=doublewrite fpw=off"},
	{"Atomic page writes", "needs direct I/O, whose cost is left out", "design=local protection=atomic-write"},
	{"Log-only storage", "safekeepers and pageservers, as in Neon", "design=lake fpw=off"},
	{"Checksums only", "full_page_writes=off", "design=local fpw=off"},
	{"No protection", "checksums are off too", "design=local fpw=off checksums=off"},
}

// Devices are the kinds of disk, slowest first.
var Devices = []Option{
	{"Slow volume", "2 ms per fsync, 40 MB/s, 3,000 IOPS", "disk.profile=gp3 disk.sync=2ms disk.mbps=40"},
	{"Cloud volume", "0.7 ms per fsync, 131 MB/s, 3,000 IOPS", "disk.profile=gp3"},
	{"Local NVMe", "0.05 ms per fsync, 1,050 MB/s, 38,000 IOPS", "disk.profile=nvme"},
}

// Layouts say whether WAL and data share a disk. The stored inputs have the first.
var Layouts = []Option{
	{"One disk", "for WAL and data", "disk.layout=shared"},
	{"Two disks", "WAL has its own", "disk.layout=separate"},
}

// KeyOrders are the orders in which primary keys are inserted.
var KeyOrders = []Option{
	{"Sequential", "like UUIDv7", "ingest.order=sequential"},
	{"Random", "like UUIDv4", "ingest.order=random"},
}

// Workload holds the settings that no slider changes. WorkloadText describes them.
const (
	Workload     = "ingest.rows=10 ingest.key=uuid clients=16 cores=4 checkpoint.time=0s disk.cache=0"
	WorkloadText = "16 clients insert 10 rows per transaction into a table with a uuid as primary key. " +
		"The server has 4 cores, and its buffer pool holds a quarter of the initial data."
)

// The ranges of the sliders, in MiB.
const (
	MinDataMiB, MaxDataMiB             = 128, 1 << 20
	MinCheckpointMiB, MaxCheckpointMiB = 16, 64 << 10
)

// Sliders is a position of the sliders.
type Sliders struct {
	DataMiB       int64 `json:"data"`       // at the start
	CheckpointMiB int64 `json:"checkpoint"` // WAL between checkpoints
	Device        int   `json:"device"`     // index in Devices
	KeyOrder      int   `json:"order"`      // index in KeyOrders
	Layout        int   `json:"layout"`     // index in Layouts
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
	Sliders    Sliders         `json:"sliders"`
	Protection int             `json:"protection"`
	Window     estimate.Window `json:"window"`
	Throughput float64         `json:"throughput"`
	WALBytes   float64         `json:"walBytes"`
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
	// ThroughputChange compares Throughput with that of no protection, in percent.
	// It is nil unless it exceeds the model's error.
	ThroughputChange *float64 `json:"throughputChange"`
	WALBytes         float64  `json:"walBytes"`   // per transaction
	ImageBytes       float64  `json:"imageBytes"` // the part of WALBytes that is page images
	// DataWriteBytes are the pages that the server writes per transaction. CopyBytes is the
	// part that goes to a double-write buffer.
	DataWriteBytes float64 `json:"dataWriteBytes"`
	CopyBytes      float64 `json:"copyBytes"`
	FinalMiB       float64 `json:"finalSize"` // of the table, at the end of the predicted window
	Bottleneck     string  `json:"bottleneck"`
	Risk           Risk    `json:"risk"`
	Command        string  `json:"command"` // computes this row from new pilot runs
}

// Predict returns a row for each protection, averaged over whole checkpoint cycles.
func Predict(s Sliders) ([]Row, error) {
	rows, err := predict(s, estimate.Window{})
	if err != nil {
		return nil, err
	}
	p, err := NewPage()
	if err != nil {
		return nil, err
	}

	for i, row := range rows {
		if change := 100 * (row.Throughput/rows[len(rows)-1].Throughput - 1); math.Abs(change) > p.ThroughputError {
			rows[i].ThroughputChange = &change
		}
	}
	return rows, nil
}

func predict(s Sliders, window estimate.Window) ([]Row, error) {
	if s.DataMiB < MinDataMiB || s.DataMiB > MaxDataMiB || s.CheckpointMiB < MinCheckpointMiB || s.CheckpointMiB > MaxCheckpointMiB ||
		s.Device < 0 || s.Device >= len(Devices) || s.KeyOrder < 0 || s.KeyOrder >= len(KeyOrders) ||
		s.Layout < 0 || s.Layout >= len(Layouts) {
		return nil, fmt.Errorf("a slider is out of range: %+v", s)
	}
	m := Stored()
	var rows []Row
	for i, protection := range Protections {
		in := m.Inputs[s.KeyOrder][s.Device][i]
		if in.System.Data.Batch > 0 {
			// A pilot run's lock contention is noisy, and would make the extra writes look like a gain.
			unprotected := m.Inputs[s.KeyOrder][s.Device][len(Protections)-1].System
			in.System.Contention, in.System.ContendedAt = unprotected.Contention, unprotected.ContendedAt
		}
		dataBytes := float64(s.DataMiB << 20)
		in.Workload.Changed = resize(in.Workload.Changed, dataBytes/m.DataBytes)
		in.Workload.Accessed = resize(in.Workload.Accessed, dataBytes/m.DataBytes)
		addPageSplits(&in.Workload)
		in.System.PoolPages, in.System.Checkpoint.Bytes = float64(s.poolPages()), float64(s.CheckpointMiB<<20)
		in.System.Data.Shared = in.System.Data.Shared && s.Layout == 0
		p := estimate.Predict(in.Workload, in.System, window)
		settings := strings.Fields(protection.Settings + " " + s.Settings())
		row := Row{
			Option: protection, Throughput: p.Throughput, WALBytes: p.WALBytes, DataWriteBytes: p.DataWriteBytes,
			FinalMiB: (dataBytes + p.AddedPages*page.Size) / (1 << 20), Bottleneck: p.Bottleneck, Risk: m.Risks[s.KeyOrder][i],
			Command: "tornpage study local/ingest --estimate --set " + strings.Join(settings, " --set "),
		}
		if strings.Contains(protection.Settings, "fpw=on") {
			row.ImageBytes = p.ImageBytes
		}
		if in.System.Data.Batch > 0 {
			row.CopyBytes = p.DataWriteBytes / 2
		}
		rows = append(rows, row)
	}
	return rows, nil
}

// addPageSplits adds the index's page splits at their long-run rate. The stored inputs have
// none, because they describe a table just after its bulk load. A split logs half a page.
func addPageSplits(w *estimate.Workload) {
	for _, g := range w.Changed {
		w.NewPages += g.Growth
		w.RecordBytes += g.Growth * page.Size / 2
	}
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
	return fmt.Sprintf("%s ingest.preload=%.0f pool.pages=%d checkpoint.bytes=%dMiB %s %s %s", Workload,
		float64(s.DataMiB<<20)/m.DataBytes*m.Rows, s.poolPages(), s.CheckpointMiB,
		Devices[s.Device].Settings, Layouts[s.Layout].Settings, KeyOrders[s.KeyOrder].Settings)
}

// Page is what the viewer needs to build the sliders and to state the model's error.
type Page struct {
	Workload      string   `json:"workload"`
	DataMiB       [2]int64 `json:"data"` // lowest and highest
	CheckpointMiB [2]int64 `json:"checkpoint"`
	Devices       []Option `json:"devices"`
	KeyOrders     []Option `json:"orders"`
	Layouts       []Option `json:"layouts"`
	Checks        []Check  `json:"checks"`
	// ThroughputError is the largest error in the checks, in percent: of a throughput, or of the ratio between two protections.
	ThroughputError float64 `json:"throughputError"`
}

// Check puts the model's prediction beside a simulation.
type Check struct {
	Simulated Simulation `json:"simulated"`
	Predicted Row        `json:"predicted"`
}

// NewPage compares the model with every stored simulation.
func NewPage() (*Page, error) { return storedPage() }

var storedPage = sync.OnceValues(newPage)

func newPage() (*Page, error) {
	p := &Page{Workload: WorkloadText, DataMiB: [2]int64{MinDataMiB, MaxDataMiB}, CheckpointMiB: [2]int64{MinCheckpointMiB, MaxCheckpointMiB},
		Devices: Devices, KeyOrders: KeyOrders, Layouts: Layouts}
	for _, simulated := range Stored().Simulations {
		rows, err := predict(simulated.Sliders, simulated.Window)
		if err != nil {
			return nil, err
		}
		p.Checks = append(p.Checks, Check{simulated, rows[simulated.Protection]})
	}

	factor := func(c Check) float64 { return c.Predicted.Throughput / c.Simulated.Throughput }
	for _, c := range p.Checks {
		p.ThroughputError = max(p.ThroughputError, 100*math.Abs(factor(c)-1))
		for _, other := range p.Checks {
			if other.Simulated.Sliders == c.Simulated.Sliders {
				p.ThroughputError = max(p.ThroughputError, 100*math.Abs(factor(c)/factor(other)-1))
			}
		}
	}
	return p, nil
}
