package pgpool

import (
	"errors"
	"fmt"
	"time"

	"tornpage/checkers"
	"tornpage/engine/cluster"
	"tornpage/engine/db"
	"tornpage/engine/host"
	"tornpage/engine/pgwire"
	"tornpage/experiments/scenario"
)

// mix is the workload of the slides, extended by updates and by a cheap query.
type mix struct {
	rows, updatePercent uint64
	count               bool
}

// hotRows is the number of rows that lookups choose from.
const hotRows = 10

func readMix(v *scenario.Values) mix {
	return mix{
		rows:          uint64(v.Param("accounts.rows", "rows of pgbench_accounts").Int(100_000, hotRows, 1_000_000)),
		updatePercent: uint64(v.Param("accounts.updates", "percentage of statements that update one row").Runtime().Int(0, 0, 100)),
		count:         v.Param("accounts.query", "count all rows, or look up one").Runtime().Choice("count", "count", "lookup") == "count",
	}
}

func workload() scenario.Workload {
	return scenario.Workload{
		Name: "accounts", About: "queries and updates of pgbench_accounts", Requires: scenario.Tables, Settings: scenario.Declare(readMix),
		New: func(*scenario.Env) (scenario.Driver, error) {
			return nil, errors.New("this workload requires measure=on")
		},
		Benchmark: func(env *scenario.Env) (*scenario.Benchmark, error) {
			wrap := env.WrapWriter
			env.WrapWriter = func(m host.Machine, backend db.Backend) db.Backend {
				if wrap != nil {
					backend = wrap(m, backend)
				}
				pgwire.Serve(m, pgwire.Port, env.TrackSessions(m, backend), pgwire.Config{})
				return backend
			}
			x := readMix(env.Values)
			return &scenario.Benchmark{Types: []string{"query", "update"}, Bytes: 160 * int64(x.rows), Load: x.load, Session: x.session}, nil
		},
	}
}

func (x mix) load(m host.Machine, _ db.Backend) error {
	client, err := pgwire.Connect(m, m.Name(), pgwire.Port, pgwire.ClientConfig{})
	if err != nil {
		return err
	}
	defer client.Close()
	for _, statement := range []string{
		"create table pgbench_accounts (aid int primary key, bid int, abalance int, filler char(84))",
		fmt.Sprintf("insert into pgbench_accounts select aid, 1, 0, '' from generate_series(1, %d) as aid", x.rows),
		"vacuum pgbench_accounts",
	} {
		if _, err := client.Query(statement); err != nil {
			return err
		}
	}
	return nil
}

func (x mix) session(m host.Machine, router *scenario.Router, _ int) scenario.SessionTransaction {
	var client *pgwire.Client
	for client == nil {
		m.Sleep(time.Millisecond)
		if server, err := router.Find(m, scenario.WriterName, cluster.Writes); err == nil {
			client, _ = pgwire.Connect(m, server, pgwire.Port, pgwire.ClientConfig{})
		}
	}
	return func(r *host.Rand) (int, checkers.Outcome, error) {
		kind, statement := 0, "SELECT count(*) FROM pgbench_accounts"
		if r.Chance(x.updatePercent, 100) {
			kind, statement = 1, fmt.Sprint("UPDATE pgbench_accounts SET abalance = abalance + 1 WHERE aid = ", 1+r.N(x.rows))
		} else if !x.count {
			statement = fmt.Sprint("SELECT abalance FROM pgbench_accounts WHERE aid = ", 1+r.N(hotRows))
		}
		_, err := client.Query(statement)
		if client.Broken() != nil { // the final power cut
			m.Sleep(time.Millisecond)
			return kind, checkers.Unknown, nil
		}
		return kind, checkers.Committed, err
	}
}
