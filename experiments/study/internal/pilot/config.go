package pilot

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"tornpage/experiments"
	"tornpage/experiments/scenario"
	"tornpage/faults"
)

// Config is a scenario with the settings of a measured run, whose sizes may exceed
// what can be simulated.
type Config struct {
	Scenario experiments.Scenario
	Plan     faults.Plan
}

var ignored = strings.Fields("window window.limit window.backlog warmup.limit checkpoint.records fpw.toggle prewarm verify disk.size redo.pages lake.probe lake.wal-burst lake.ingest-lag lake.flush-lag")

// sizeLimits are the largest values of the settings that only an estimate can exceed.
var sizeLimits = map[string]int64{
	"keys": 1e13, "pool.pages": 1e11, "disk.cache": 1e11, "tpcc.warehouses": 1e7, "tpcb.branches": 1e8,
	"sysbench.tables": 1e5, "cores": 4096, "clients": 1e5, "ingest.preload": 1e13,
	"observed.hot.pages": 1e11, "observed.warm.pages": 1e11, "observed.cold.pages": 1e11,
}

// Validate returns an error if the model does not cover the configuration, or if a
// setting is invalid.
func (c Config) Validate() error {
	if d := c.Scenario.Design(); !covers(d) {
		return fmt.Errorf("an estimate covers the designs %s, but not %s", strings.Join(coveredDesigns(), ", "), d.Name)
	}
	if c.workload().size == nil {
		return fmt.Errorf("an estimate covers the workloads tpcb, tpcc, sysbench, bank, ingest and observed, but not %s", c.Scenario.Workload().Name)
	}
	if len(c.Plan.Steps) > 0 {
		return errors.New("an estimate cannot predict the effect of faults")
	}
	for _, kv := range slices.Concat(c.Plan.Params, c.Plan.Config) {
		fractionalCores := kv.Key == "cores" && strings.Contains(kv.Value, ".") // the scenario checks those
		if most, ok := sizeLimits[kv.Key]; ok && !fractionalCores {
			v := faults.NewValues("estimate", []faults.KV{kv})
			n := v.Int(kv.Key, 0, 0, most)
			if err := v.Err(); err != nil {
				return err
			}
			const simulated = 64 // the scenario checks the lower limit
			c = c.set(kv.Key, float64(min(n, simulated)))
		}
	}
	return c.Scenario.CheckPlan(c.Plan)
}

// Ignored returns the keys of the plan that have no effect on an estimate.
func (c Config) Ignored() (keys []string) {
	for _, kv := range slices.Concat(c.Plan.Params, c.Plan.Config) {
		if strings.HasPrefix(kv.Key, "vacuum.") || slices.Contains(ignored, kv.Key) {
			keys = append(keys, kv.Key)
		}
	}
	return keys
}

func covers(d scenario.Design) bool { return d.Estimate.Design == d.Name }

func coveredDesigns() (names []string) {
	for _, d := range experiments.Designs() {
		if covers(d) {
			names = append(names, d.Name)
		}
	}
	return names
}

func (c Config) terms() scenario.EstimateTerms { return c.Scenario.Design().Estimate }

func (c Config) workload() workload {
	name := c.Scenario.Workload().Name
	if name == "sysbench" {
		return sysbench(c.text("sysbench.mode"))
	}
	return workloads[name]
}

// writesPages reports whether the writer has data files.
func (c Config) writesPages() bool { return c.setting("checkpoint.target").Key != "" }

func (c Config) setting(key string) scenario.Setting {
	all := c.Scenario.Settings()
	if i := slices.IndexFunc(all, func(s scenario.Setting) bool { return s.Key == key }); i >= 0 {
		return all[i]
	}
	return scenario.Setting{}
}

// text returns a setting's value or default, or "" if the scenario does not have it.
func (c Config) text(key string) string {
	given, _ := faults.Lookup(slices.Concat(c.Plan.Params, c.Plan.Config, c.Scenario.Workload().Measured), key)
	s := c.setting(key)
	return cmp.Or(given, s.Measured, s.Default)
}

func (c Config) value(key string) *faults.Values {
	return faults.NewValues("", []faults.KV{{Key: key, Value: c.text(key)}})
}

// number returns a count or a size in bytes. These methods return a zero value for
// a setting that the scenario does not have.
func (c Config) number(key string) float64 {
	return float64(max(c.value(key).Int(key, 0, 0, math.MaxInt64), c.value(key).Bytes(key, 0, 0, math.MaxInt64)))
}

func (c Config) seconds(key string) float64 {
	return c.value(key).Duration(key, 0, 0, faults.Never).Seconds()
}

func (c Config) on(key string) bool { return c.value(key).Bool(key, false) }

// with changes those of the settings "key=value key=value" that the scenario has. An
// empty value restores the default. Settings stay sorted, so equal plans print alike.
func (c Config) with(settings string) Config {
	for word := range strings.FieldsSeq(settings) {
		key, value, _ := strings.Cut(word, "=")
		line := map[scenario.Line]*[]faults.KV{scenario.ScenarioLine: &c.Plan.Params, scenario.ConfigLine: &c.Plan.Config}[c.setting(key).Line]
		if line == nil {
			continue
		}
		*line = slices.DeleteFunc(slices.Clone(*line), func(kv faults.KV) bool { return kv.Key == key })
		if value != "" {
			*line = append(*line, faults.KV{Key: key, Value: value})
		}
		slices.SortFunc(*line, func(a, b faults.KV) int { return cmp.Compare(a.Key, b.Key) })
	}
	return c
}

func (c Config) set(key string, n float64) Config {
	return c.with(key + "=" + strconv.FormatFloat(n, 'f', 0, 64))
}

// atMost lowers a setting.
func (c Config) atMost(key string, most float64) Config { return c.set(key, min(c.number(key), most)) }

// cores returns the writer's cores, which may be fractional.
func (c Config) cores() float64 { return c.fraction("cores") }

func (c Config) fraction(key string) float64 {
	n, _ := strconv.ParseFloat(c.text(key), 64) // Validate has checked it
	return n
}

// withClients limits the clients. It keeps the CPU cost of a statement, which depends on
// their number per core and on what all connections add to it.
func (c Config) withClients(most float64) Config {
	clients, cores := c.number("clients"), c.cores()
	connections := c.seconds("cpu.connection") * clients
	if clients > most {
		perCore := math.Ceil(min(clients/cores, most))
		cores = math.Floor(most / perCore)
		clients = cores * perCore
	}
	if connections > 0 {
		c = c.with(fmt.Sprintf("cpu.connection=%.0fns", min(connections/clients*1e9, 1e6)))
	}
	return c.set("clients", clients).with(fmt.Sprint("cores=", min(cores, clients)))
}
