package tpcc

import (
	"math/rand/v2"

	"tornpage/engine/host"
	"tornpage/engine/row"
	"tornpage/experiments/scenario"
	"tornpage/experiments/workload/internal/oltp"
)

// initialPayment is what each customer has paid at the start, in cents.
const initialPayment = 10_00

// rowBuilder assembles the initial rows of a table, column by column.
type rowBuilder struct {
	r      host.Rand
	values []row.Value
	add    func([]row.Value) error
	err    error
}

func (b *rowBuilder) put(values ...row.Value) *rowBuilder {
	b.values = append(b.values, values...)
	return b
}

func (b *rowBuilder) ints(numbers ...int64) *rowBuilder {
	for _, n := range numbers {
		b.put(oltp.Int(n))
	}
	return b
}

func (b *rowBuilder) between(least, most int64) *rowBuilder {
	return b.ints(oltp.Between(&b.r, least, most))
}

func (b *rowBuilder) text(least, most int64) *rowBuilder {
	return b.put(row.Value{Kind: row.Text, B: oltp.RandomText(&b.r, oltp.Alphanumeric, oltp.Between(&b.r, least, most))})
}

func (b *rowBuilder) char(alphabet string, n int64) *rowBuilder {
	return b.put(row.Value{Kind: row.Char, B: oltp.RandomText(&b.r, alphabet, n)})
}

func (b *rowBuilder) lastText() []byte { return b.values[len(b.values)-1].B }

func (b *rowBuilder) address() *rowBuilder {
	zip := b.text(10, 20).text(10, 20).text(10, 20).char(oltp.Alphanumeric, 2).char(oltp.Digits, 9).lastText()
	copy(zip[4:], "11111")
	return b
}

// brand adds i_data or s_data, a tenth of which contain "ORIGINAL".
func (b *rowBuilder) brand() *rowBuilder {
	const original = "ORIGINAL"
	if text := b.text(26, 50).lastText(); b.r.Chance(1, 10) {
		copy(text[b.r.N(uint64(len(text)-len(original)+1)):], original)
	}
	return b
}

func (b *rowBuilder) emit() {
	if b.err == nil {
		b.err = b.add(b.values)
	}
	b.values = b.values[:0]
}

func (t *workload) tables() []scenario.Table {
	// populate calls fill for each warehouse w and each n from 1 to count.
	populate := func(def *row.Table, warehouses, count int64, fill func(b *rowBuilder, w, n int64)) scenario.Table {
		return scenario.Table{Def: def, Rows: func(add func([]row.Value) error) error {
			b := &rowBuilder{r: host.NewRand(host.RandKey(0, def.Name, 0, "populate", 0)), add: add}
			for i := int64(0); i < warehouses*count && b.err == nil; i++ {
				fill(b, i/count+1, i%count+1)
			}
			return b.err
		}}
	}
	return []scenario.Table{
		populate(t.warehouse, t.warehouses, 1, t.fillWarehouse),
		populate(t.district, t.warehouses, t.districts, t.fillDistrict),
		populate(t.history, t.warehouses, t.districts, t.fillHistory),
		populate(t.orderLine, t.warehouses, t.districts, t.fillOrderLines),
		populate(t.orders, t.warehouses, t.districts, t.fillOrders),
		populate(t.newOrder, t.warehouses, t.districts, t.fillNewOrders),
		populate(t.customer, t.warehouses, t.districts, t.fillCustomers),
		populate(t.stock, t.warehouses, t.items, fillStock),
		populate(t.item, 1, t.items, fillItem),
	}
}

func (c config) fillWarehouse(b *rowBuilder, w, _ int64) {
	b.ints(w).text(6, 10).address().between(0, 2000).put(row.NewInt8(c.districts * c.customers * initialPayment)).emit()
}

func (c config) fillDistrict(b *rowBuilder, w, d int64) {
	b.ints(d, w).text(6, 10).address().between(0, 2000).put(row.NewInt8(c.customers * initialPayment)).ints(c.customers + 1).emit()
}

func (c config) fillCustomers(b *rowBuilder, w, d int64) {
	for id := int64(1); id <= c.customers; id++ {
		name, credit := c.drawLastName(&b.r, loadNameShift), "GC"
		if id <= c.lastNames() { // so that every name occurs
			name = lastName(id - 1)
		}
		if b.r.Chance(1, 10) {
			credit = badCredit
		}
		b.ints(id, d, w).text(8, 16).put(row.NewChar("OE"), name).address().char(oltp.Digits, 16)
		b.put(timestamp(0), row.NewChar(credit)).ints(50_000_00).between(0, 5000)
		b.put(row.NewInt8(-initialPayment), row.NewInt8(initialPayment)).ints(1, 0).text(300, maxCustomerData).emit()
	}
}

func (c config) fillHistory(b *rowBuilder, w, d int64) {
	for id := int64(1); id <= c.customers; id++ {
		b.ints(id, d, w, d, w).put(timestamp(0)).ints(initialPayment).text(12, 24).emit()
	}
}

// initialLines returns the number of lines of an initial order.
func (c config) initialLines(w, d, o int64) int64 {
	r := host.NewRand(host.Mix(uint64(w<<40 | d<<32 | o)))
	least, most := c.lineRange()
	return oltp.Between(&r, least, most)
}

func (c config) fillOrders(b *rowBuilder, w, d int64) {
	for i, customer := range rand.New(&b.r).Perm(int(c.customers)) {
		o, carrier := int64(i+1), row.Null()
		if o <= c.initiallyDelivered() {
			carrier = oltp.Int(oltp.Between(&b.r, 1, 10))
		}
		b.ints(o, d, w, int64(customer+1)).put(timestamp(0), carrier).ints(c.initialLines(w, d, o), 1).emit()
	}
}

func (c config) fillOrderLines(b *rowBuilder, w, d int64) {
	for o := int64(1); o <= c.customers; o++ {
		for line := range c.initialLines(w, d, o) {
			delivered, amount := timestamp(0), int64(0)
			if o > c.initiallyDelivered() {
				delivered, amount = row.Null(), oltp.Between(&b.r, 1, 9999_99)
			}
			b.ints(o, d, w, line+1).between(1, c.items).ints(w).put(delivered).ints(5, amount).char(oltp.Alphanumeric, 24).emit()
		}
	}
}

func (c config) fillNewOrders(b *rowBuilder, w, d int64) {
	for o := c.initiallyDelivered() + 1; o <= c.customers; o++ {
		b.ints(o, d, w).emit()
	}
}

func fillItem(b *rowBuilder, _, i int64) {
	b.ints(i).between(1, 10_000).text(14, 24).between(1_00, 100_00).brand().emit()
}

func fillStock(b *rowBuilder, w, i int64) {
	b.ints(i, w).between(10, 100)
	for range maxDistricts {
		b.char(oltp.Alphanumeric, 24)
	}
	b.ints(0, 0, 0).brand().emit()
}
