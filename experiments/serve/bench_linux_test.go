package serve

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"
)

// BenchmarkPgbench alternates between the local design and PostgreSQL, both with
// their defaults and fsync on. One iteration is two seconds of each.
func BenchmarkPgbench(b *testing.B) {
	for _, scale := range []string{"1", "10"} {
		b.Run("scale="+scale, func(b *testing.B) {
			servers := append(startDesign(b, "local"), startPostgres(b))
			for _, s := range servers {
				s.pgbench(b, "-iq", "-s", scale)
			}
			costs, rates, transactions := make([]cost, len(servers)), make([]float64, len(servers)), make([]float64, len(servers))
			for b.Loop() {
				for i, s := range servers {
					s.measure(&costs[i], func() {
						output := s.pgbench(b, "-n", "-Mprepared", "-c8", "-T2")
						rates[i] += number(b, output, "tps = ")
						transactions[i] += number(b, output, "actually processed: ")
					})
				}
			}
			for i, s := range servers {
				b.ReportMetric(rates[i]/float64(b.N), s.name+"-tps")
				b.ReportMetric(1e6*costs[i].cpuSeconds/transactions[i], s.name+"-cpu-µs/txn")
			}
			b.ReportMetric(rates[0]/rates[len(rates)-1], "ratio")
		})
	}
}

// BenchmarkLoad alternates "pgbench -i" between the local design and PostgreSQL. The
// ratio is tornpage's elapsed time over PostgreSQL's.
func BenchmarkLoad(b *testing.B) {
	for _, scale := range []string{"10", "100"} {
		b.Run("scale="+scale, func(b *testing.B) {
			servers := append(startDesign(b, "local"), startPostgres(b))
			costs := make([]cost, len(servers))
			for b.Loop() {
				for i, s := range servers {
					s.measure(&costs[i], func() { s.pgbench(b, "-iq", "-s", scale) })
				}
			}
			for i, s := range servers {
				b.ReportMetric(costs[i].seconds/float64(b.N), s.name+"-s")
				b.ReportMetric(costs[i].cpuSeconds/float64(b.N), s.name+"-cpu-s")
				if s.name != "postgres" { // whose backend has ended
					b.ReportMetric(s.peakMiB(), s.name+"-peak-MiB")
				}
			}
			b.ReportMetric(costs[0].seconds/costs[len(costs)-1].seconds, "ratio")
		})
	}
}

// BenchmarkValuesList sends one INSERT with a long VALUES list to each server. It reports
// the server's peak memory, and the SQLSTATE of its answer: 0 for success, -1 for none.
func BenchmarkValuesList(b *testing.B) {
	const row = "(123456,7),"
	for _, kilobytes := range []int{900, 9_000, 90_000} {
		b.Run(fmt.Sprintf("kB=%d", kilobytes), func(b *testing.B) {
			insert := "INSERT INTO pair VALUES " + strings.Repeat(row, kilobytes*1000/len(row)) + "(0,0)"
			servers := startDesign(b, "local")
			if kilobytes < 10_000 { // PostgreSQL would need several gigabytes
				servers = append(servers, startPostgres(b))
			}
			for b.Loop() {
				for _, s := range servers {
					conn := connect(b, s.url)
					mustExec(b, conn, "CREATE TABLE IF NOT EXISTS pair (a int, b int)")
					var spent cost
					var err error
					s.measure(&spent, func() { _, err = conn.PgConn().Exec(b.Context(), insert).ReadAll() })
					b.ReportMetric(stateNumber(err), s.name+"-sqlstate")
					b.ReportMetric(spent.cpuSeconds, s.name+"-cpu-s")
					b.ReportMetric(s.peakMiB(), s.name+"-peak-MiB")
				}
			}
		})
	}
}

func stateNumber(err error) (state float64) {
	if e, ok := errors.AsType[*pgconn.PgError](err); ok {
		_, _ = fmt.Sscan(e.Code, &state)
	} else if err != nil {
		state = -1
	}
	return state
}
