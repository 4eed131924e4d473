package ndb

import (
	"errors"
	"fmt"
	"slices"

	"tornpage/engine/db"
	"tornpage/engine/host"
	"tornpage/engine/row"
	"tornpage/experiments"
	"tornpage/experiments/design/local"
	"tornpage/experiments/design/ndb"
	"tornpage/experiments/evidence/published/claim"
	"tornpage/experiments/scenario"
	"tornpage/experiments/study"
	"tornpage/experiments/study/compare"
	"tornpage/experiments/workload/session"
)

// The deck's four query types.
const byKey, byIndex, sorted, filtered = "key", "index", "sort", "filter"

const (
	// As in the deck, the index selects 1% of the rows and the filter about 1.6%.
	indexValues, filterValues = 100, 64
	errorCode                 = "error_code"
)

func readQuery(v *scenario.Values) string {
	return v.Param("query", "the query type").Runtime().Choice(byKey, byKey, byIndex, sorted, filtered)
}

func queryWorkload() scenario.Workload {
	return scenario.Workload{
		Name: "queries", Requires: scenario.Tables, Settings: slices.Concat(scenario.Declare(readQuery), scenario.Common("keys")),
		New:       func(*scenario.Env) (scenario.Driver, error) { return nil, errors.New("the queries need measure=on") },
		Benchmark: queryBenchmark,
	}
}

func clusterQueries() (experiments.Scenario, error) {
	return experiments.Compose(ndb.Design(), queryWorkload())
}

func singleNodeQueries() (experiments.Scenario, error) {
	return experiments.Compose(local.Design(), queryWorkload())
}

func digits(n int64) row.Value { return row.NewChar(fmt.Sprintf("%08d", n)) }

func queryTable(count int64) scenario.Table {
	def := &row.Table{Name: "t", Indexes: []row.Index{
		session.PrimaryKey("t_pkey", 0),
		{Name: byIndex, Columns: []row.IndexColumn{{Column: 1}}},
		{Name: sorted, Columns: []row.IndexColumn{{Column: 1}, {Column: 3}}},
	}}
	for i, length := range []int{8, 8, 200, 200} {
		def.Columns = append(def.Columns, row.Column{Name: fmt.Sprint("col", i+1), Type: row.Char, Len: length, NotNull: true})
	}
	return scenario.Table{Def: def, Rows: func(add func([]row.Value) error) (err error) {
		for i := int64(0); i < count && err == nil; i++ {
			err = add([]row.Value{digits(i), digits(i % indexValues), digits(i % filterValues), digits(int64(host.Mix(uint64(i)) % 1e8))})
		}
		return err
	}}
}

func queryBenchmark(env *scenario.Env) (*scenario.Benchmark, error) {
	query, count := readQuery(env.Values), env.Settings.Keys
	distinct := map[string]int64{byKey: count, byIndex: indexValues, sorted: indexValues, filtered: filterValues}[query]
	execute := func(r *host.Rand, conn *db.Conn) (int, error) {
		value := int64(r.N(uint64(distinct)))
		st := db.Stmt{Kind: db.Get, Table: "t", Key: []row.Value{digits(value)}}
		if query == filtered {
			st = db.Stmt{Kind: db.Scan, Table: "t", Heap: true, Where: []db.Predicate{{Column: 2, Value: digits(value)}}}
		} else if query != byKey {
			bound := db.Bound{Key: st.Key, Inclusive: true}
			st = db.Stmt{Kind: db.Scan, Table: "t", Index: query, From: bound, To: bound}
		}
		got, err := conn.Scan(&st, func([]row.Value) error { return nil })
		if e, ok := errors.AsType[*db.Error](err); ok {
			var code int64
			_, _ = fmt.Sscanf(e.Text, "NDB error %d", &code) // 0 for any other error
			env.Metrics.Observe(errorCode, code)
		} else if want := (count - value + distinct - 1) / distinct; err == nil && int64(got) != want {
			err = fmt.Errorf("the %s query returned %d rows, want %d", query, got, want)
		}
		return 0, err
	}
	return &scenario.Benchmark{Tables: []scenario.Table{queryTable(count)}, Bytes: count * 800, Types: []string{query},
		Client: func(int) scenario.Transaction { return execute }}, nil
}

func queries(job compare.Job, singleNode *experiments.Scenario) part {
	types := study.Vary("query", byKey, byIndex, sorted, filtered)
	single, cluster := claim.Level("single node", "pool.pages=4096"), claim.Level("cluster", "")
	single.Scenario = singleNode
	return part{
		name: "queries", scenario: clusterQueries, settings: withHDD + fmt.Sprintf("keys=%d clients=1 warmup=10ms duration=30ms", rows(job)),
		factors: []study.Factor{factor("system", single, cluster), types},
		charts:  []study.Metric{{Key: study.TxnP50, Name: "query time", Unit: "ms"}},
		claims: func(r *study.Result, values estimates) {
			for _, l := range types.Levels {
				values[claimQuery+l.Label] = r.Arm(cluster.Label, l.Label).Ratio(r.Arm(single.Label, l.Label), study.TxnP50)
			}
		},
	}
}

func scanLimit() part {
	return part{
		name: "scan-limit", scenario: clusterQueries,
		settings: withHDD + "keys=2000 query=filter clients=64 ndb.max-scans=4 warmup=0s duration=5ms",
		claims: func(r *study.Result, values estimates) {
			values[claimScans] = r.Arms[0].Metrics[errorCode+"_p50"].Estimate
		},
	}
}
