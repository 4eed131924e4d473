package calibrate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"

	"tornpage/cmd/tornpage/internal/app"
	"tornpage/cmd/tornpage/internal/pgconf"
	"tornpage/experiments/dbrun/bench"
	"tornpage/experiments/study"
	"tornpage/model/estimate"
)

// inputs holds the values that tune adjusts, and the observations that it adjusts them to. Times are in seconds.
type inputs struct {
	statementTime float64 // fitted to cpuTime
	lockRows      float64 // fitted to the sessions that waited for locks
	// The third input is one of these; see limit.
	disk         disk
	cores, pause float64

	cpuTime, flushSeconds, diskBusy float64
	clients, statements, changes    float64
	groups                          sizeGroups // nil if they do not describe the disk
	fixedRate, sharedDisk           bool
	asynchronous                    bool   // commits do not wait for their flush
	diskScaled                      bool   // the disk no longer follows groups
	diskFrom                        origin // "" if the disk is unknown
}

// limit is what held the observed server back. It decides the third input.
type limit int

const (
	diskLimit   limit = iota // the disk is fitted to the throughput
	clientLimit              // the clients' pause, which stands for round trips and reads too, is fitted to the throughput
	cpuLimit                 // the cores are fitted to the throughput
	rateLimit                // the throughput is given, so the disk is fitted to the mean flush time
)

func (p *profile) limit() limit {
	switch {
	case p.inputs.fixedRate:
		return rateLimit
	case p.isCPUBound():
		return cpuLimit
	case p.inputs.diskBusy >= saturated:
		return diskLimit
	}
	return clientLimit
}

// rowsFor returns among how many equally popular rows some sessions would queue so that
// waiting of them wait. It treats the rows as a closed network of equal queues.
func rowsFor(sessions, waiting float64) float64 {
	waiting = min(max(waiting, 0.01), sessions-1)
	return (sessions - waiting) * (sessions - 1) / waiting
}

// competing returns the mean sessions that held or wanted locks.
func (p *profile) competing() float64 { return max(p.sessions[inTransaction], p.sessions[locked]+1.1) }

// guessInputs gives the inputs their values before the first simulation.
func (p *profile) guessInputs() {
	const leastLockShare, fewestSightings, engineShare = 0.04, 10, 0.5
	in := &p.inputs
	in.statementTime = (1 - engineShare) * in.cpuTime / p.simulatedStatements()
	if p.sessions[locked] > max(leastLockShare*p.sessions[inTransaction], fewestSightings/p.samples/sessionCounts) {
		in.lockRows = rowsFor(p.competing(), p.sessions[locked])
	}
	if !in.fixedRate {
		in.pause = max(in.clients-p.sessions[served]+p.sessions[reading], 0) / p.throughput()
	}
}

// simulatedStatements returns about how many statements the workload observed runs per transaction.
func (p *profile) simulatedStatements() float64 {
	const beginPadAndCommit = 3
	return max(p.inputs.statements, beginPadAndCommit+p.writeShare*p.inputs.changes)
}

func microseconds(seconds float64) string { return fmt.Sprintf("%.0fus", seconds*1e6) }

// setInputs writes the inputs as settings, within the limits of those.
func (p *profile) setInputs() {
	in := &p.inputs
	in.statementTime, in.pause = min(max(in.statementTime, 1e-6), 1), min(max(in.pause, 0), 30)
	if in.lockRows > 0 {
		in.lockRows = min(max(in.lockRows, 1), 10_000)
	}
	p.set("cpu.statement", microseconds(in.statementTime), fitted, "to the CPU time")
	p.set("observed.lock-rows", fmt.Sprintf("%.2f", in.lockRows), fitted, "to the waits for locks")
	if p.limit() == cpuLimit {
		p.set("cores", fmt.Sprintf("%.2f", in.cores), fitted, "to the throughput")
	}
	if !in.fixedRate {
		from := observed
		if p.limit() == clientLimit || p.limit() == cpuLimit && in.cores == p.machine.cores {
			from = fitted
		}
		p.set("think", microseconds(2*in.pause), from, "twice a client's mean pause")
	}
	if in.diskFrom == "" {
		return
	}
	var iops float64
	if in.disk.request > in.disk.page {
		iops = max(1/in.disk.request, 1)
	}
	p.set("disk.sync", microseconds(min(max(in.disk.sync, 1e-6), 10)), in.diskFrom, "flush, before transfer time")
	p.set("disk.mbps", fmt.Sprintf("%.3f", min(max(walPage/in.disk.page/1e6, 0.001), 100_000)), in.diskFrom, "MB/s")
	p.set("disk.iops", fmt.Sprintf("%.0f", iops), in.diskFrom, "0: no limit was seen")
}

