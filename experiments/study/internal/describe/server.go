// Package describe is the first stage of a study: it turns what the user said into a Server for each arm.
// Only this stage knows the workloads by name, and whether a load comes from a survey or a calibration file.
package describe

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"tornpage/engine/page"
	"tornpage/experiments/harness/setting"
	"tornpage/experiments/scenario/protection"
	"tornpage/faults"
)

// AgeKey is the setting for the number of transactions before the window.
const AgeKey = "warmup.transactions"

// Server is the full-size server that one arm is about.
type Server struct {
	Config        // with what the study assumed
	Given  Config // only what the user stated
	Name   string // of the arm
	Load   Load
	Scale  float64 // the factor by which it is divided; 0 until a plan has chosen one

	DataBytes float64 // the workload's own estimate of its tables and indexes
	Memory    float64 // bytes that were assumed; 0 if they were stated or make no difference
	FileCache float64 // bytes of local file cache that were assumed for a writer without a disk

	File        *Calibration // nil unless the study is about an observed server
	Differences []string     // the keys of the settings that are not File's
	IsBaseline  bool         // it is the observed server, without any change
}

// Setup is the servers of all arms, and what holds for them together.
type Setup struct {
	Servers  []Server
	Warnings []string // about their settings

	// FixedRate is set if the clients of a real server offer one load to all arms. The answer is then their headroom.
	FixedRate bool
	// FullLoad has the settings for each further measurement of the arms' throughput, which give its range or their headroom.
	FullLoad [][]faults.KV
}

// NewSetup checks the arms' settings, and adds what a study assumes. file may be nil.
// Without one, the loads have only their size until a survey has run.
func NewSetup(inputs []Input, file *Calibration, estimate bool) (setup Setup, err error) {
	// The same comparison of fpw runs on every design. Those without page images warn.
	known, aliases := Keys(inputs)
	known = append(known, "fpw", designKey, workloadKey, protection.Key)

	imitated := file != nil && !slices.ContainsFunc(inputs, func(in Input) bool { return !in.IsImitation() })
	var largest float64
	for _, in := range inputs {
		given, more, err := in.apply(known, aliases, file)
		if err != nil {
			return Setup{}, err
		}
		s := Server{Config: given, Given: given, Name: in.Name, File: file}
		s.compareWithFile()
		if s.HasFaults() {
			s.SetDefault("standby.promote", "on")
		}
		if !estimate && !s.HasOwnDuration() && !s.IsImitation() {
			// ANALYZE comes once in many checkpoint cycles, so a window gets its share of it.
			s.SetDefault("analyze.pages", "30000")
			s.SetDefault("analyze.spread", "on")
		}

		var growth float64
		s.DataBytes, growth = s.declaredSize()
		if !estimate { // a simulation cannot add enough to fill a real machine's memory
			growth = 0
		}
		if s.choosesMemory() {
			largest = max(largest, s.DataBytes+growth)
		}

		s.assumeFileCache(estimate)

		s.Load = Load{Pages: s.DataBytes / page.Size, Ages: true}
		if imitated {
			s.Load = file.load(s)
		}
		setup.Servers, setup.Warnings = append(setup.Servers, s), append(setup.Warnings, more...)
	}

	assumeMemory(setup.Servers, largest)
	assumeClients(setup.Servers)
	if file != nil {
		setup.FixedRate = haveOneRate(setup.Servers)
		setup.FullLoad = file.fullLoadSettings(setup.Servers, setup.FixedRate)
	} else if inputs[0].IsImitation() {
		setup.Warnings = append(setup.Warnings, "the workload observed imitates no real server here; give --config a file from tornpage calibrate")
	}
	return setup, nil
}

// HasOwnDuration reports whether the user chose the window. Such an arm runs exactly as it was given.
func (s Server) HasOwnDuration() bool { return s.Given.Sets("duration") }

// HasOwnWarmup reports whether the user chose the warm-up.
func (s Server) HasOwnWarmup() bool { return s.Given.Sets("warmup") || s.Given.Sets(AgeKey) }

// SizeKeys are the settings that say how much data the workloads have.
var SizeKeys = strings.Fields("keys sysbench.tables tpcc.warehouses tpcc.items tpcc.customers ingest.preload sql.init sql.scale observed.cold.pages")

// HasOwnSize reports whether the size of the data is the user's.
func (s Server) HasOwnSize() bool {
	return s.File != nil || slices.ContainsFunc(SizeKeys, func(key string) bool { return s.Has(key) && s.Given.Sets(key) })
}

