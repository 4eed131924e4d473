//go:build !js || tornpage_sql

package experiments

import (
	"tornpage/experiments/design/cache"
	"tornpage/experiments/scenario"
	"tornpage/experiments/workload/sqlgen"
	"tornpage/experiments/workload/sqlscript"
)

// sqlDesigns lists the designs that link the SQL parser.
func sqlDesigns() []scenario.Design { return []scenario.Design{cache.Design()} }

// sqlWorkloads lists the workloads that link the SQL parser.
func sqlWorkloads() []scenario.Workload {
	return []scenario.Workload{sqlscript.Workload(), sqlgen.Workload()}
}
