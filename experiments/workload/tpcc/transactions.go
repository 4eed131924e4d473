package tpcc

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"tornpage/engine/db"
	"tornpage/engine/host"
	"tornpage/engine/row"
	"tornpage/experiments/workload/internal/oltp"
)

// In this file w, d, c and o are the IDs of a warehouse, district, customer and
// order. Statements select the columns that the standard's terminal displays,
// those that the transaction needs first.

const (
	badCredit       = "BC"
	maxCustomerData = 500
)

type orderLine struct {
	item, supplier, quantity int64
	price, stock             oltp.Rows
}

// drawLines appends the lines of an order. They are sorted by item, so that orders
// lock stock rows in one order and cannot deadlock.
func (t *workload) drawLines(lines []orderLine, r *host.Rand, w int64) []orderLine {
	least, most := t.lineRange()
	for n := int(oltp.Between(r, least, most)); len(lines) < n; {
		item := t.drawItem(r)
		if !slices.ContainsFunc(lines, func(l orderLine) bool { return l.item == item }) {
			lines = append(lines, orderLine{item: item, supplier: t.drawWarehouse(r, w, 1), quantity: oltp.Between(r, 1, 10)})
		}
	}
	slices.SortFunc(lines, func(a, b orderLine) int { return cmp.Compare(a.item, b.item) })
	return lines
}

func (t *workload) runNewOrder(r *host.Rand, tx *oltp.Tx, w, d int64) {
	c := t.drawCustomer(r)
	lines := t.drawLines(make([]orderLine, 0, maxLines), r, w)
	count, allLocal := int64(len(lines)), int64(1)
	invalid := r.Chance(1, 100) // the last item does not exist, so the order rolls back
	if invalid {
		lines = lines[:count-1]
	}

	tx.Get(t.warehouse, w).Select(wTax)
	tx.Get(t.customer, w, d, c).Select(cDiscount, cLast, cCredit)
	district := tx.Get(t.district, w, d).Select(dNextOrder, dTax).ForUpdate().Rows()
	tx.Update(t.district, w, d).Add(dNextOrder, oltp.Int(1))
	for i := range lines {
		l := &lines[i]
		l.price = tx.Get(t.item, l.item).Select(iPrice, iName, iData).Rows()
		l.stock = tx.Get(t.stock, l.supplier, l.item).Select(sQuantity, sDistrictInfo+int(d-1), sData).ForUpdate().Rows()
		if l.supplier != w {
			allLocal = 0
		}
	}

	o := district.At(0, 0)
	tx.Insert(t.orders, o, oltp.Int(d), oltp.Int(w), oltp.Int(c), timestamp(tx.ID), row.Null(), oltp.Int(count), oltp.Int(allLocal))
	tx.Insert(t.newOrder, o, oltp.Int(d), oltp.Int(w))
	for i, l := range lines {
		left := l.stock.At(0, 0).N - l.quantity
		if left < 10 {
			left += 91
		}
		update := tx.Update(t.stock, l.supplier, l.item).Set(sQuantity, oltp.Int(left)).Add(sYTD, oltp.Int(l.quantity)).Add(sOrders, oltp.Int(1))
		if l.supplier != w {
			update.Add(sRemoteOrders, oltp.Int(1))
		}
		tx.Insert(t.orderLine, o, oltp.Int(d), oltp.Int(w), oltp.Int(int64(i+1)), oltp.Int(l.item), oltp.Int(l.supplier),
			row.Null(), oltp.Int(l.quantity), oltp.Int(l.quantity*l.price.At(0, 0).N), l.stock.At(0, 1))
	}
	if invalid {
		tx.Get(t.item, t.items+1).Expect(0, 0)
		tx.Rollback()
		return
	}
	t.newOrders.Commit(tx)
}

// findCustomer picks a customer by ID or, 60% of the time, as the middle one of
// those with a last name.
func (t *workload) findCustomer(r *host.Rand, tx *oltp.Tx, w, d int64) int64 {
	if !r.Chance(60, 100) {
		return t.drawCustomer(r)
	}
	name := t.drawLastName(r, runNameShift)
	found := tx.Scan(t.customer, customersByName, w, d).Range(name, name).Select(cID).Expect(1, t.customers).Rows()
	return found.At((found.Len()-1)/2, 0).N
}

