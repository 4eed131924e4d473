package tpcc

import (
	"math/bits"
	"slices"
	"time"

	"tornpage/engine/host"
	"tornpage/engine/row"
	"tornpage/experiments/scenario"
	"tornpage/experiments/workload/internal/oltp"
	"tornpage/faults"
)

// Workload returns the workload "tpcc".
func Workload() scenario.Workload {
	own := scenario.Declare(readConfig)
	return oltp.Define(scenario.Workload{
		Requires:   scenario.RepeatableRead, // its reads expect to see whole orders
		Name:       "tpcc",
		About:      "TPC-C: five order-entry transactions, with the consistency conditions checked after every recovery",
		Settings:   slices.Concat(own, scenario.Common("rate")),
		Params:     oltp.Params("100", own),
		DivideData: divideData,
		// Its transactions and initial load are long, so faults must be spread further.
		Profile: faults.Profile{Latency: 15 * time.Millisecond},
	}, func(env *scenario.Env) (*oltp.Suite, error) {
		return newSuite(readConfig(env.Values), env.Recorder), nil
	})
}

// config is the size of the database. Measured runs default to the standard's.
type config struct {
	warehouses, districts, customers, items int64
	pipeline                                bool
}

func readConfig(v *scenario.Values) config {
	return config{
		warehouses: v.Param("tpcc.warehouses", "warehouses, about 100 MiB each at the standard sizes").Draw("1", "2").Measured("2").Int(1, 1, 1000),
		districts:  v.Param("tpcc.districts", "districts per warehouse").Sometimes("1", "3").Measured("10").Int(2, 1, maxDistricts),
		customers:  v.Param("tpcc.customers", "customers and initial orders per district").Sometimes("2", "8").Measured("3000").Int(4, 1, 3000),
		items:      v.Param("tpcc.items", "items; with fewer than 60, orders have fewer lines").Sometimes("4", "60").Measured("100000").Int(12, 4, 100_000),
		pipeline:   v.Param("tpcc.pipeline", "send statements together until a result is needed").Draw("on", "off").Runtime().Bool(true),
	}
}

const (
	maxDistricts = 10
	maxLines     = 15
)

// lineRange returns the least and most lines of an order: 5 and 15 in the standard.
func (c config) lineRange() (least, most int64) {
	most = min(maxLines, c.items/4)
	return max(1, most/3), most
}

// lastNames returns the number of distinct last names in a district.
func (c config) lastNames() int64 { return (c.customers + 2) / 3 }

// initiallyDelivered returns how many of a district's initial orders are delivered.
func (c config) initiallyDelivered() int64 { return c.customers * 7 / 10 }

type workload struct {
	config
	schema
	newOrders, payments oltp.CommitCounter
	recorder            *scenario.Recorder
}

var mix = [...]struct {
	name    string
	percent uint64
	run     func(t *workload, r *host.Rand, tx *oltp.Tx, w, d int64)
}{
	{"new_order", 45, (*workload).runNewOrder},
	{"payment", 43, (*workload).runPayment},
	{"order_status", 4, (*workload).runOrderStatus},
	{"delivery", 4, (*workload).runDelivery},
	{"stock_level", 4, (*workload).runStockLevel},
}

func newSuite(c config, recorder *scenario.Recorder) *oltp.Suite {
	t := &workload{config: c, schema: newSchema(), recorder: recorder}
	s := &oltp.Suite{Tables: t.tables(), Pipeline: c.pipeline, Run: t.run, Check: t.check, GrowthBytes: 2000,
		Bytes: c.items*130 + c.warehouses*(c.items*390+c.districts*c.customers*2250)}
	for _, m := range mix {
		s.Types = append(s.Types, m.name)
	}
	return s
}

func (t *workload) run(r *host.Rand, tx *oltp.Tx) (kind int) {
	for n := r.N(100); n >= mix[kind].percent; kind++ {
		n -= mix[kind].percent
	}
	mix[kind].run(t, r, tx, oltp.Between(r, 1, t.warehouses), oltp.Between(r, 1, t.districts))
	return kind
}

// The constants C of NURand. Those for last names must differ by 65 to 119.
const (
	loadNameShift = 157
	runNameShift  = 223
	customerShift = 259
	itemShift     = 7911
)

// nuRand is the standard's skewed function NURand, from 0 to n-1. Its constant A
// is n/ratio rounded up to one less than a power of two. That gives 255, 1023 and
// 8191 at the standard sizes, and a similar skew at smaller ones.
func nuRand(r *host.Rand, n, ratio, shift int64) int64 {
	a := r.N(1 << bits.Len64(uint64(n/ratio)))
	return (int64(a|r.N(uint64(n))) + shift) % n
}

func (c config) drawItem(r *host.Rand) int64     { return 1 + nuRand(r, c.items, 16, itemShift) }
func (c config) drawCustomer(r *host.Rand) int64 { return 1 + nuRand(r, c.customers, 4, customerShift) }

func (c config) drawLastName(r *host.Rand, shift int64) row.Value {
	return lastName(nuRand(r, c.lastNames(), 4, shift))
}

func lastName(n int64) row.Value {
	syllables := [...]string{"BAR", "OUGHT", "ABLE", "PRI", "PRES", "ESE", "ANTI", "CALLY", "ATION", "EING"}
	return row.NewText(syllables[n/100] + syllables[n/10%10] + syllables[n%10])
}

// drawWarehouse returns another warehouse than home in the given percentage of calls.
func (c config) drawWarehouse(r *host.Rand, home int64, percent uint64) int64 {
	if c.warehouses == 1 || !r.Chance(percent, 100) {
		return home
	}
	return (home-1+oltp.Between(r, 1, c.warehouses-1))%c.warehouses + 1
}

// timestamp returns the time of a transaction; the initial load has ID 0.
func timestamp(id int64) row.Value {
	const loadTime = 800_000_000_000_000 // in 2025
	return row.NewTimestamp(loadTime + id)
}

// divideData keeps four warehouses for each client, and then makes each warehouse smaller.
func divideData(s scenario.Sizes, factor float64) float64 {
	clients := s.Number("clients")
	achieved := s.Divide("tpcc.warehouses", factor, 4*clients)

	sharing := max(clients/s.Number("tpcc.warehouses"), 1) // sessions that order from one stock
	rest := s.Divide("tpcc.items", factor/achieved, 5*scenario.RowsPerClient*sharing)
	return achieved * min(rest, s.Divide("tpcc.customers", rest, 30))
}
