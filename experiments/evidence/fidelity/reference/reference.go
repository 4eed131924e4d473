// Package reference configures a simulated server like the PostgreSQL server whose
// times were measured. It starts from the defaults of a study, so that validation
// tests the hardware and the settings that users get.
//
// This package is not supported API and may change in any release.
package reference

import (
	"strconv"
	"strings"

	"tornpage/experiments/evidence/server"
	"tornpage/experiments/scenario"
	"tornpage/faults"
)

// measuredServer lists where that server differed from the defaults of a study.
const measuredServer = "cores=1 checksums=off wal.buffer=16MiB checkpoint.time=0s checkpoint.bytes=0 trust-cache=on"

// Config returns the server for a number of clients. settings is a list of KEY=VALUE,
// which must be valid. Autovacuum and the background writer do not run.
func Config(seed uint64, clients int, settings string) server.Config {
	plan := faults.Plan{Params: []faults.KV{{Key: "measure", Value: "on"}, {Key: "clients", Value: strconv.Itoa(clients)}}}
	for word := range strings.FieldsSeq(measuredServer + " " + settings) {
		key, value, _ := strings.Cut(word, "=")
		plan.Config = append(plan.Config, faults.KV{Key: key, Value: value})
	}
	var s scenario.Settings
	v := scenario.NewValues(plan, nil)
	scenario.ReadSettings(v, &s)
	hardware := scenario.ReadHardware(v)
	if err := v.Err(nil); err != nil {
		panic(err)
	}
	s.Compute.Auto.Naptime, s.Compute.Writer.Delay = -1, -1
	return server.Config{Seed: seed, Compute: s.Compute, Local: s.Local, Disk: s.Disk, Cores: s.Cores,
		Costs: hardware.Costs, Timeshare: hardware.Timeshare}
}