func (t *workload) runPayment(r *host.Rand, tx *oltp.Tx, w, d int64) {
	amount := oltp.Between(r, 1_00, 5000_00)
	cw, cd := t.drawWarehouse(r, w, 15), d
	if cw != w {
		cd = oltp.Between(r, 1, t.districts)
	}
	c := t.findCustomer(r, tx, cw, cd)

	tx.Update(t.warehouse, w).Add(wYTD, row.NewInt8(amount))
	warehouse := tx.Get(t.warehouse, w).Select(wName).Select(addressColumns(wAddress)...).Rows()
	tx.Update(t.district, w, d).Add(dYTD, row.NewInt8(amount))
	district := tx.Get(t.district, w, d).Select(dName).Select(addressColumns(dAddress)...).Rows()
	customer := tx.Get(t.customer, cw, cd, c).Select(cCredit, cFirst, cMiddle, cLast, cPhone, cSince, cCreditLimit, cDiscount, cBalance).
		Select(addressColumns(cAddress)...).ForUpdate().Rows()

	var data []byte
	if string(customer.At(0, 0).B) == badCredit {
		old := tx.Get(t.customer, cw, cd, c).Select(cData).Rows().At(0, 0).B
		data = fmt.Appendf(nil, "%d %d %d %d %d %d|%s", c, cd, cw, d, w, amount, old)
	}
	update := tx.Update(t.customer, cw, cd, c).Add(cBalance, row.NewInt8(-amount)).Add(cYTDPayment, row.NewInt8(amount)).Add(cPayments, oltp.Int(1))
	if data != nil {
		update.Set(cData, row.Value{Kind: row.Text, B: data[:min(len(data), maxCustomerData)]})
	}
	names := row.Value{Kind: row.Text, B: slices.Concat(warehouse.At(0, 0).B, []byte("    "), district.At(0, 0).B)}
	tx.Insert(t.history, oltp.Int(c), oltp.Int(cd), oltp.Int(cw), oltp.Int(d), oltp.Int(w), timestamp(tx.ID), oltp.Int(amount), names)
	t.payments.Commit(tx)
}

func (t *workload) runOrderStatus(r *host.Rand, tx *oltp.Tx, w, d int64) {
	c := t.findCustomer(r, tx, w, d)
	tx.Get(t.customer, w, d, c).Select(cBalance, cFirst, cMiddle, cLast)
	order := tx.Scan(t.orders, ordersByCustomer, w, d, c).Last().Select(oID, oLines, oEntered, oCarrier).Rows()
	o, lines := order.At(0, 0).N, order.At(0, 1).N
	tx.Scan(t.orderLine, "", w, d, o).Select(olItem, olSupplier, olQuantity, olAmount, olDelivered).Expect(lines, lines)
	tx.Commit()
}

// lockOldestOrder locks the oldest undelivered order of a district and returns its
// ID, or 0 if there is none. It skips orders that are delivered while it waits.
func (t *workload) lockOldestOrder(tx *oltp.Tx, w, d int64) (o int64) {
	for {
		o = tx.Scan(t.newOrder, "", w, d).Range(oltp.Int(o+1), oltp.Int(math.MaxInt32)).First().Select(oID).Expect(0, 1).Rows().At(0, 0).N
		if o == 0 || tx.Get(t.newOrder, w, d, o).ForUpdate().Expect(0, 1).Rows().Len() == 1 {
			return o
		}
	}
}

func (t *workload) runDelivery(r *host.Rand, tx *oltp.Tx, w, _ int64) {
	carrier := oltp.Int(oltp.Between(r, 1, 10))
	for d := int64(1); d <= t.districts; d++ {
		o := t.lockOldestOrder(tx, w, d)
		if o == 0 {
			continue
		}
		tx.Delete(t.newOrder, w, d, o)
		order := tx.Get(t.orders, w, d, o).Select(oCustomer).Rows()
		tx.Update(t.orders, w, d, o).Set(oCarrier, carrier)
		lines := tx.Scan(t.orderLine, "", w, d, o).Select(olNumber, olAmount).Expect(t.lineRange()).Rows()
		var total int64
		for i := range lines.Len() {
			tx.Update(t.orderLine, w, d, o, lines.At(i, 0).N).Set(olDelivered, timestamp(tx.ID))
			total += lines.At(i, 1).N
		}
		tx.Update(t.customer, w, d, order.At(0, 0).N).Add(cBalance, row.NewInt8(total)).Add(cDeliveries, oltp.Int(1))
	}
	tx.Commit()
}

// runStockLevel finds the items of a district's last 20 orders that are low in
// stock. The client does the join.
func (t *workload) runStockLevel(r *host.Rand, tx *oltp.Tx, w, d int64) {
	threshold := oltp.Int(oltp.Between(r, 10, 20))
	last := tx.Get(t.district, w, d).Select(dNextOrder).Rows().At(0, 0).N - 1
	orders := min(20, last)
	least, most := t.lineRange()
	lines := tx.Scan(t.orderLine, "", w, d).Range(oltp.Int(last-orders+1), oltp.Int(last)).Select(olItem).Expect(orders*least, orders*most).Rows()
	items := make([]int64, lines.Len())
	for i := range items {
		items[i] = lines.At(i, 0).N
	}
	slices.Sort(items)
	for _, item := range slices.Compact(items) {
		tx.Get(t.stock, w, item).Select(sItem).Where(sQuantity, db.Less, threshold).Expect(0, 1)
	}
	tx.Commit()
}
