package tpcc

import (
	"slices"
	"strings"

	"tornpage/engine/row"
	"tornpage/experiments/workload/internal/oltp"
	"tornpage/experiments/workload/session"
)

// Numbers of the columns that statements name. An address is five columns.
const (
	wID, wName, wAddress, wTax, wYTD                                = 0, 1, 2, 7, 8
	dID, dWarehouse, dName, dAddress, dTax, dYTD, dNextOrder        = 0, 1, 2, 3, 8, 9, 10
	cID, cDistrict, cWarehouse, cFirst, cMiddle, cLast, cAddress    = 0, 1, 2, 3, 4, 5, 6
	cPhone, cSince, cCredit, cCreditLimit, cDiscount                = 11, 12, 13, 14, 15
	cBalance, cYTDPayment, cPayments, cDeliveries, cData            = 16, 17, 18, 19, 20
	hCustomer, hCustomerDistrict, hCustomerWarehouse                = 0, 1, 2
	hDistrict, hWarehouse, hAmount                                  = 3, 4, 6
	oID, oDistrict, oWarehouse                                      = 0, 1, 2 // also in new_order and order_line
	oCustomer, oEntered, oCarrier, oLines                           = 3, 4, 5, 6
	olNumber, olItem, olSupplier, olDelivered, olQuantity, olAmount = 3, 4, 5, 6, 7, 8
	iID, iName, iPrice, iData                                       = 0, 2, 3, 4
	sItem, sWarehouse, sQuantity, sDistrictInfo                     = 0, 1, 2, 3
	sYTD, sOrders, sRemoteOrders, sData                             = 13, 14, 15, 16
)

// Secondary indexes that transactions read.
const (
	customersByName  = "customer_name"
	ordersByCustomer = "orders_customer"
)

type schema struct {
	warehouse, district, customer, history, newOrder, orders, orderLine, item, stock *row.Table
}

func newSchema() schema {
	address := slices.Concat(texts("street_1 street_2 city"), chars(2, "state"), chars(9, "zip"))
	s := schema{
		warehouse: table("warehouse", "w_", []int{wID}, ints("id"), texts("name"), address, ints("tax"), bigints("ytd")),
		district: table("district", "d_", []int{dWarehouse, dID},
			ints("id w_id"), texts("name"), address, ints("tax"), bigints("ytd"), ints("next_o_id")),
		customer: table("customer", "c_", []int{cWarehouse, cDistrict, cID},
			ints("id d_id w_id"), texts("first"), chars(2, "middle"), texts("last"), address, chars(16, "phone"), times("since"),
			chars(2, "credit"), ints("credit_lim discount"), bigints("balance ytd_payment"), ints("payment_cnt delivery_cnt"), texts("data")),
		history:  table("history", "h_", nil, ints("c_id c_d_id c_w_id d_id w_id"), times("date"), ints("amount"), texts("data")),
		newOrder: table("new_order", "no_", []int{oWarehouse, oDistrict, oID}, ints("o_id d_id w_id")),
		orders: table("orders", "o_", []int{oWarehouse, oDistrict, oID},
			ints("id d_id w_id c_id"), times("entry_d"), ints("carrier_id ol_cnt all_local")),
		orderLine: table("order_line", "ol_", []int{oWarehouse, oDistrict, oID, olNumber},
			ints("o_id d_id w_id number i_id supply_w_id"), times("delivery_d"), ints("quantity amount"), chars(24, "dist_info")),
		item: table("item", "i_", []int{iID}, ints("id im_id"), texts("name"), ints("price"), texts("data")),
		stock: table("stock", "s_", []int{sWarehouse, sItem}, ints("i_id w_id quantity"),
			chars(24, "dist_01 dist_02 dist_03 dist_04 dist_05 dist_06 dist_07 dist_08 dist_09 dist_10"),
			ints("ytd order_cnt remote_cnt"), texts("data")),
	}
	s.customer.Indexes = append(s.customer.Indexes, oltp.Index(customersByName, cWarehouse, cDistrict, cLast, cFirst))
	s.orders.Indexes = append(s.orders.Indexes, oltp.Index(ordersByCustomer, oWarehouse, oDistrict, oCustomer, oID))
	// No transaction reads these. go-tpc, which PostgreSQL was measured with, has them.
	s.history.Indexes = []row.Index{oltp.Index("history_w", hWarehouse), oltp.Index("history_c_w", hCustomerWarehouse)}
	return s
}

func table(name, columnPrefix string, primaryKey []int, columns ...[]row.Column) *row.Table {
	t := &row.Table{Name: name, Columns: slices.Concat(columns...)}
	for i := range t.Columns {
		c := &t.Columns[i]
		c.Name, c.NotNull = columnPrefix+c.Name, slices.Contains(primaryKey, i)
	}
	if primaryKey != nil {
		t.Indexes = []row.Index{session.PrimaryKey(name+"_pkey", primaryKey...)}
	}
	return t
}

func columnsOf(t row.Type, length int, names string) (columns []row.Column) {
	for name := range strings.FieldsSeq(names) {
		columns = append(columns, row.Column{Name: name, Type: t, Len: length})
	}
	return columns
}

func ints(names string) []row.Column         { return columnsOf(row.Int4, 0, names) }
func bigints(names string) []row.Column      { return columnsOf(row.Int8, 0, names) }
func texts(names string) []row.Column        { return columnsOf(row.Text, 0, names) }
func times(names string) []row.Column        { return columnsOf(row.Timestamp, 0, names) }
func chars(n int, names string) []row.Column { return columnsOf(row.Char, n, names) }

func addressColumns(first int) []int { return []int{first, first + 1, first + 2, first + 3, first + 4} }