// tuningRounds is the most simulations that tune runs.
const tuningRounds = 7

// tune simulates the server, adjusts three inputs, and repeats that until the simulation
// agrees with the observations. It keeps the best round. It calls step after each one.
func (p *profile) tune(ctx context.Context, step func()) error {
	const closeEnough = 0.025
	datasets := &bench.DatasetCache{}
	best, leastError := p.inputs, math.Inf(1)
	defer func() {
		p.inputs = best
		p.setInputs()
	}()
	for range tuningRounds {
		point, err := p.simulate(ctx, datasets)
		if err != nil {
			return err
		}
		step()
		tried := p.inputs
		if worst := p.adjust(point); worst < leastError {
			best, leastError = tried, worst
		}
		if leastError < closeEnough {
			break
		}
		p.setInputs()
	}
	return nil
}

// simulate runs the workload observed as a study would with the profile's file.
func (p *profile) simulate(ctx context.Context, datasets *bench.DatasetCache) (*study.Point, error) {
	var lines []pgconf.Parameter
	for _, s := range p.Settings {
		lines = append(lines, pgconf.Parameter{Name: s.Name, Value: s.Value, Where: "the description"})
	}
	server, settings, err := app.NewServer(lines)
	if err != nil {
		return nil, err
	}
	s := study.Study{Server: server, SkipBaseline: true, Settings: study.Settings("design=local workload=observed"),
		Seeds: 1, FirstSeed: 1, Crashes: study.NoCrashes}
	if _, err := s.AddDefaults(settings); err != nil {
		return nil, err
	}
	r, err := s.Run(ctx, study.Options{Datasets: datasets})
	if err != nil {
		return nil, err
	}
	point := r.Arms[0].Points[0]
	if point.Metrics[study.Throughput] == 0 {
		return nil, errors.New("no simulated transaction committed")
	}
	return point, nil
}

// adjust moves each input towards its observation, and returns the largest relative error of the point.
func (p *profile) adjust(point *study.Point) float64 {
	in, throughput := &p.inputs, point.Metrics[study.Throughput]
	var cpuTime float64
	if i := slices.IndexFunc(point.Resources, func(r study.Resource) bool { return r.Name == estimate.CPU }); i >= 0 {
		cpuTime = point.Resources[i].Utilization * in.cores / throughput
		in.statementTime += (in.cpuTime - cpuTime) / p.simulatedStatements()
	}
	if in.lockRows > 0 {
		const largestStep = 2.5
		step := rowsFor(p.competing(), p.sessions[locked]) / rowsFor(p.competing(), point.LockWaits)
		in.lockRows *= min(max(step, 1/largestStep), largestStep)
	}
	tooFast := throughput / p.throughput()
	if in.fixedRate {
		flushing := point.Waits["IO:WALWrite"] + point.Waits["IO:WALSync"]
		tooFast = in.flushSeconds * point.Metrics["syncs_per_txn"] * throughput / flushing
	}
	if !(tooFast > 0) || math.IsInf(tooFast, 0) { // there is no flush time to compare
		tooFast = 1
	}
	tooFast = min(max(tooFast, 0.25), 4)
	switch limit := p.limit(); {
	case limit == diskLimit || limit == rateLimit:
		in.slowDisk(tooFast)
	case limit == cpuLimit && (tooFast > 1 || in.cores < p.machine.cores):
		// The new CPU time per statement changes the throughput too.
		in.cores = min(max(in.cores/tooFast*in.cpuTime/cmp.Or(cpuTime, in.cpuTime), 0.1), p.machine.cores, 64)
	default: // also if even all cores are too few
		in.pause += in.clients/p.throughput() - in.clients/throughput
	}
	// CPU time and lock waits count by their share of the sessions' time.
	sessions := p.competing()
	lockError := math.Abs(point.LockWaits-p.sessions[locked]) / sessions / 2
	return max(math.Abs(tooFast-1), lockError, math.Abs(cpuTime-in.cpuTime)*throughput/sessions)
}

// slowDisk makes the disk slower by a factor. On a shared device it first changes the IOPS and
// keeps the timed flushes as they were: what those cannot show is the cost of the checkpoint's scattered writes.
func (in *inputs) slowDisk(factor float64) {
	if in.sharedDisk && in.groups != nil && !in.diskScaled {
		const gain = 2 // data writes take only a part of the device's time
		old := max(in.disk.request, in.disk.page)
		request := min(old*math.Pow(factor, gain), in.groups.longestRequest())
		if factor > 1 && request > old || factor < 1 && in.disk.request > in.disk.page {
			in.disk, _ = in.groups.fitWithRequest(request)
			return
		}
	}
	in.disk, in.diskScaled = in.disk.slowed(factor), true
}