// AssumesFlushTime reports whether the disk is one whose flush time was neither measured nor stated.
func (s Server) AssumesFlushTime() bool {
	return s.File == nil && !s.HasStorageService() && s.Value("disk.profile") == "gp3" && !s.Sets("disk.sync") && !s.Sets("disk.wal.sync")
}

// StatedCycle returns the checkpoint.time that the user gave, or 0.
func (s Server) StatedCycle() time.Duration {
	return parse(s.Given.Lookup("checkpoint.time")).Duration("", 0, 0, faults.Never)
}

// NeedsSurvey reports whether planning needs a load that only a run can show.
func (s Server) NeedsSurvey() bool { return !s.Load.Known && !s.HasOwnDuration() }

// Knows reports whether a setting comes from the user, and not from an assumption in a calibration file.
func (s Server) Knows(key string) bool {
	return s.Given.Sets(key) && (s.File == nil || !slices.Contains(s.File.Assumed, key) || slices.Contains(s.Differences, key))
}

// With returns the server as if the user had stated further settings. It needs no new survey.
func (s Server) With(settings ...faults.KV) Server {
	for _, kv := range settings {
		s.Set(kv.Key, kv.Value)
		s.Given.Set(kv.Key, kv.Value)
	}

	s.compareWithFile()
	if s.Load.Exact {
		s.Load = s.File.load(s)
	} else if bytes, _ := s.declaredSize(); bytes > s.DataBytes {
		s.Load, s.DataBytes = s.Load.grownTo(bytes/page.Size), bytes
		s.assumeFileCache(false)
	}
	return s
}

// A machine whose memory is not stated has that of a general-purpose cloud instance, and at least
// four times its shared_buffers. Instances for computing have half of it, and those for databases twice.
const (
	MemoryPerCore   = 4 << 30
	PlausibleFactor = 2
	memoryPerPool   = 4
)

// DirtyShare is the part of its page cache from which Linux writes dirty pages back.
const DirtyShare = 0.1

func (s Server) choosesMemory() bool {
	return s.File == nil && !s.HasStorageService() && !s.Given.Sets("disk.cache")
}

// assumeMemory gives a finite page cache to the servers that have none stated, unless their data is so small
// that it makes no difference. All get one machine, or memory would vary unseen with their cores.
func assumeMemory(servers []Server, dataBytes float64) {
	var memory float64
	for _, s := range servers {
		if s.choosesMemory() {
			memory = max(memory, MemoryPerCore*math.Ceil(s.Number("cores")), memoryPerPool*s.Number("pool.pages")*page.Size)
		}
	}
	if dataBytes <= DirtyShare*memory/PlausibleFactor {
		return
	}

	for i, s := range servers {
		servers[i] = s.WithMemory(memory)
	}
}

// WithMemory returns the server on a machine with so many bytes, unless the user stated its page cache.
func (s Server) WithMemory(bytes float64) Server {
	if s.choosesMemory() {
		s.Memory = bytes
		s.Set("disk.cache", fmt.Sprintf("%.0f", min(bytes/page.Size-s.Number("pool.pages"), 1<<30)))
	}
	return s
}

// assumeFileCache gives lake's writer the local file cache of a Neon compute, which is three quarters
// of its memory. A larger buffer pool stands in for it, so a stated pool size replaces it.
func (s *Server) assumeFileCache(estimate bool) {
	if !s.Has("lake.shards") || s.Given.Sets("pool.pages") {
		return
	}
	s.FileCache = 0.75 * MemoryPerCore * s.Number("cores")

	// A simulated pool takes real memory, so it leaves out what the data cannot fill.
	bytes := s.FileCache
	if data, growth := s.declaredSize(); !estimate {
		bytes = min(bytes, 2*data+growth)
	}
	if pages := bytes / page.Size; pages > s.Number("pool.pages") {
		s.Set("pool.pages", fmt.Sprintf("%.0f", pages))
	}
}

// ClientsPerCore is the ratio of the default server, which has 16 clients and 2 cores.
const ClientsPerCore = 8

// assumeClients lets the clients grow with the cores, if those vary and no arm states its clients.
// A fixed number would leave the further cores idle.
func assumeClients(servers []Server) {
	coresVary := slices.ContainsFunc(servers, func(s Server) bool { return s.Number("cores") != servers[0].Number("cores") })
	if !coresVary || slices.ContainsFunc(servers, func(s Server) bool { return s.Given.Sets("clients") }) {
		return
	}

	for i, s := range servers {
		clients := min(math.Ceil(ClientsPerCore*s.Number("cores")), setting.MaxClients)
		servers[i].Set("clients", fmt.Sprintf("%.0f", clients))
	}
}
