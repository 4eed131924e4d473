package setting

import (
	"cmp"
	"time"

	"tornpage/engine/host"
	"tornpage/experiments/harness/costs"
	"tornpage/sim"
)

// ReadCores returns the writer's cores, rounded up, and the thousandths of a core that the rounding added.
func ReadCores(v *Values) (cores int, reserved int64) {
	thousandths := v.Config("cores", "cores of each writer and replica, such as 2 or 1.5").Sometimes("1", "4").Runtime().
		Unscaled().Thousandths(2*sim.WholeCore, sim.WholeCore/10, 64*sim.WholeCore)
	whole := (thousandths + sim.WholeCore - 1) / sim.WholeCore
	return int(whole), whole*sim.WholeCore - thousandths
}

// sessionsPerCore returns how many client sessions share a core of the writer, which
// determines the cost of a statement. The calibration has no data beyond 64.
func sessionsPerCore(v *Values) int {
	cores, _ := ReadCores(v)
	return min((readClientCount(v)+cores-1)/cores, 64)
}

// readStatementCost applies the settings that determine the CPU time of a statement.
// They exist in measured runs only.
func (h *Hardware) readStatementCost(v *Values) {
	cpuTime := func(key, help string, def, most time.Duration) int64 {
		return int64(v.Config(key, help).In(Measured).Runtime().Unscaled().Duration(def, 0, most))
	}
	prepared := cpuTime("cpu.statement", "CPU time of a prepared statement, besides its row, page and WAL work; 0: calibrated, and higher while sessions queue for a core",
		0, time.Second)
	planning := cpuTime("cpu.plan", "CPU time to parse and plan a statement, with sql.protocol=simple", costs.Plan, time.Second)
	perConnection := cpuTime("cpu.connection", "CPU time that each connection adds to every statement", 0, time.Millisecond)
	protocol := Optional(v.Param("sql.protocol", "how statements are sent, like pgbench -M; simple ones are parsed and planned each time")).In(Measured).Runtime().Choice("prepared", "simple", "prepared")
	if !v.measured {
		return
	}

	// An explicit time is that of a server under load, and so includes contention.
	if isCalibrated := h.Costs != (sim.Costs{}); isCalibrated && prepared == 0 {
		h.contention = sim.Contention{Percent: costs.ContentionPercent, Wait: costs.ContentionWait, Recheck: costs.Recheck, InsertAtOnce: true}
	}

	h.Costs = cmp.Or(h.Costs, sim.DefaultCosts())
	statement := cmp.Or(prepared, h.Costs[host.WorkStatement])
	statement += perConnection * int64(readClientCount(v))
	if protocol == "simple" {
		statement += planning
	}
	h.Costs[host.WorkStatement] = statement
}

// ScanWork returns table.Config.ScanWork, which is calibrated in benchmark runs only.
// It is a share of WorkTuple, because sim.Costs cannot gain a kind of work.
func ScanWork(v *Values) int {
	if !v.measured {
		return 0
	}
	return int(100 * costs.ScannedRow / sim.DefaultCosts()[host.WorkTuple])
}
